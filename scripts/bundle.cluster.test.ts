/** Checks which modules the build loads. Its source maps list the modules of each file. */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Prints every file that is loaded as a module. */
const LOGGING_HOOK = `data:text/javascript,${encodeURIComponent(`
import { registerHooks } from 'node:module';
const loaded = new Set();
registerHooks({ load(url, context, next) { if (url.startsWith('file:')) loaded.add(url); return next(url, context); } });
process.on('exit', () => process.stderr.write([...loaded].join('\\n')));
`)}`;

function listSources(file: string): string[] {
  if (!existsSync(`${file}.map`)) return [];
  const { sources } = JSON.parse(readFileSync(`${file}.map`, 'utf8')) as { sources: string[] };
  return sources.map((source) => relative(root, join(file, '..', source)));
}

/** Runs Node, and returns the files that it loads together with their sources. */
function listLoaded(...argv: string[]): string[] {
  const all = ['--import', LOGGING_HOOK, ...argv];
  const { stderr, status } = spawnSync(process.execPath, all, { cwd: root, encoding: 'utf8' });
  expect(status, stderr).toBe(0);
  const files = (stderr.match(/^file:.*/gm) ?? []).map((url) => fileURLToPath(url));
  return files.flatMap((file) => [relative(root, file), ...listSources(file)]);
}

const matching = (paths: string[], pattern: RegExp): string[] =>
  paths.filter((path) => pattern.test(path));

test('each module exists once', () => {
  const sources = globSync('dist/**/*.js', { cwd: root }).flatMap((file) =>
    listSources(root + file),
  );
  expect(sources).toContain('src/base/secrets.ts');
  expect(sources.filter((source, i) => sources.indexOf(source) !== i)).toEqual([]);
});

test('hermes check loads no cluster, no store and no library but oclif', () => {
  const loaded = listLoaded('bin/run.js', 'check', 'histories/examples/valid.jsonl');
  expect(loaded).toContain('src/checkers/analyze/check-job.ts');
  expect(matching(loaded, /^src\/(kv|cluster\/supervisor)\//)).toEqual([]);
  const isLibrary = /\/library-/;
  expect(matching(loaded, isLibrary)).toEqual(
    matching(listLoaded('bin/run.js', '--version'), isLibrary),
  );
});

test.each([
  ['hermes/check', /^(src\/(nemesis|cluster|runner|extensions|search|kv)|targets)\/|\/library-/],
  [
    'hermes',
    /^(src\/(cluster\/(?!target|wire|wrong-node)|runner\/run\/|kv\/server)|targets)\/|\/library-/,
  ],
])('importing %s loads nothing that matches %s', (name, unwanted) => {
  const loaded = listLoaded('-e', `import('${name}')`);
  expect(loaded).toContain('src/history/record.ts');
  expect(matching(loaded, unwanted)).toEqual([]);
});

test('fuzz --target etcd loads neither the built-in store nor a database driver', () => {
  // These flags load everything that a run does, but need no etcd and make no connection.
  const flags = ['--target', 'etcd', '--address', '127.0.0.1:1', '--print-plan'];
  const loaded = listLoaded('bin/run.js', 'fuzz', ...flags);
  expect(loaded).toContain('src/runner/run/runner.ts');
  expect(matching(loaded, /^src\/kv\//)).toEqual([]);
  const libraries = globSync('dist/src/chunks/library-*.js', { cwd: root });
  const drivers = libraries.filter((file) =>
    /MongoClient|PGPASSWORD|ER_DUP_ENTRY/.test(readFileSync(root + file, 'utf8')),
  );
  expect(drivers).toHaveLength(3);
  expect(loaded.filter((file) => drivers.includes(file))).toEqual([]);
});
