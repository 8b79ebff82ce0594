/** Makes runs of the command on a store whose nodes install a snapshot if they have fallen far behind. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../../../cli/start.case.ts';
import { usePrivateStateDirectory } from '../../../cluster/lab.case.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import type { Results } from '../results/results.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const TIMEOUT_MS = 180_000;
const TARGET = join(import.meta.dirname, '../fixtures/snapshot-store.case.ts');
/** The catch-up of this seed has crashes at disk operations. */
const SEED = '1';

async function fuzz(order: string) {
  const store = testDirectory();
  const flags = ['--runtime', 'process', '--nemesis', 'kill,power:minority', '--arg', order];
  const args = ['fuzz', '--target', TARGET, ...flags];
  const { code, stdout } = await start([...args, '--store', store, '--seed', SEED], {
    STORE_DIR: testDirectory(),
  }).ended;
  const results = JSON.parse(readFileSync(join(store, 'latest/results.json'), 'utf8')) as Results;
  return { code, summary: stdout.replaceAll(/\s+/g, ' '), results };
}

test(
  'a crash while a snapshot is installed is found, and the summary names the earlier power loss',
  async () => {
    const { code, summary } = await fuzz('unordered');
    expect(code, summary).toBe(1);
    expect(summary).toMatch(/the snapshot is missing.* a kill of n\d at \S+ s before the/);
    expect(summary).toContain("add unable: { power: 'not guaranteed' } to the target");
  },
  TIMEOUT_MS,
);

test(
  'a store that installs its snapshots in the right order passes (nightly)',
  async () => {
    const { code, summary, results } = await fuzz('ordered');
    expect(code, summary).toBe(0);
    expect(results.episodes?.catchUps).toBe(1);
    expect(results.episodes?.bulkBytes).toBeGreaterThan(1e6);
    expect(results.faults.map(({ step }) => step).join()).toMatch(/snapshot|position/);
  },
  TIMEOUT_MS,
);
