/** Kills a real server that forgets the table which its set-up has created. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../../../cli/start.case.ts';
import { usePrivateStateDirectory } from '../../../cluster/lab.case.ts';
import { testDirectory } from '../../../history/directory.case.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const TARGET = join(import.meta.dirname, '../fixtures/table-store.case.ts');
const FLAGS =
  '--runtime process --arg forgets --nemesis kill --time-limit 3 --time-scale 0.1 --rate 50 --seed 1';

test('a table that is gone after a kill makes the run invalid', { timeout: 120_000 }, async () => {
  const store = testDirectory();
  const run = await start(['fuzz', '--target', TARGET, '--store', store, ...FLAGS.split(' ')])
    .ended;
  expect(run.code).toBe(1);
  expect(run.stdout).toMatch(/the system had table kv.*signature +lost-object: table\n/s);
  const [directory = ''] = globSync(join(store, 'register/2*'));
  const checked = await start(['check', directory]).ended;
  expect(checked.code).toBe(1);
  expect(checked.stdout).toContain('all nodes have lost an object of the set-up');
});
