/** Tests every kind of project and file on the current Node version. `.ci/package` covers the other versions. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { importFile } from './import-file.ts';

const root = testDirectory();

function write(path: string, text: string): string {
  const file = join(root, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  return file;
}

const PLAIN = 'const x: number = 1;\nexport default { x };';
const ENUM = 'enum Kind { a = 1 }\nexport default { x: Kind.a };';
const SHORT = "import { x } from './helper';\nexport default { x };";

describe.each([
  ['module', '{ "type": "module" }'],
  ['commonjs', '{ "type": "commonjs" }'],
  ['silent', '{}'],
  ['none', undefined],
])('in a project with %s', (name, project) => {
  if (project !== undefined) write(`${name}/package.json`, project);
  write(`${name}/helper.ts`, 'export const x: number = 1;');

  test.each([
    ['plain.ts', PLAIN],
    ['plain.mts', PLAIN],
    ['enum.ts', ENUM],
    ['short.ts', SHORT],
    ['node_modules/theirs/plain.ts', PLAIN],
    ['plain.js', 'export default { x: 1 };'],
    ['plain.mjs', 'export default { x: 1 };'],
    ['common.cjs', 'module.exports = { x: 1 };'],
    ['common.cts', 'const x: number = 1; module.exports = { x };'],
  ])('%s', async (path, text) => {
    const module = await importFile(write(`${name}/${path}`, text));
    expect(module.default).toEqual({ x: 1 });
  });
});

test('imports a CommonJS file in a CommonJS project', async () => {
  write('old/package.json', '{ "type": "commonjs" }');
  const module = await importFile(write('old/x.js', 'module.exports = { x: 1 };'));
  expect(module.default).toEqual({ x: 1 });
});

test('propagates an error thrown by the file and runs it only once', async () => {
  write('throws/package.json', '{ "type": "module" }');
  const text = 'globalThis.ran = (globalThis.ran ?? 0) + 1;\nthrow new RangeError("mine");';
  await expect(importFile(write('throws/x.ts', text))).rejects.toThrow('mine');
  expect((globalThis as { ran?: number }).ran).toBe(1);
});
