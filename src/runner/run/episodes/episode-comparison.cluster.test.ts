/** Runs a plan on a store in which one replica is killed in two episodes. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../../../cli/start.case.ts';
import { usePrivateStateDirectory } from '../../../cluster/lab.case.ts';
import { prepareTest } from '../../../extensions/extensions.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import { fuzzRun } from '../../fuzz-run.ts';
import { makePlan } from '../../plan/make-plan.ts';
import type { Results } from '../results/results.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const TIMEOUT_MS = 120_000;
const TARGET = join(import.meta.dirname, '../fixtures/log-store.case.ts');
const FLAGS = {
  system: TARGET,
  runtime: 'process',
  keys: 2,
  rate: '60',
  timeLimitS: 16,
  timeScale: 0.2,
};
const KILLS = [1, 2].map((number): Fault => ({
  ...ON_SCHEDULE,
  id: number,
  kind: 'kill',
  shape: 'one',
  atNs: (8 * number - 7) * 1e9,
  forNs: 2e9,
  nodes: ['n2'],
  links: [],
  params: {},
  part: { type: 'episode', number, action: 'kill' },
}));

async function fuzz(defect: string) {
  const setup = await prepareTest({ ...FLAGS, nemesis: ['kill:one,classic'], args: [defect] });
  const plan = { ...makePlan(setup.request, 1, setup.context), faults: KILLS };
  const { signal } = new AbortController();
  const options = {
    store: testDirectory(),
    keep: 'never',
    allowMissingFaults: false,
    stopOnViolation: false,
    check: { timeLimitS: undefined, memoryMb: undefined },
    interrupt: signal,
    abort: signal,
    plan,
  } as const;
  const { directory } = await fuzzRun(setup, 1, options, {});
  const read = (file: string): string => readFileSync(join(directory.dir, file), 'utf8');
  const results = JSON.parse(read('results.json')) as Results;
  return { results, read, history: directory.history };
}

test(
  'a loss that a later snapshot repairs is found, also by a check of the history',
  async () => {
    const { results, history } = await fuzz('loses');
    expect(results.valid).toBe(false);
    // The comparison at the end finds nothing.
    expect(results.anomalies).toMatchObject([{ type: 'divergent', detail: { episode: 1 } }]);
    const checked = await start(['check', history]).ended;
    expect(checked.code).toBe(1);
    expect(checked.stdout).toMatch(/key \d+: the replicas differed after episode 1/);
  },
  TIMEOUT_MS,
);

test(
  'a replica that lags for longer than the deadline has not diverged (nightly)',
  async () => {
    const { results, read } = await fuzz('lags');
    expect([results.valid, results.anomalies]).toEqual([true, []]);
    expect(read('events.jsonl')).toMatch(/"comparison","episode":1,"keys":.*"n2":[1-9]/);
  },
  TIMEOUT_MS,
);
