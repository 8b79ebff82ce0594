/** Tests how the loop spends its budget, in virtual time. `commands/hunt.cluster.test.ts` uses real workers. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import { SharedSetupError } from '../../cluster/target-hooks.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { ClassifiedRun } from './classify-run.ts';
import { JobLimit } from '../trials/job-limit.ts';
import { createCut } from '../diagnosis/recipe.case.ts';
import { HuntLoop, type LoopOptions } from './hunt-loop.ts';
import { createWastedRound, type RunTask, type ShrinkTask, type TrialTask } from './hunt-task.ts';
import { conclude } from './hunt-verdict.ts';

type Task = RunTask | ShrinkTask | TrialTask;

const dir = testDirectory();
const SIZE = { faults: 1, operations: 1, keys: 1, clients: 1, nodes: 1 };
const COUNTED = {
  features: {},
  operations: 1,
  faults: { injected: 0, effective: 0 },
  exposures: 0,
  races: 0,
  leaderChanges: null,
};
const PASSED: ClassifiedRun = { ...COUNTED, class: 'passed', failures: [] };
const FAILED: ClassifiedRun = {
  ...COUNTED,
  class: 'failed',
  failures: [{ signature: 'a', status: 'new', why: '' }],
};
const WORKLOAD = {
  name: 'register',
  operations: ['read'],
  mix: {},
  transactional: false,
  modes: [{ promises: [], faults: ['kill'] }],
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers().restoreAllMocks());

interface Scenario {
  /** The outcomes of the shrink tasks. If they are given, the runs are exact. */
  readonly shrinks?: object[];
  readonly shared?: boolean;
  readonly jobs?: number;
  /** Whether the failed runs are diagnosed. All trials pass. */
  readonly diagnoses?: boolean;
  readonly workloads?: readonly object[];
  /** Further members of the search space. */
  readonly space?: object;
  readonly detectedFailoverMs?: number;
}

/** Hunts for ten minutes. A run or a trial takes 20 s, and shrinking takes 60 s. */
async function runLoop(
  runs: readonly (ClassifiedRun | Error)[],
  {
    shrinks,
    shared = false,
    jobs = 1,
    diagnoses = false,
    workloads = [WORKLOAD],
    space: more,
    detectedFailoverMs,
  }: Scenario = {},
) {
  const started: { kind: string; atS: number; task: Task }[] = [];
  const perform = async (task: Task) => {
    started.push({ kind: task.kind, atS: loop.elapsedMs / 1000, task });
    await new Promise((resolve) => setTimeout(resolve, task.kind === 'shrink' ? 60_000 : 20_000));
    if (task.kind === 'shrink') return shrinks?.shift();
    if (task.kind === 'trial') return { outcome: 'passed' };
    const run = runs[started.length - 1] ?? PASSED;
    if (run instanceof SharedSetupError) return { ...createWastedRound(run), canShare: false };
    if (run instanceof Error) throw run;
    const isKept = run === FAILED && task.saturated.length === 0;
    const recorded = {
      seed: task.seed,
      dir: `run-${started.length}`,
      size: SIZE,
      ...(shared && !task.fresh && { repeated: false }),
    };
    const cuts =
      diagnoses && run === FAILED ? [createCut('kill:one n1', 'pause:one n2', 'power:one n3')] : [];
    const outcome = { run, cuts, ...(isKept && { recorded }) };
    return { runs: [outcome], overloaded: false, warm: false, detectedFailoverMs };
  };
  const space = {
    fixed: {},
    simulated: false,
    failoverMs: 1000,
    nodeCounts: [],
    workloads,
    knobs: {},
    storeWide: [],
    ...more,
  };
  const stop = new AbortController().signal;
  const fixed = {
    stream: '1',
    dir,
    budgetMs: 600_000,
    jobs,
    initialJobs: 1,
    shrink: true,
    repeatsExactly: shrinks !== undefined,
    known: new Set(),
    onRun: () => {},
  };
  const loop: HuntLoop = new HuntLoop({
    ...fixed,
    space,
    stop,
    pool: { perform, closeIdle: async () => [] },
  } as unknown as LoopOptions);
  await Promise.all([loop.run(), vi.advanceTimersByTimeAsync(700_000)]);
  return { tally: loop.tally, diagnosis: loop.diagnosis?.result, started };
}

test('without failures, runs with distinct seeds fill the budget', async () => {
  const { tally, started } = await runLoop([]);
  expect([tally.runs.passed, started.at(-1)?.atS]).toEqual([29, 560]);
  expect(tally.coverage.clusterMs).toBe(29 * 20_000);
  expect(new Set(started.map(({ task }) => task.kind === 'run' && task.seed)).size).toBe(29);
});

test('a system that starts slowly gets faults between its first rounds without them', async () => {
  const modes = [{ promises: [], faults: ['kill', 'pause'] }];
  const workloads = ['a', 'b', 'c'].map((name) => ({ ...WORKLOAD, name, modes }));
  const { started } = await runLoop([], { workloads, space: { plainWorkload: 'a' } });
  const styles = started.map(({ task }) => task.kind === 'run' && task.requests[0].nemesis?.[0]);
  expect(styles.slice(0, 5).map((word) => word === 'none')).toEqual([
    false,
    true,
    false,
    false,
    true,
  ]);
});

test.each([
  [undefined, 80_000],
  [1, 45_000],
])(
  'with --failover %s, a detected failover of 40 s gives later rounds %i ms',
  async (failoverS, limitMs) => {
    const space = { fixed: { failoverS } };
    const { started } = await runLoop([], { space, detectedFailoverMs: 40_000 });
    expect(started.slice(0, 2)).toMatchObject([
      { task: { limitMs: 45_000 } },
      { task: { limitMs } },
    ]);
  },
);

test('gives up if no operation ever gets a response', async () => {
  const failures = [{ signature: 'no-response', status: 'suspect', why: '' }];
  const suspect = { ...COUNTED, class: 'suspect', operations: 0, failures };
  expect((await runLoop(Array(30).fill(suspect))).started).toHaveLength(6);
});

test('shrinking waits for the end, tries another example if it must, and returns the time that it does not use', async () => {
  const shrunk = { size: SIZE };
  const { tally, started } = await runLoop(Array(5).fill(FAILED), {
    shrinks: [{ error: 'no' }, shrunk],
  });
  expect(started.filter(({ kind }) => kind === 'shrink').map(({ atS }) => atS)).toEqual([420, 480]);
  expect(started.at(-1)).toMatchObject({ kind: 'run', atS: 560 });
  expect(tally.groups).toMatchObject([{ count: 5, shrunk, examples: { length: 3 } }]);
});

test('trials start after the first failure, get as much time as the search, and all of it near the end', async () => {
  const { started, diagnosis } = await runLoop([PASSED, PASSED, FAILED], { diagnoses: true });
  const kinds = started.map(({ kind }) => kind[0]).join('');
  expect(kinds).toMatch(/^rrrt{4}(?:rt){7}t{9}/);
  expect(diagnosis?.unexplained).toMatchObject([{ count: 1, exhausted: false }]);
});

test.each([
  [8, /^r{10}t/],
  [40, /^r{21}t+$/],
])(
  'with %i workloads, trials wait for the first rounds or for the last part of the budget',
  async (length, expected) => {
    const workloads = Array.from({ length }, (_, i) => ({ ...WORKLOAD, name: `w${i}` }));
    const { started } = await runLoop([FAILED], { diagnoses: true, workloads });
    expect(started.map(({ kind }) => kind[0]).join('')).toMatch(expected);
  },
);

test('the plain round of a slow system is limited to two failovers', async () => {
  const modes = [{ promises: [], faults: ['partition', 'kill', 'pause'] }];
  const space = { failoverMs: 40_000, plainWorkload: WORKLOAD.name };
  const { started } = await runLoop([], { workloads: [{ ...WORKLOAD, modes }], space });
  expect(started[0]?.task).toMatchObject({ requests: [{ timeLimitS: 80, knobs: false }] });
});

test('the hunt gives up if its first runs are all wasted, but tolerates as many after a pass', async () => {
  const crashes = Array(7).fill(new Error('the worker process exited'));
  expect((await runLoop(crashes)).tally.coverage.wasted).toEqual({
    'the worker process exited': 6,
  });
  expect((await runLoop([PASSED, ...crashes])).tally.runs).toMatchObject({ wasted: 7, passed: 22 });
});

test('an error does not count as an overloaded machine', async () => {
  const record = vi.spyOn(JobLimit.prototype, 'record');
  await runLoop([PASSED, new Error('the port is in use')]);
  expect(new Set(record.mock.calls.map(([round]) => round.overloaded))).toEqual(new Set([false]));
});

test('the hunt gives up after ten successive errors, and cannot pass', async () => {
  const passes = Array(14).fill(PASSED);
  const errors = Array(9).fill(new Error('docker does not respond'));
  const recovered = await runLoop([PASSED, ...errors, PASSED, ...errors]);
  expect(recovered.tally.runs).toMatchObject({ wasted: 18, passed: 11 });
  const { tally } = await runLoop([...passes, ...errors, ...errors]);
  expect(tally.runs).toMatchObject({ wasted: 10, passed: 14 });
  expect(conclude(tally)).toMatchObject({
    valid: 'unknown',
    why: expect.stringMatching(/ended early.*docker does not respond/),
  });
});

test('the hunt gives up only if a repeated setup fails in two successive rounds', async () => {
  const error = new SharedSetupError(new UserError('no leader', 'at setUp (chunk.js:1:1)'));
  expect(error.hint).not.toContain('chunk.js');
  const { tally } = await runLoop([new Error('the port is in use'), error, PASSED, error]);
  expect(tally.runs).toMatchObject({ wasted: 3, passed: 26 });
  expect((await runLoop([error, error])).started).toHaveLength(2);
});

test('a failure on a shared cluster is repeated on a new one until that succeeds', async () => {
  const { tally, started } = await runLoop([FAILED, PASSED, FAILED, FAILED, FAILED], {
    shared: true,
  });
  const tasks = started.slice(0, 6).map(({ task }) => task as RunTask);
  expect(tasks.map(({ fresh }) => fresh)).toEqual([false, true, false, true, false, false]);
  expect(tasks[3]).toMatchObject({ seed: tasks[2]?.seed, requests: tasks[2]?.requests });
  expect(tally.groups[0]?.examples.map(({ repeated }) => repeated)).toEqual([
    false,
    true,
    undefined,
  ]);
});

test('a job that the limit allows starts without waiting for a round to end', async () => {
  vi.spyOn(JobLimit.prototype, 'update').mockImplementation(function (this: JobLimit) {
    this.limit = 2;
  });
  vi.spyOn(JobLimit.prototype, 'record').mockReturnValue();
  const { started } = await runLoop([], { jobs: 2 });
  expect(started.slice(0, 4).map(({ atS }) => atS)).toEqual([0, 10, 20, 30]);
});

test('the job limit follows the idle processors and the free memory', () => {
  const machine = { idleMs: 0, totalMs: 0, freeBytes: 16e9 };
  const jobs = new JobLimit(1, 6, () => ({ ...machine }));
  const record = (
    busy: number,
    freeBytes = 15e9,
    overloaded = false,
    startMs = machine.totalMs,
  ) => {
    machine.idleMs += 20_000 * (1 - busy);
    machine.totalMs += 20_000;
    machine.freeBytes = freeBytes;
    jobs.record({ startMs, endMs: machine.totalMs, overloaded });
    return jobs.limit;
  };
  expect([record(0.85, 15e9, false, 15_000), record(0.1, 6e9)]).toEqual([1, 1]);
  expect([0.7, 0.2, 0.4, 0.6, 1].map((busy) => record(busy))).toEqual([2, 4, 6, 6, 5]);
  expect([record(0.1, 1e8), record(0.1, 15e9, true), record(0.1, 15e9, true, 0)]).toEqual([
    4, 3, 3,
  ]);
  expect(jobs.state).toEqual({ limit: 3, max: 6 });
});

test('the job limit waits for the first round, and for the clusters that it has added', () => {
  const machine = { idleMs: 0, totalMs: 0, freeBytes: 16e9 };
  const jobs = new JobLimit(1, 6, () => ({ ...machine }));
  const limits = Array.from({ length: 8 }, (_, i) => {
    machine.idleMs += 9000;
    machine.totalMs += 10_000;
    if (i === 1) jobs.record({ startMs: 5000, endMs: machine.totalMs, overloaded: false });
    else jobs.update(machine.totalMs);
    return jobs.limit;
  });
  expect(limits).toEqual([1, 2, 2, 2, 4, 4, 4, 6]);
});
