/** Runs the command on a server that rejects the knob of its target. */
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
function fuzz(check: string) {
  const target = join(testDirectory(), 'target.mjs');
  writeFileSync(
    target,
    `import { defectiveTarget } from ${JSON.stringify(import.meta.resolve('./run/defective-target.case.ts'))};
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
  const flags = '--runtime process --workload register --time-limit 2 --seed 1 --json'.split(' ');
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
