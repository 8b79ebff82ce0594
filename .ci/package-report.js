// Prints the size and the import times of the package that is installed in the current directory, and checks its SBOM.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';

const root = 'node_modules/hermes';
const read = (file) => readFileSync(`${root}/dist/${file}`, 'utf8');

const files = readdirSync(root, { recursive: true })
  .map((file) => statSync(`${root}/${file}`))
  .filter((stats) => stats.isFile());
const bytes = files.reduce((sum, { size }) => sum + size, 0);
console.log(
  `package: ${files.length} files, ${(bytes / 1e6).toFixed(2)} MB (aim: under 600 files and 14.5 MB)`,
);
assert.ok(files.length < 600 && bytes < 14.5e6, 'the package has outgrown its limits');

for (const name of ['hermes/check', 'hermes']) {
  const script = `const cpu = process.cpuUsage(), start = performance.now();
    await import('${name}');
    const { user, system } = process.cpuUsage(cpu);
    console.log(JSON.stringify([performance.now() - start, (user + system) / 1000]));`;
  const rounds = Array.from({ length: 5 }, () =>
    JSON.parse(execFileSync(process.execPath, ['--input-type=module', '-e', script])),
  );
  const [wall, cpu] = [0, 1].map((i) => Math.round(Math.min(...rounds.map((round) => round[i]))));
  console.log(`import ${name}: ${wall} ms, ${cpu} ms of CPU time (minimum of 5)`);
}

// The licence notices are derived from the bundled modules, independently of the SBOM.
const notices = (read('libraries.md') + read('page.html')).matchAll(/^## (\S+) - (\d\S+) \(/gm);
const bundled = new Set(Array.from(notices, ([, name, version]) => `${name}@${version}`));
const { components } = JSON.parse(read('sbom.cdx.json'));
const listed = components.map(({ purl }) => decodeURIComponent(/^pkg:npm\/([^?#]+)/.exec(purl)[1]));
assert.ok(bundled.size > 0);
assert.deepEqual(listed.toSorted(), [...bundled].toSorted());
console.log(`SBOM: ${listed.length} libraries, the same as in the bundle`);
