// Adds the optional dependencies that npm omitted from package-lock.json because its registry lacked them, such as
// binaries for other platforms behind a mirror. `npm ci` rejects a lockfile without them, even on machines that would
// not install them. With --check, the script only lists them.
import { readFileSync, writeFileSync } from 'node:fs';

const file = new URL('../package-lock.json', import.meta.url);
const lock = JSON.parse(readFileSync(file, 'utf8'));
const PLATFORM =
  /(android|darwin|freebsd|linux|openharmony|win32)-(arm|arm64|ia32|ppc64|riscv64|s390x|x64)(?:-(\w+))?$/;

const missing = [];
for (const [path, parent] of Object.entries(lock.packages)) {
  for (const [name, version] of Object.entries(parent.optionalDependencies ?? {})) {
    const places = [`${path}/node_modules/${name}`, `node_modules/${name}`];
    if (!places.some((place) => place in lock.packages))
      missing.push({ name, version, dev: parent.dev });
  }
}

for (const { name, version, dev } of missing) {
  console.log(`missing: ${name} ${version}`);
  const [, os, cpu, abi] = PLATFORM.exec(name) ?? [];
  if (os === undefined) throw new Error(`Cannot infer the platform of ${name} from its name.`);
  const libc =
    os === 'linux' && abi !== undefined ? [abi.startsWith('musl') ? 'musl' : 'glibc'] : undefined;
  lock.packages[`node_modules/${name}`] = {
    version,
    cpu: [cpu],
    dev,
    libc,
    optional: true,
    os: [os],
  };
}

if (process.argv.includes('--check')) process.exitCode = missing.length === 0 ? 0 : 1;
else {
  const sorted = Object.entries(lock.packages).sort(([a], [b]) => a.localeCompare(b, 'en'));
  writeFileSync(
    file,
    `${JSON.stringify({ ...lock, packages: Object.fromEntries(sorted) }, null, 2)}\n`,
  );
}
