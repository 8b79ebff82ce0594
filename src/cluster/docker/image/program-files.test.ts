import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { DOCKERFILE } from './dockerfile.ts';
import { programFiles, SOURCE } from './program-files.ts';
import { createArchive } from './archive.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'hermes-program-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

test('includes only what containers run, without tests, commands or checkers', () => {
  const paths = programFiles()
    .entries()
    .map(({ path }) => path);
  expect(paths).toContain('opt/hermes/package.json');
  expect(paths).toContain('opt/hermes/src/kv/server/main.js');
  expect(paths).toContain('opt/hermes/src/cluster/proxy/link-proxy.js');
  expect(paths).toContain('opt/hermes/src/kv/protocols/protocols.js');
  expect(
    paths.filter((path) => /\.(test|case|ts)\b|checkers|\/runner\/|\/cli\//.test(path)),
  ).toEqual([]);
});

test('produces files that run unmodified', async () => {
  const chunks: Uint8Array[] = [];
  for await (const chunk of createArchive(programFiles().entries())) chunks.push(chunk);
  execFileSync('tar', ['-xf', '-', '-C', directory], { input: Buffer.concat(chunks) });
  for (const path of ['kv/server/main.js', 'cluster/docker/inside/by-hand.js']) {
    const entry = join(directory, 'opt/hermes/src', path);
    const run = (): string =>
      execFileSync(process.execPath, [entry, '--nonsense'], { encoding: 'utf8', stdio: 'pipe' });
    expect(run).toThrow(/Unknown option '--nonsense'/);
  }
});

test('changes the hash only when the code changes', () => {
  const copy = join(directory, 'src');
  cpSync(SOURCE, copy, {
    recursive: true,
    filter: (path) => !/\.(test|case)\.tsx?$/.test(path),
  });
  writeFileSync(join(directory, 'package.json'), readFileSync(join(SOURCE, '../package.json')));
  expect(programFiles(copy).hash).toBe(programFiles().hash);
  writeFileSync(join(copy, 'checkers/verdict.ts'), 'export const other = 1;\n');
  expect(programFiles(copy).hash).toBe(programFiles().hash);
  const main = join(copy, 'kv/server/main.ts');
  writeFileSync(main, `${readFileSync(main, 'utf8')}// changed\n`);
  expect(programFiles(copy).hash).not.toBe(programFiles().hash);
});

test('rejects an import that would be missing in a container', () => {
  const copy = join(directory, 'src');
  cpSync(SOURCE, copy, { recursive: true, filter: (path) => !/\.test\.tsx?$/.test(path) });
  writeFileSync(join(directory, 'package.json'), readFileSync(join(SOURCE, '../package.json')));
  const main = join(copy, 'kv/server/main.ts');
  writeFileSync(main, `import 'execa';\n${readFileSync(main, 'utf8')}`);
  expect(() => programFiles(copy)).toThrow(
    /imports execa, but packages are not available in containers/,
  );
});

test('keeps the embedded Dockerfile identical to docker/Dockerfile', () => {
  const file = new URL('../../../../docker/Dockerfile', import.meta.url);
  expect(readFileSync(file, 'utf8')).toBe(DOCKERFILE);
});
