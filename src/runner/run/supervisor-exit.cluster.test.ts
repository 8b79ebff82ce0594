/** Kills the cluster's supervisor during a run, which must end at once as unknown and leave nothing behind. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { listClusters } from '../../cluster/supervisor/supervisor-client.ts';
import {
  eventually,
  usePrivateStateDirectory,
  findClusterProcesses,
} from '../../cluster/lab.case.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { fuzzRun } from '../fuzz-run.ts';
import { prepareTest } from '../../extensions/extensions.ts';

const state = usePrivateStateDirectory();
const store = testDirectory();
afterAll(() => state.remove());

test('ends as unknown with the reason as soon as the supervisor is killed', async () => {
  const setup = await prepareTest({ runtime: 'process', nemesis: ['pause'], timeLimitS: 60 });
  const never = new AbortController().signal;
  let killedMs = 0;
  const kill = async (): Promise<void> => {
    const [cluster] = await listClusters();
    if (cluster === undefined) throw new Error('no cluster is running');
    process.kill(cluster.pid, 'SIGKILL');
    killedMs = performance.now();
  };
  const { verdict, results, directory, history } = await fuzzRun(
    setup,
    1,
    {
      store,
      keep: 'never',
      allowMissingFaults: false,
      check: { timeLimitS: 60, memoryMb: undefined },
      interrupt: never,
      abort: never,
    },
    { onRunning: () => setTimeout(() => void kill(), 1500) },
  );
  expect(verdict).toMatchObject({
    valid: 'unknown',
    reason: 'holder-gone',
    why: expect.stringMatching(/^the cluster's supervisor exited \(SIGKILL\), \d/),
  });
  expect(results).toMatchObject({ valid: 'unknown', reason: 'holder-gone' });
  expect(killedMs).toBeGreaterThan(0);
  const events = readFileSync(directory.events, 'utf8');
  expect(events).toContain('"type":"gone"');
  // A run that had reached its time limit would have entered the healing phase.
  expect(events.match(/(?<="type":"phase","phase":")\w+/g)).toEqual(['done']);
  expect(history.final ?? []).toEqual([]);
  expect(await eventually(() => findClusterProcesses(state.root).length === 0, 20_000)).toBe(true);
  expect(await listClusters()).toEqual([]);
});
