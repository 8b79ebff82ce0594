/**
 * Implements `hermes shrink RUN`: finds the smallest plan that fails as the run did, measures how often it fails, and
 * draws a sequence diagram. A simulated plan fails every time, so it is shrunk to a minimum and then step by step. A
 * real plan fails only sometimes, so each candidate runs several times.
 */
import { rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { getSignature, selectBySignature } from '../../checkers/signature.ts';
import type { TestSetup } from '../../harness/plan/test-setup.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { makeDirectory } from '../../history/make-directory.ts';
import { readHistory } from '../../history/read.ts';
import { type RunDirectory, runDirectory } from '../../history/store.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { BestEffort } from '../../harness/runner/best-effort.ts';
import { readRun } from '../../harness/runner/read-run.ts';
import { requireReplayable, restoreSetup } from '../../harness/runner/restore-setup.ts';
import type { Plan } from '../../harness/plan/plan.ts';
import {
  canRunInParallel,
  type Failure,
  shrinkInParallel,
} from '../../harness/shrink/shrink-parallel.ts';
import {
  type ExplicitPlan,
  makeExplicit,
  onlyKeys,
  describeSize,
  shrinkPlan,
  sizeOf,
  until,
  withRecordedFaults,
} from '../../harness/shrink/shrink-plan.ts';
import { RealTrial, type RealTrialOptions } from './shrink-real.ts';
import { SimulatedTrial } from '../../kv/shrink/shrink-simulated.ts';
import type { ShrinkResult, Presentation, Trial } from '../../harness/shrink/shrink-trial.ts';
import { simulatePlan } from '../../kv/simulate/simulate-plan.ts';
import type { StopSignals } from '../../harness/runner/stop-signals.ts';

export interface ShrinkRequest extends StopSignals, Pick<RealTrialOptions, 'perform'> {
  /** The run, in any form that `locate` accepts. */
  readonly run: string | undefined;
  readonly store: string;
  readonly system: string | undefined;
  /** Confirms that faults may be injected into running pods. */
  readonly yes?: boolean | undefined;
  /** On real clusters, the number of runs before a candidate counts as passing. */
  readonly tries: number;
  /** On real clusters, the number of candidates that run at the same time. The default depends on the processor count. */
  readonly jobs?: number | undefined;
  readonly timeLimitS: number;
  /** The signature of the anomaly to preserve, if the run has several. */
  readonly signature?: string;
  /** The setup that the run used. By default, it is restored from the plan, which lacks secrets. */
  readonly setup?: TestSetup;
  /** Prints a line of progress. */
  readonly note: (line: string) => void;
}

/** The time at the end of the limit that is reserved for removing the clusters: a fraction of it, up to a maximum. */
const CLEANUP_SHARE = 0.2;
const MAX_CLEANUP_MS = 15_000;
/** The search gets this fraction of the remaining time. The rest measures the failure rate of the smallest plan. */
const SEARCH_SHARE = 0.85;

/** The state that the simulated and the real search share. */
interface Search {
  readonly request: ShrinkRequest;
  readonly recorded: Failure<Plan>;
  readonly first: ExplicitPlan;
  readonly output: RunDirectory;
  readonly attempts: BestEffort;
}

interface Found {
  readonly anomaly: string;
  readonly trial: Trial;
  /** The smallest plan, or undefined if the failure did not reproduce. */
  readonly best: ExplicitPlan | undefined;
  /** Whether the time limit ended the search. */
  readonly timedOut: boolean;
}

/** Shrinks a recorded run. Throws a `UserError` if its verdict is not invalid or the failure does not reproduce. */
export async function shrinkRun(request: ShrinkRequest): Promise<ShrinkResult> {
  const { directory, plan: stored, results } = await readRun(request.run, request.store);
  requireReplayable(stored, request.system);
  const anomalies =
    results?.valid === false ? selectBySignature(results.anomalies, request.signature) : [];
  const anomalyType = mainAnomaly(anomalies);
  if (anomalyType === undefined)
    throw new UserError(
      `${directory.dir} has no invalid verdict, so there is nothing to shrink.`,
      'Check it with hermes check, or record an invalid run with hermes fuzz --bug read-while-invalid.',
    );
  const { events, nemesis } = (await readHistory(directory.history)).history;
  const plan = withRecordedFaults(stored, nemesis);
  const first = makeExplicit(plan, events);
  const output = runDirectory(join(directory.dir, 'shrunk'));
  await rm(output.dir, { recursive: true, force: true });
  makeDirectory(output.dir);
  const attempts = new BestEffort();
  const search = { request, recorded: { plan, events, anomalies }, first, output, attempts };
  try {
    const found = await (plan.sim === undefined
      ? searchReal(search, anomalyType)
      : searchSimulated(search, anomalyType, results?.evidence ?? []));
    request.abort.throwIfAborted();
    return { run: directory.dir, ...(await finish(search, found)) };
  } finally {
    await rm(join(output.dir, 'tries'), { recursive: true, force: true });
  }
}

async function searchSimulated(
  { request, first, attempts }: Search,
  anomalyType: string,
  evidence: readonly HistoryEvent[],
): Promise<Found> {
  const endMs = performance.now() + request.timeLimitS * 1000;
  const anomaly = await findClientAnomaly(first, anomalyType, request.abort);
  const trial = new SimulatedTrial(anomaly, request.abort);
  const start = await trial.attempt(first);
  const best =
    start &&
    (await shrinkPlan(start, {
      attempt: (candidate) => attempts.try('shrinking further', () => trial.attempt(candidate)),
      hints: evidenceHints(evidence),
      onTry: reportProgress(request, trial),
      // After an error, the smallest plan so far is kept.
      over: () =>
        attempts.failed.length > 0 || request.interrupt.aborted || performance.now() > endMs,
    }));
  return { anomaly, trial, best, timedOut: performance.now() > endMs };
}

async function searchReal(
  { request, recorded, output, attempts }: Search,
  anomaly: string,
): Promise<Found> {
  const {
    interrupt,
    abort,
    tries,
    jobs = recorded.plan.exact
      ? availableParallelism()
      : Math.min(4, Math.max(2, availableParallelism())),
  } = request;
  const limitMs = request.timeLimitS * 1000;
  const usableMs = limitMs - Math.min(MAX_CLEANUP_MS, limitMs * CLEANUP_SHARE);
  const [searchEnd, end] = [deadline(usableMs * SEARCH_SHARE), deadline(usableMs)];
  const isParallel = canRunInParallel(recorded.plan);
  if (!isParallel && (request.jobs ?? 1) > 1)
    request.note('  --jobs is ignored, because all candidates use the same nodes or hosts');
  const assertion = ['assertion', 'failed-command'].includes(anomaly)
    ? recorded.anomalies.find(({ type }) => type === anomaly)
    : undefined;
  const trial = new RealTrial(anomaly, {
    setup: request.setup ?? (await restoreSetup(recorded.plan, request.system, request.yes)),
    // Different assertions are different failures, although their anomalies have one type.
    signature: request.signature ?? (assertion && getSignature(assertion)),
    perform: request.perform,
    store: join(output.dir, 'tries'),
    tries,
    jobs: isParallel ? jobs : 1,
    stopSearch: AbortSignal.any([interrupt, abort, searchEnd]),
    stopMeasuring: AbortSignal.any([interrupt, abort, end]),
  });
  const start = await trial.reproduce(recorded);
  if (start === undefined) return { anomaly, trial, best: undefined, timedOut: searchEnd.aborted };
  const report = reportProgress(request, trial);
  let smallest = start.plan;
  report(smallest, true);
  const best = await shrinkInParallel(start, async (candidates) => {
    // After an error, the smallest plan so far is kept.
    if (attempts.failed.length > 0) return undefined;
    const before = trial.tries;
    const failure = await attempts.try('shrinking further', () => trial.race(candidates));
    smallest = failure?.plan ?? smallest;
    if (trial.tries > before) report(smallest, failure !== undefined);
    return failure;
  });
  return { anomaly, trial, best, timedOut: searchEnd.aborted };
}

/** Returns a signal that is aborted after `ms`. A longer delay would overflow the timer, which then fires at once. */
function deadline(ms: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), Math.min(ms, 2 ** 31 - 1)).unref();
  return controller.signal;
}

/** Writes the smallest plan and its diagram. */
async function finish(
  { request, first, output, attempts }: Search,
  { anomaly, trial, best, timedOut }: Found,
): Promise<Omit<ShrinkResult, 'run'>> {
  if (best === undefined) {
    await rm(output.dir, { recursive: true, force: true });
    request.interrupt.throwIfAborted();
    throw new UserError(
      trial.tries === 0
        ? `no replay of ${dirname(output.dir)} finished within the time limit.`
        : `the plan of ${dirname(output.dir)} did not reproduce "${anomaly}" in ${trial.tries} tries.`,
      timedOut
        ? 'The time ran out; raise --time-limit.'
        : 'Allow more runs, for example with --tries 20.',
    );
  }
  const presentation = await attempts.try('drawing the diagram', () =>
    trial.present(best, output, attempts),
  );
  await attempts.try(`writing ${output.plan}`, () =>
    writeAtomically(output.plan, [`${JSON.stringify(best, null, 2)}\n`]),
  );
  return {
    anomaly,
    before: sizeOf(first),
    after: sizeOf(best),
    tries: trial.tries,
    ...(presentation ?? NO_DIAGRAM),
    notes: [
      ...attempts.failed,
      ...(timedOut ? ['the time limit ended the search, so a smaller plan may exist'] : []),
    ],
  };
}

const NO_DIAGRAM: Presentation = {
  reproduction: { failures: 1, tries: 1 },
  steps: null,
  why: '',
  files: {},
  diagram: '',
};

/**
 * Returns the reductions that the evidence suggests: dropping everything after the anomaly, and keeping only the
 * offending keys.
 */
function evidenceHints(
  evidence: readonly HistoryEvent[],
): ((plan: ExplicitPlan) => ExplicitPlan)[] {
  if (evidence.length === 0) return [];
  const keys = new Set(evidence.map(({ key }) => key as number));
  return [until(Math.max(...evidence.map(({ time }) => time))), onlyKeys(keys)];
}

/**
 * Chooses the anomaly that shrinking must preserve. If an invariant failed, the plan is rerun without invariants, in
 * case clients then observe an anomaly.
 */
async function findClientAnomaly(
  plan: ExplicitPlan,
  anomalyType: string,
  signal: AbortSignal,
): Promise<string> {
  if (anomalyType !== 'invariant') return anomalyType;
  const { verdict } = await simulatePlan(plan, { invariants: 0, signal });
  return verdict.valid === false ? (mainAnomaly(verdict.anomalies) ?? anomalyType) : anomalyType;
}

/** Prefers a client-visible anomaly to a violated invariant. */
function mainAnomaly(anomalies: readonly { readonly type: string }[]): string | undefined {
  const types = anomalies.map(({ type }) => type);
  return types.find((type) => type !== 'invariant') ?? types[0];
}

function reportProgress(
  { note }: ShrinkRequest,
  trial: { readonly tries: number },
): (best: ExplicitPlan, smaller: boolean) => void {
  let last = '';
  return (best, smaller) => {
    const text = describeSize(sizeOf(best));
    const improved = smaller && text !== last;
    last = text;
    // Simulated runs are fast, so only improvements are printed.
    if (improved || best.sim === undefined)
      note(`  after ${trial.tries} tries: ${improved ? '' : 'still '}${text}`);
  };
}
