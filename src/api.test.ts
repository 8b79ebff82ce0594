/** Pins the public interface. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test } from 'vitest';
import * as check from './api-check.ts';
import * as api from './api.ts';
import { reachable } from './api-declarations.case.ts';
import { testDirectory } from './history/directory.case.ts';

const root = fileURLToPath(new URL('..', import.meta.url));

const out = testDirectory();

const readDeclarations = (entry: string): string =>
  reachable(entry, (path) => readFileSync(join(out, path), 'utf8'));

beforeAll(() => {
  const project = {
    extends: join(root, 'tsconfig.build.json'),
    compilerOptions: { outDir: out, typeRoots: [join(root, 'node_modules/@types')] },
  };
  writeFileSync(join(out, 'tsconfig.json'), JSON.stringify(project));
  execFileSync(process.execPath, [join(root, 'node_modules/typescript/bin/tsc'), '-p', out], {
    stdio: 'inherit',
  });
}, 120_000);

test('the declarations match the snapshot (npx vitest run src/api.test.ts -u regenerates it)', async () => {
  await expect(readDeclarations('src/api.d.ts')).toMatchFileSnapshot('api.declarations.txt');
});

test('hermes/check exports the functions that record and check', () => {
  expect(Object.keys(check).toSorted()).toEqual([
    'Definite',
    'Unavailable',
    'UserError',
    'checkLinearizable',
    'checkProperties',
    'checkTransactions',
    'explain',
    'record',
  ]);
});

test('exports the expected values', () => {
  const values = Object.entries(api).map(([name, value]) => `${name}: ${typeof value}`);
  expect(values.toSorted()).toMatchInlineSnapshot(`
    [
      "Definite: function",
      "HttpTransport: function",
      "LoginError: function",
      "RespClient: function",
      "Unavailable: function",
      "UserError: function",
      "advertisedAddress: function",
      "checkLinearizable: function",
      "checkProperties: function",
      "checkTransactions: function",
      "closeOnFailure: function",
      "connect: function",
      "defineTest: function",
      "dial: function",
      "didYouMean: function",
      "explain: function",
      "extendTarget: function",
      "fileError: function",
      "fuzz: function",
      "kill: function",
      "mix: function",
      "openSocket: function",
      "partition: function",
      "pause: function",
      "phases: function",
      "random: function",
      "record: function",
      "redact: function",
      "rememberSecrets: function",
      "reserve: function",
      "restart: function",
      "serve: function",
    ]
  `);
});

test('follows declarations through imports and aliases, and ignores comments', () => {
  const files: Record<string, string> = {
    'src/api.d.ts':
      "export { run, type Plan as Design } from './run/a.ts';\nexport type { Op } from './base/op.ts';\n",
    'src/run/a.d.ts': `import type { Op, Other } from '../base/op.ts';
/** Says; much { */
export interface Plan {
    readonly ops: readonly Op[];
    inner: { deep: Hidden; };
}
interface Hidden {
    x: 1;
}
export declare function run(p: Plan): void;
export declare function run(p: string): Promise<void>;
export declare const unused: Other;
`,
    'src/base/op.d.ts':
      "export type Op = {\n    f: 'read';\n} | {\n    f: 'write';\n};\nexport type Other = 1;\n",
  };
  expect(reachable('src/api.d.ts', (path) => files[path] ?? '')).toMatchInlineSnapshot(`
    "export Design
    export Op
    export run

    // src/base/op.d.ts
    type Op = {
        f: 'read';
    } | {
        f: 'write';
    };

    // src/run/a.d.ts
    interface Hidden {
        x: 1;
    }

    // src/run/a.d.ts
    interface Plan {
        readonly ops: readonly Op[];
        inner: { deep: Hidden; };
    }

    // src/run/a.d.ts
    function run(p: Plan): void;
    function run(p: string): Promise<void>;
    "
  `);
});
