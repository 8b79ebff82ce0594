/** Tests how the loop spends its budget, in virtual time. `commands/hunt.cluster.test.ts` uses real workers. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { ClassifiedRun } from '../../harness/hunt/classify-run.ts';
import { JobLimit } from '../../harness/hunt/job-limit.ts';
import { HuntLoop, type LoopOptions } from './hunt-loop.ts';
import type { Task } from './hunt-task.ts';

const SIZE = { faults: 1, operations: 1, keys: 1, clients: 1, nodes: 1 };
const COUNTED = {
  features: {},
  operations: 1,
  faults: { injected: 0, effective: 0 },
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
  modes: [{ promises: [], hasFaults: true }],
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Hunts for ten minutes with one job. A run takes 20 s, and shrinking takes 60 s. */
async function runLoop(runs: readonly (ClassifiedRun | Error)[], shrinks: object[] = []) {
  const started: { kind: string; atS: number; task: Task }[] = [];
  const perform = async (task: Task) => {
    started.push({ kind: task.kind, atS: loop.elapsedMs / 1000, task });
    await new Promise((resolve) => setTimeout(resolve, task.kind === 'run' ? 20_000 : 60_000));
    if (task.kind === 'shrink') return shrinks.shift();
    const run = runs[started.length - 1] ?? PASSED;
    if (run instanceof Error) throw run;
    const isKept = run === FAILED && task.saturated.length === 0;
    return {
      run,
      overloaded: false,
      left: [],
      ...(isKept && { recorded: { ...task, dir: `run-${task.seed}`, size: SIZE } }),
    };
  };
  const space = {
    fixed: {},
    simulated: false,
    failoverMs: 1000,
    nodeCounts: [],
    workloads: [WORKLOAD],
    knobs: {},
  };
  const stop = new AbortController().signal;
  const fixed = {
    stream: '1',
    budgetMs: 600_000,
    jobs: 1,
    shrink: true,
    known: new Set(),
    onRun: () => {},
  };
  const loop: HuntLoop = new HuntLoop({
    ...fixed,
    space,
    stop,
    pool: { perform },
  } as unknown as LoopOptions);
  await Promise.all([loop.run(), vi.advanceTimersByTimeAsync(700_000)]);
  return { tally: loop.tally, started };
}

test('without failures, runs with distinct seeds fill the budget', async () => {
  const { tally, started } = await runLoop([]);
  expect([tally.runs.passed, started.at(-1)?.atS]).toEqual([29, 560]);
  expect(new Set(started.map(({ task }) => task.kind === 'run' && task.seed)).size).toBe(29);
});

test('shrinking waits for the end, tries another example if it must, and returns the time that it does not use', async () => {
  const shrunk = { size: SIZE };
  const { tally, started } = await runLoop(Array(5).fill(FAILED), [{ error: 'no' }, shrunk]);
  expect(started.filter(({ kind }) => kind === 'shrink').map(({ atS }) => atS)).toEqual([420, 480]);
  expect(started.at(-1)).toMatchObject({ kind: 'run', atS: 560 });
  expect(tally.groups).toMatchObject([{ count: 5, shrunk, examples: { length: 3 } }]);
});

test('the hunt gives up if its first runs are all wasted, but not later', async () => {
  const crashes = Array(7).fill(new Error('the worker process exited'));
  expect((await runLoop(crashes)).tally.coverage.wasted).toEqual({
    'the worker process exited': 6,
  });
  expect((await runLoop([PASSED, ...crashes])).tally.runs).toMatchObject({ wasted: 7, passed: 22 });
});

test('the job limit rises quickly, drops once for simultaneous overloads, and then rises slowly', () => {
  const jobs = new JobLimit(2, 4);
  const record = (startMs: number, overloaded: boolean) => {
    jobs.record({ startMs, endMs: startMs + 10, overloaded });
    return jobs.limit;
  };
  expect([0, 0, 0].map((at) => record(at, false))).toEqual([3, 4, 4]);
  expect([20, 21, 30].map((at) => record(at, true))).toEqual([3, 3, 2]);
  expect(jobs.state).toEqual({ limit: 2, max: 4 });
  expect([40, 40, 40].map((at) => record(at, false))).toEqual([2, 3, 3]);
});
