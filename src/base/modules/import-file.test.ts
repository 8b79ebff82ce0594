/** Tests every kind of project and file on the current Node version. `.ci/package` covers the other versions. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { Definite } from '../operation.ts';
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

describe('TypeScript that Node cannot import', () => {
  write('loose/package.json', '{ "type": "module" }');
  write('loose/tsconfig.json', '{ "compilerOptions": { "paths": { "@/*": ["./src/*"] } } }');
  write('loose/src/orders.ts', 'export interface Order { x: 1 }\nexport const x = 1;');
  write('loose/fixture.json', '{ "x": 1 }');
  // The test runner's own loader accepts more than Node does.
  const importNatively = async (file: string): Promise<string> => {
    const script = `const { importFile } = await import(process.argv[1]);
      console.log(JSON.stringify((await importFile(process.argv[2])).default));`;
    const module = join(import.meta.dirname, 'import-file.ts');
    const argv = ['--input-type=module', '--eval', script, module, file];
    return (await execa(process.execPath, argv, { reject: false })).stdout;
  };

  test.concurrent.each([
    ['type', "import { x, Order } from './src/orders.ts'; let order: Order;"],
    ['json', "import data from './fixture.json'; const { x } = data;"],
    ['paths', "import { x } from '@/orders';"],
    ['decorator', 'let x = 0; const Entity = () => () => void x++; @Entity() class Order {}'],
  ])('%s', async (name, text) => {
    const file = write(`loose/${name}.ts`, `${text}\nexport default { x };`);
    expect(await importNatively(file)).toBe('{"x":1}');
  });

  test('does not include a SyntaxError that the file throws', async () => {
    const file = write('loose/throws.ts', "console.log('ran'); JSON.parse('{');");
    expect(await importNatively(file)).toBe('ran');
  });
});

test.each([
  ['old', { target: 'ES2021' }, 10],
  ['new', { target: 'ES2022' }, undefined],
  ['off', { target: 'ESNext', useDefineForClassFields: false }, 10],
  ['on', { target: 'ES2021', useDefineForClassFields: true }, undefined],
])('compiles class fields in the project "%s" with %j', async (name, compilerOptions, balance) => {
  write(`fields-${name}/package.json`, '{ "type": "module" }');
  write(`fields-${name}/base.json`, JSON.stringify({ compilerOptions }));
  write(`fields-${name}/tsconfig.json`, '{ "extends": "./base.json" }');
  const text = `class Model { constructor() { Object.assign(this, { balance: 10 }); } }
    class Account extends Model { balance!: number; limit = 0; }
    export default { ...new Account() };`;
  const module = await importFile(write(`fields-${name}/x.ts`, text));
  expect(module.default).toEqual({ balance, limit: 0 });
});

test('supplies the running copy of hermes instead of compiling what "paths" names', async () => {
  write('clone/tsconfig.json', '{ "compilerOptions": { "paths": { "hermes": ["./api.ts"] } } }');
  write('clone/api.ts', 'throw new Error("compiled");');
  const module = await importFile(
    write('clone/x.ts', "export { Definite as default } from 'hermes';"),
  );
  expect(module.default).toBe(Definite);
});
