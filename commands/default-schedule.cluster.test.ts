/** The summary of the built command says which schedule a run had, and which of its handovers were real. */
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const store = testDirectory();

async function fuzz(flags: string) {
  const { code, stdout } = await start([
    'fuzz',
    ...flags.split(' '),
    '--verbose',
    '--seed',
    '1',
    '--store',
    store,
  ]).ended;
  expect(code).toBe(0);
  return stdout.replaceAll(/\s+/g, ' ');
}

test('a custom workload has handovers', async () => {
  const summary = await fuzz('--runtime sim --ops 300 --workload examples/new/workload.ts');
  expect(summary).toMatch(/handovers [1-9]/);
});

test('the summary names the flag that rules the handovers out, and the missing delay', async () => {
  const summary = await fuzz('--runtime sim --ops 300 --nemesis partition --nemesis-interval 1');
  expect(summary).toMatch(/not tested .*moving partitions \(not with --nemesis-interval\)/);
  expect(summary).toMatch(/not tested .*link:delay/);
});

test('an ignored word is no error', async () => {
  const summary = await fuzz('--runtime sim --ops 300 --nemesis fitted,sweep');
  expect(summary).toContain('"fitted" in --nemesis is ignored');
});
