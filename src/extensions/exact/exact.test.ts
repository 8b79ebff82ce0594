import { mkdirSync, readdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { createExactRuntime } from './exact-runtime.ts';
import { evictSnapshots } from './snapshot-cache.ts';
import { collectUserFiles } from './user-files.ts';

const dir = testDirectory();

function write(files: Record<string, string>) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), text);
  }
}

test("collects the imports and variables of a user's code, but not the files beside it", () => {
  write({
    'app/package.json': '{}',
    'app/.env': 'TOKEN=1',
    'app/unused.ts': '',
    'app/target.ts': `import { a } from './lib/a.js';\nimport type { T } from './unused.ts';\nimport fs from 'node:fs';\nprocess.env['MODE'];`,
    'app/lib/a.ts': `export * from '../target';\nconst b = require('@scope/b/deep');\nprocess.env.LEVEL;`,
    'store/b/package.json': '{"dependencies":{"c":"1"}}',
    'store/b/deep.js': 'process.env.IGNORED',
    'store/node_modules/c/package.json': '{}',
    'app/node_modules/@scope/other/package.json': '{}',
  });
  symlinkSync(join(dir, 'store/b'), join(dir, 'app/node_modules/@scope/b'));
  const { paths, variables } = collectUserFiles([join(dir, 'app/target.ts')], '/hermes');
  expect(paths.map((path) => relative(dir, path)).toSorted()).toEqual([
    'app/lib/a.ts',
    'app/node_modules/@scope/b/package.json',
    'app/package.json',
    'app/target.ts',
    'store/b',
    'store/b/deep.js',
    'store/b/package.json',
    'store/node_modules/c',
    'store/node_modules/c/package.json',
  ]);
  expect(variables).toEqual(['MODE', 'LEVEL']);
});

test('evicts the least recently used snapshots, but never the latest', () => {
  const cache = join(dir, 'cache');
  for (const [name, time] of Object.entries({ a: 3, b: 1, c: 2 })) {
    write({ [`cache/snapshot-${name}/memory`]: 'x'.repeat(100_000) });
    utimesSync(join(cache, `snapshot-${name}`), time, time);
  }
  evictSnapshots(cache, 250_000);
  expect(readdirSync(cache)).toEqual(['snapshot-a', 'snapshot-c']);
  evictSnapshots(cache, 1);
  expect(readdirSync(cache)).toEqual(['snapshot-a']);
});

test.each([
  [{ compose: ['compose.yaml'] }, 'cannot be combined with --compose'],
  [{ runtime: 'docker' }, 'cannot be combined with --runtime'],
  [{ args: ['--password=hunter22'] }, 'contains a secret'],
  [{ guestFiles: ['/no/such/file'] }, 'does not exist'],
  [{ memory: '4' }, 'Invalid --memory'],
])('rejects %j', (request, message) => {
  expect(() => createExactRuntime(request)).toThrow(message);
});
