/** Decides how a finished trial counts. This is the only definition of *inconclusive*. */
import { getSignature } from '../../checkers/signature.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import { hasDiskTriggers } from '../../nemesis/fault.ts';
import { listWorkloadEvents } from '../../runner/clients/send.ts';
import type { FuzzResult } from '../../runner/fuzz-types.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { makeExplicit, type PlanSize, sizeOf } from './explicit-plan.ts';
import { selectAnomalies, type SoughtFailure } from './symptom.ts';
import {
  findMissingFaults,
  listEffects,
  requireKinds,
} from '../../runner/requirements/required-faults.ts';
import { checkDiskOperations } from '../../runner/requirements/fault-targets.ts';

export interface Expectation extends SoughtFailure {
  /** The trial cannot pass unless each kind among these faults has taken effect. */
  readonly faults: Plan['faults'];
}

export interface FailedTrial {
  readonly outcome: 'failed';
  readonly dir: string;
  readonly signatures: readonly string[];
  readonly durationMs: number;
  readonly size: PlanSize;
}

/** A trial is inconclusive if it neither showed the failure nor had the opportunity to. */
export type TrialResult =
  | FailedTrial
  | { readonly outcome: 'passed' }
  | { readonly outcome: 'inconclusive'; readonly why: string };

/** A run with fewer successful operations than this, from its first fault on, made no progress. */
const MIN_SUCCESSES = 10;

export function classifyTrial(expected: Expectation, run: FuzzResult): TrialResult {
  const { plan, history, results, directory } = run;
  const { anomalies, faults, onlineViolation, durationMs } = results;
  const signatures = selectAnomalies(anomalies, expected).map(getSignature);
  if (signatures.length > 0) {
    const started = faults.filter(({ startMs }) => startMs !== null).length;
    const size = { ...sizeOf(makeExplicit(plan, history.events)), faults: started };
    return { outcome: 'failed', dir: directory.dir, signatures, durationMs, size };
  }
  const isCutShort =
    onlineViolation?.stopped === true || anomalies.some(({ type }) => type === 'crash');
  const [ineffective] = findMissingFaults(requireKinds(expected.faults), listEffects(faults));
  const missedSteps = hasDiskTriggers(expected.faults) && checkDiskOperations(faults);
  const why =
    explainNoProgress(run) ||
    results.why ||
    (results.interrupted && 'The run was interrupted.') ||
    (isCutShort && 'Another failure ended the run.') ||
    (missedSteps && `${missedSteps.problem}.`) ||
    (ineffective !== undefined && `The fault ${ineffective.name} never took effect.`);
  return why === false ? { outcome: 'passed' } : { outcome: 'inconclusive', why };
}

/** Returns whether the run is unknown because a fault may explain its crash. That may be a bug, so a hunt or replay must not pass. */
export function hasExcusedCrash(verdict: Verdict): boolean {
  return verdict.valid === 'unknown' && Number(verdict.detail?.['crashes']) > 0;
}

/** Returns undefined unless the run is valid although almost no operation succeeded. */
export function explainNoProgress({
  plan,
  verdict,
  history,
}: Pick<FuzzResult, 'plan' | 'verdict' | 'history'>): string | undefined {
  const fromNs = history.nemesis[0]?.time ?? 0;
  const toNs = history.nemesis.at(-1)?.time ?? Infinity;
  const { length } = listSuccesses(history).filter(({ time }) => time >= fromNs && time <= toNs);
  // One command may do the work of a whole run, so the checker of a suite decides whether it made progress.
  const minimum = plan.suite?.mode === 'commands' ? 0 : Math.min(MIN_SUCCESSES, plan.ops / 10);
  return verdict.valid === true && length < minimum
    ? `Only ${length} operations succeeded.`
    : undefined;
}

export function listSuccesses({ events }: History): HistoryEvent[] {
  return listWorkloadEvents(events).filter(
    ({ type, error }) => type === 'ok' || error === 'mismatch',
  );
}
