/**
 * Checks that the bundled build loads few files at start-up and contains one copy of each class that is compared by
 * identity.
 */
import { spawnSync } from 'node:child_process';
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

function listLoadedFiles(...argv: string[]): string[] {
  const all = ['--import', LOGGING_HOOK, 'bin/run.js', ...argv];
  const { stderr, status } = spawnSync(process.execPath, all, { cwd: root, encoding: 'utf8' });
  expect(status).toBe(0);
  return stderr.split('\n').filter((line) => line.startsWith('file:'));
}

test('checking a small history loads fewer than 90 files, with oclif bundled into one', () => {
  const loaded = listLoadedFiles('check', 'histories/examples/valid.jsonl', '--verdict-only');
  expect(loaded.filter((url) => url.endsWith('/cli/oclif.js'))).toHaveLength(1);
  expect(loaded.filter((url) => url.includes('/@oclif/'))).toEqual([]);
  expect(loaded.filter((url) => url.endsWith('/base/user-error.js'))).toHaveLength(1);
  expect(loaded.length).toBeLessThan(90); // The unbundled build loads about 300.
});
