/** Runs the command on a server that rejects the server setting of its target. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../cli/start.case.ts';
import { usePrivateStateDirectory } from '../cluster/lab.case.ts';
import { testDirectory } from '../history/directory.case.ts';

const state = usePrivateStateDirectory();
const store = testDirectory();
afterAll(() => state.remove());

/** Runs a store whose server first evaluates `check`. */
function fuzz(check: string, output: readonly string[] = ['--json']) {
  const target = join(testDirectory(), 'target.mjs');
  writeFileSync(
    target,
    `import { defectiveTarget } from ${JSON.stringify(import.meta.resolve('./run/fixtures/defective-target.case.ts'))};
    const correct = defectiveTarget('none');
    export default {
      ...correct,
      knobs: () => ({ snapshots: [{ args: ['snapshots=1'] }] }),
      program(node) {
        const { command, args } = correct.program(node);
        return { command, args: args.with(1, ${JSON.stringify(check)} + args[1]) };
      },
    };`,
  );
  const flags = '--runtime process --workload register --time-limit 3 --nemesis pause --seed 1'
    .split(' ')
    .concat(output);
  return start(['fuzz', '--target', target, '--store', store, '--allow-missing-faults', ...flags])
    .ended;
}

test('a run whose knobs stop a node starts again without them, and its pass is weak', async () => {
  const { code, stdout } = await fuzz(
    "if (process.argv.includes('snapshots=1')) throw new Error('unknown setting');",
  );
  const { valid, weakReason, knobs } = JSON.parse(stdout);
  expect([code, valid, knobs]).toEqual([0, true, undefined]);
  const [, log = ''] =
    /n1 exited with code 1 during a start with snapshots=1,.*?\(read (\S+)\)/.exec(weakReason) ??
    [];
  expect(readFileSync(log, 'utf8')).toContain('Error: unknown setting');
}, 60_000);

test('a node that also exits with the defaults ends the run, and the knobs are not blamed', async () => {
  const { code, stdout } = await fuzz("throw new Error('no licence');");
  expect(code).toBe(254);
  expect(stdout).toContain('n1 exited before it was ready');
  expect(stdout).not.toContain('--no-knobs');
}, 60_000);

test.each([
  ['a programming error', 'undefined.snapshots', 'TypeError: Cannot read'],
  ['a fatal signal', "process.kill(process.pid, 'SIGSEGV')", '(SIGSEGV)'],
  [
    'a panic',
    `{ console.error("thread 'main' panicked at a.rs:1:1:" + '\\n.'.repeat(30)); process.exit(101); }`,
    "reports a panic: thread 'main' panicked",
  ],
])(
  '%s during a start with server settings ends the run',
  { timeout: 60_000 },
  async (_, crash, quote) => {
    const { code, stdout } = await fuzz(`if (process.argv.includes('snapshots=1')) ${crash};`);
    expect(code).toBe(254);
    for (const text of [quote, 'snapshots=1', '--no-knobs']) expect(stdout).toContain(text);
  },
);

test('an exit that does not recur keeps the knobs, and every output calls the pass weak', async () => {
  const directory = testDirectory();
  const marker = JSON.stringify(join(directory, 'exited'));
  const junit = join(directory, 'junit.xml');
  const { code, stdout } = await fuzz(
    `if (!require('fs').existsSync(${marker})) { require('fs').writeFileSync(${marker}, ''); process.exit(1); }`,
    ['--junit', junit, '--verbose'],
  );
  expect(code).toBe(0);
  expect(stdout).toMatch(/^✔ valid .* \(weak\)\n[^]*\n {2}settings +snapshots=1/);
  expect(readFileSync(junit, 'utf8')).toMatch(
    /<system-out>weak: .*n1 exited with code 1 .* but not during the next/,
  );
}, 60_000);
