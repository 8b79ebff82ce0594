/** Runs `hermes check` as a process to test that its explanations, counts and proposed flags are true of the file. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { edn } from '../src/checkers/analyze/external.case.ts';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const dir = testDirectory();

async function check(text: string, ...flags: string[]) {
  const path = join(dir, 'history.edn');
  writeFileSync(path, text);
  const { code, stdout, stderr } = await start(['check', path, '--no-report', ...flags]).ended;
  return { code, stdout, text: (stdout + stderr).replaceAll(/\s+/g, ' ') };
}

const STALE_CAS = edn('0 write 1', '0 cas [1 2]', '1 cas [1 1]');

test('blames the cas that found a replaced value, although it changed nothing', async () => {
  const { code, text } = await check(STALE_CAS);
  expect(code).toBe(1);
  expect(text).toContain(
    '✘ cas 1 → 1 by process 1 was acknowledged. However, cas 1 → 2 by process 0, which replaced that value, completed before it began.',
  );
});

test('counts the successes, and calls a pass weak if most keys never responded', async () => {
  const timeouts = [1, 2, 3].map((key) =>
    edn(`${key} write [${key} 1]`).replace(':type :ok', ':type :info'),
  );
  const history = edn('0 write [0 1]', '0 read [0 nil] -> [0 1]') + timeouts.join('');
  const { code, text } = await check(history);
  expect(code).toBe(0);
  expect(text).toContain('weak 3 of 4 keys never responded succeeded 2 of 5 operations');
  const { stdout } = await check(history, '--json');
  expect(JSON.parse(stdout)).toMatchObject({ valid: true, weak: true, ops: 5, succeeded: 2 });
});

test('names the key to which a value was written', async () => {
  const { text } = await check(edn('0 write [1 10]', '0 write [2 20]', '1 read [1 nil] -> [1 20]'));
  expect(text).toContain('The value 20 was written to another key: key 2, at event 2.');
});

test('rejects sequential consistency for a register, and proposes a flag that works', async () => {
  const { code, text } = await check(STALE_CAS, '--expect', 'sequential');
  expect(code).toBe(254);
  expect(text).toContain('no checker for sequential consistency');
  expect(text).not.toContain('transaction');
  const [, proposal = ''] = /--expect (\S+)/.exec(text) ?? [];
  expect((await check(STALE_CAS, '--expect', proposal)).code).toBe(1);
});

test('says that a file lacks invocations, and what to do', async () => {
  const excerpt = '{:type :ok, :f :read, :value {0 5, 1 9}, :process 0}\n';
  const { code, text } = await check(excerpt, '--checker', 'monotonic');
  expect(code).toBe(254);
  expect(text).toContain('The file lacks its invocation. Check the complete history, or add');
});
