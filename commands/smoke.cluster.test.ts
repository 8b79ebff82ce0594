/** The real-cluster test that `npm test` runs: the README's first command, on the build. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';

// Socket paths have a short length limit, so this is not the usual temporary directory.
const directory = mkdtempSync('/tmp/hermes-smoke-');
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function fuzz(flags: readonly string[], env: Record<string, string> = {}) {
  const args = ['fuzz', '--seed', '1', '--store', join(directory, 'runs'), ...flags];
  return start(args, { HERMES_STATE: directory, ...env }, 'bin/run.js').ended;
}

test('a run with the default faults is valid and prints a short summary', async () => {
  const { code, stdout } = await fuzz([]);
  expect(stdout).toMatch(/^✔ valid {3}[\d,]+ operations on 10 keys are linearizable\n/);
  expect(stdout).toMatch(/\n {2}tested +hermes, 5 nodes, rmw workload, 5 clients/);
  expect(stdout).toMatch(/\n {2}faults +[1-9]\d* of \d+ took effect: .*kill/);
  expect(stdout).toMatch(
    /\n {2}report +\S+report\.html\n {2}repeat +node bin\/run\.js fuzz --seed 1\n/,
  );
  expect(stdout).not.toMatch(/zones|self-check/);
  expect(code).toBe(0);
});

test('fuzz --target etcd loads none of the built-in store', async () => {
  const [hook, log] = [join(directory, 'hook.mjs'), join(directory, 'modules')];
  writeFileSync(
    hook,
    `import { appendFileSync } from 'node:fs';
    import module from 'node:module';
    module.registerHooks?.({
      load: (url, context, next) => (appendFileSync(${JSON.stringify(log)}, url + '\\n'), next(url, context)),
    });`,
  );
  // These flags load everything that a run does, but need no etcd and make no connection.
  const flags = ['--target', 'etcd', '--address', '127.0.0.1:1', '--print-plan'];
  expect((await fuzz(flags, { NODE_OPTIONS: `--import ${hook}` })).code).toBe(0);
  const loaded = readFileSync(log, 'utf8').split('\n');
  expect(loaded).toContainEqual(expect.stringContaining('/src/harness/runner/'));
  expect(loaded.filter((url) => url.includes('/src/kv/'))).toEqual([]);
});
