/** Performs one run of a hunt in a worker process, and keeps it on disk only if it is needed as an example. */
import { rm } from 'node:fs/promises';
import type { Limits } from '../../checkers/verdict.ts';
import { classifyRun, type ClassifiedRun, NO_PROGRESS } from '../../harness/hunt/classify-run.ts';
import { countLeaderChanges, LeaderPoll } from '../../harness/hunt/leader-changes.ts';
import { getGroupKey } from '../../harness/hunt/hunt-tally.ts';
import { makePlan } from '../../harness/plan/make-plan.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import { prepareTest, type TestSetup } from '../../harness/plan/test-setup.ts';
import { type FuzzResult, fuzzRun } from '../../harness/runner/fuzz-run.ts';
import { listViewChanges } from '../../harness/runner/results.ts';
import { makeExplicit, sizeOf } from '../../harness/shrink/shrink-plan.ts';
import { createRunIn, type RunDirectory } from '../../history/store.ts';
import { writeReport } from '../../report/html/read-report.ts';
import { type RunOutcome, type RunTask, toWasted } from './hunt-task.ts';

/** How long a simulated run may take, and how much longer than its workload a real run may take. */
const SIMULATION_LIMIT_MS = 10_000;
const OVERTIME_LIMIT_MS = 300_000;
/** A key with many indeterminate operations can take minutes to check, in which time thousands of other runs finish. */
export const SIMULATION_CHECK: Limits = { steps: 20_000 };
const CHECK_LIMIT_S = 60;
/** The machine counts as overloaded if the 99th percentile of the event loop's delay exceeds this. */
const MAX_LOOP_DELAY_MS = 100;

/** Rejects only if `stop` is aborted. Any other error makes the run wasted. */
export async function performRun(task: RunTask, stop: AbortSignal): Promise<RunOutcome> {
  let timeout: AbortSignal | undefined;
  try {
    const setup = await prepareTest(task.request);
    const plan = makePlan(task.request, task.seed, setup.context);
    timeout = AbortSignal.timeout(
      plan.sim ? SIMULATION_LIMIT_MS : plan.timeLimitMs + OVERTIME_LIMIT_MS,
    );
    if (plan.sim === undefined) return await record(task, setup, AbortSignal.any([stop, timeout]));
    const run = await simulate(task, setup, plan, AbortSignal.any([stop, timeout]));
    // A simulation is deterministic, so it is repeated with files only when they are needed.
    return isNeeded(run, task)
      ? await record(task, setup, stop)
      : { run, overloaded: false, left: [] };
  } catch (error) {
    stop.throwIfAborted();
    return toWasted(
      timeout?.aborted === true ? { message: 'the run took too long' } : (error as Error),
    );
  }
}

async function simulate(
  task: RunTask,
  { context }: TestSetup,
  plan: Plan,
  signal: AbortSignal,
): Promise<ClassifiedRun> {
  const { simulatePlan } = await import('../../kv/simulate/simulate-plan.ts');
  const { logPatterns } = task.settings;
  const { verdict, history, runRecord } = await simulatePlan(plan, {
    workload: context.workload,
    logPatterns,
    limits: SIMULATION_CHECK,
    signal,
  });
  const faults = runRecord.faults.map(({ fault, bitten }) => ({ ...fault, bitten }));
  const leaderChanges = countLeaderChanges(listViewChanges(runRecord));
  return classifyRun({ plan, verdict, history, faults, leaderChanges }, task);
}

async function record(task: RunTask, setup: TestSetup, abort: AbortSignal): Promise<RunOutcome> {
  const directory = await createRunIn(task.dir, { seed: task.seed, startedAt: new Date() });
  let recorded: RunOutcome['recorded'];
  try {
    using poll = new LeaderPoll();
    const result = await runRecorded(task, poll.attachTo(setup), directory, abort);
    const { plan, results, history } = result;
    const leaderChanges = countLeaderChanges(results) ?? poll.changes;
    const run = classifyRun({ ...result, faults: results.faults, leaderChanges }, task);
    if (isNeeded(run, task)) {
      const size = sizeOf(makeExplicit(plan, history.events));
      recorded = { seed: task.seed, again: results.again, dir: directory.dir, size };
      // A missing report must not hide the failure.
      await writeReport(directory.dir, { store: task.dir, out: undefined }).catch(() => {});
    }
    const overloaded =
      results.recorder.loopDelay.p99Ms > MAX_LOOP_DELAY_MS ||
      (run.class === 'wasted' && run.cause === NO_PROGRESS);
    return { run, overloaded, left: results.left, ...(recorded && { recorded }) };
  } finally {
    if (recorded === undefined) await rm(directory.dir, { recursive: true, force: true });
  }
}

function runRecorded(
  task: RunTask,
  setup: TestSetup,
  directory: RunDirectory,
  abort: AbortSignal,
): Promise<FuzzResult> {
  const options = {
    ...task.settings,
    check: { ...task.settings.check, timeLimitS: task.settings.check.timeLimitS ?? CHECK_LIMIT_S },
    store: task.dir,
    directory,
    keep: 'never',
    // The hunt as a whole must have effective faults, but not each of its runs.
    allowMissingFaults: true,
    interrupt: new AbortController().signal,
    abort,
  } as const;
  return fuzzRun(setup, task.seed, options, {});
}

function isNeeded(run: ClassifiedRun, { saturated }: RunTask): boolean {
  return (
    run.class !== 'wasted' &&
    run.failures.some((failure) => !saturated.includes(getGroupKey(failure)))
  );
}
