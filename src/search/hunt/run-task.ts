/** Performs one round of a hunt in a worker process, and keeps on disk only the runs that are needed as examples. */
import { rm } from 'node:fs/promises';
import { abortAfter } from '../../base/timers.ts';
import { given } from '../../base/given.ts';
import type { Limits } from '../../checkers/verdict.ts';
import { SharedSetupError } from '../../cluster/target-hooks.ts';
import { getSignature } from '../../checkers/signature.ts';
import { cutRun } from '../diagnosis/cut-run.ts';
import type { CutRun } from '../diagnosis/recipe.ts';
import { keepSnapshot } from '../../extensions/exact/exact-record.ts';
import {
  classifyRun,
  countFailovers,
  type ClassifiedRun,
  NO_PROGRESS,
  withoutShared,
} from './classify-run.ts';
import { getGroupKey } from './hunt-tally.ts';
import type { RoundRun, RoundRunner } from './round-runner.ts';
import { declaresDurability } from '../../runner/plan/plan-context.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import { narrowPlan } from '../../runner/plan/caveat.ts';
import { findEnumeration, repeatsExactly, sumExtraMs } from '../../runner/plan/run-traits.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import type { FuzzResult, FuzzRunOptions } from '../../runner/fuzz-types.ts';
import { groupExits } from '../../runner/run/verdict/excused-exits.ts';
import { type FaultResult, listViewChanges } from '../../runner/run/results/results.ts';
import { makeExplicit, sizeOf } from '../trials/explicit-plan.ts';
import { createRunIn } from '../../history/store.ts';
import {
  type HuntTools,
  type RoundOutcome,
  type RunOutcome,
  type RunTask,
  createWastedOutcome,
  createWastedRound,
} from './hunt-task.ts';

/** How long a simulated run may take, and how much longer than its workload a real run may take. */
const SIMULATION_LIMIT_MS = 10_000;
const OVERTIME_LIMIT_MS = 300_000;
/** A key with many indeterminate operations can take minutes to check, in which time thousands of other runs finish. */
export const SIMULATION_CHECK: Limits = { steps: 20_000 };
const CHECK_LIMIT_S = 60;
/** The machine counts as overloaded if the 99th percentile of the event loop's delay exceeds this. */
const MAX_LOOP_DELAY_MS = 100;

/** The state that a worker keeps between its tasks. */
export interface WorkerState {
  readonly rounds: RoundRunner;
  readonly tools: HuntTools;
}

let firstSetup: TestSetup | undefined;

/** Prepares a run. All runs of a worker test the same system, so the runtime is probed only once. */
export async function prepare(request: PlanRequest): Promise<TestSetup> {
  if (firstSetup?.isolatesRuns === true) return firstSetup.derive(request);
  return (firstSetup = await prepareTest(request));
}

/** Rejects only if `stop` is aborted. Any other error makes runs wasted. */
export async function performRound(
  task: RunTask,
  worker: WorkerState,
  stop: AbortSignal,
): Promise<RoundOutcome> {
  let timeout: AbortSignal | undefined;
  try {
    const setup = await prepare(task.requests[0]);
    const plan = makePlan(setup.request, task.seed, setup.context);
    timeout = abortAfter(
      plan.sim
        ? SIMULATION_LIMIT_MS
        : plan.timeLimitMs + OVERTIME_LIMIT_MS + sumExtraMs(plan, setup.context),
    );
    if (plan.sim === undefined)
      return await record(task, setup, worker, AbortSignal.any([stop, timeout]));
    const run = await simulate(task, setup, worker, plan, AbortSignal.any([stop, timeout]));
    // A simulation is deterministic, so it is repeated with files only when they are needed.
    return isNeeded(run, task)
      ? await record(task, setup, worker, stop)
      : { runs: [{ run }], overloaded: false, warm: false };
  } catch (error) {
    stop.throwIfAborted();
    return createWastedRound(
      timeout?.aborted === true ? { message: 'the run took too long' } : (error as Error),
    );
  }
}

async function simulate(
  task: RunTask,
  { context }: TestSetup,
  { tools }: WorkerState,
  plan: Plan,
  signal: AbortSignal,
): Promise<ClassifiedRun> {
  const { logPatterns } = task.settings;
  const { verdict, history, runRecord } = await tools.simulatePlan(plan, {
    workload: context.workload,
    logPatterns,
    limits: SIMULATION_CHECK,
    signal,
  });
  const faults = runRecord.faults.map(({ fault, bitten }) => ({
    ...fault,
    bitten,
  }));
  const leaderChanges = countFailovers({ ...runRecord, ...listViewChanges(runRecord) });
  const excusedExits = runRecord.excusedExits?.[0] && groupExits(runRecord.excusedExits);
  return classifyRun({ plan, verdict, history, faults, excusedExits, leaderChanges }, task);
}

async function record(
  task: RunTask,
  first: TestSetup,
  worker: WorkerState,
  abort: AbortSignal,
): Promise<RoundOutcome> {
  const { seed, limitMs, fresh, requests } = task;
  const { rounds } = worker;
  const runs: RoundRun[] = [];
  const outcomes: RunOutcome[] = [];
  try {
    for (const setup of [first, ...(await Promise.all(requests.slice(1).map(prepare)))])
      runs.push({ setup, directory: await createRunIn(task.dir, { seed, startedAt: new Date() }) });
    const finished = await rounds.run(runs, { ...toOptions(task, abort), seed, limitMs, fresh });
    if (finished.some((result) => result instanceof Error)) abort.throwIfAborted();
    const setupError = finished.find((result) => result instanceof SharedSetupError);
    if (setupError !== undefined && finished.every((result) => result instanceof Error))
      return { ...createWastedRound(setupError), canShare: false };
    const delaysMs: number[] = [];
    let injected: readonly FaultResult[] = [];
    let detectedFailoverMs: number | undefined;
    for (const [i, result] of finished.entries()) {
      if (result instanceof Error) {
        outcomes.push(createWastedOutcome(result));
        continue;
      }
      const { faults, diskSteps, excusedExits, left, recorder } = result.results;
      const leaderChanges = countFailovers(result.results);
      const plan = narrowPlan(result.plan, result.results);
      const run = withoutShared(
        classifyRun({ ...result, plan, faults, diskSteps, excusedExits, leaderChanges }, task),
        outcomes.map((each) => each.run),
      );
      const cuts = cutNewFailures(result, run, (runs[i] as RoundRun).setup, task);
      const recorded = isNeeded(run, task) ? await keep(result, task, worker) : undefined;
      outcomes.push({ run, cuts, ...given({ recorded }) });
      rounds.left.push(...left);
      detectedFailoverMs ??= result.detectedFailoverMs;
      injected = faults.filter(({ startMs }) => startMs !== null);
      // Without faults, the clients saturate the machine on purpose.
      if (faults.length > 0) delaysMs.push(recorder.loopDelay.p99Ms);
    }
    // The runs that end last are also delayed by the analysis of the others.
    const isDelayed = delaysMs.length > 0 && Math.min(...delaysMs) > MAX_LOOP_DELAY_MS;
    const isStalled = outcomes.every(
      ({ run }) => run.class === 'wasted' && run.cause === NO_PROGRESS,
    );
    return {
      runs: outcomes,
      overloaded: isDelayed || isStalled,
      warm: rounds.isWarm,
      ...(fresh !== true && { canShare: true }),
      reactionMs: Math.max(0, ...injected.map(({ counters }) => counters['reactionMs'] ?? 0)),
      ...given({ detectedFailoverMs }),
      powerLosses: injected.filter(({ kind }) => kind === 'power').map(({ bitten }) => bitten),
    };
  } finally {
    for (const [i, { directory }] of runs.entries())
      if (outcomes[i]?.recorded === undefined)
        await rm(directory.dir, { recursive: true, force: true });
  }
}

/** Runs that repeat exactly are shrunk instead of being diagnosed. An enumerated schedule is its own recipe. */
function cutNewFailures(
  { plan, history, results }: FuzzResult,
  run: ClassifiedRun,
  { context }: TestSetup,
  { knobs, settings: { logPatterns } }: RunTask,
): CutRun[] {
  if (run.class !== 'failed' || repeatsExactly(context)) return [];
  if (findEnumeration(plan, context) === 'only' || results.comparison?.differences.length)
    return [];
  const isNew = (signature: string): boolean =>
    run.failures.some((failure) => failure.status === 'new' && failure.signature === signature);
  const isDurable = declaresDurability(plan.mode?.name, context);
  return cutRun({ plan, history, anomalies: results.anomalies, isDurable, knobs, logPatterns })
    .map((cut) => ({ ...cut, signatures: cut.signatures.filter(isNew) }))
    .filter(({ signatures }) => signatures.length > 0);
}

async function keep(
  { plan, history, results, directory: { dir } }: FuzzResult,
  task: RunTask,
  { rounds, tools }: WorkerState,
): Promise<NonNullable<RunOutcome['recorded']>> {
  // A missing report must not hide the failure.
  await tools.writeReport(dir).catch(() => {});
  if (plan.exact !== undefined) await keepSnapshot(dir).catch(() => {});
  // A plan with handovers has many more faults than a run injects.
  const faults = results.faults.filter(({ startMs }) => startMs !== null).length;
  const size = { ...sizeOf(makeExplicit(plan, history.events)), faults };
  return {
    seed: task.seed,
    again: results.again,
    dir,
    size,
    ...(results.exact && { exact: results.exact.verified }),
    ...(rounds.wasShared && { repeated: false }),
  };
}

function toOptions(task: RunTask, abort: AbortSignal): FuzzRunOptions {
  return {
    ...task.settings,
    check: { ...task.settings.check, timeLimitS: task.settings.check.timeLimitS ?? CHECK_LIMIT_S },
    store: task.dir,
    earlierSteps: task.earlierSteps,
    knownSignatures: task.known,
    keep: 'never',
    // The hunt as a whole must have updates and effective faults, but not each of its runs.
    allowMissingFaults: true,
    several: true,
    stopOnViolation: task.requests[0].test !== undefined,
    needsReplay: (anomalies) =>
      anomalies
        .map(getSignature)
        .some((signature) => !task.saturated.some((key) => key.endsWith(signature))),
    interrupt: new AbortController().signal,
    abort,
  };
}

function isNeeded(run: ClassifiedRun, { saturated }: RunTask): boolean {
  return (
    run.class !== 'wasted' &&
    run.failures.some((failure) => !saturated.includes(getGroupKey(failure)))
  );
}
