/** Decides whether a run without an anomaly had a chance to fail. */
import { count, duration, plural } from '../../base/format.ts';
import type { Valid, Verdict } from '../../checkers/verdict.ts';
import { explainWeakness } from '../../checkers/weak.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import type { Plan } from '../plan/plan.ts';
import type { FaultRecord } from './fault-record.ts';
import type { RunRecord } from './run-record.ts';

type Exercise = Pick<RunRecord, 'updates' | 'leaderChanges' | 'faults'>;

export interface Requirements {
  /** Whether the run enumerates its cases, so that the number of updates says nothing about its strength. */
  readonly isSystematic?: boolean | undefined;
  readonly outlastMs?: Plan['outlastMs'];
  /** Whether only concurrent updates of one key can violate the workload's checks. */
  readonly needsContention?: boolean | undefined;
  /** Whether another node can take over from the leader. */
  readonly canFailOver?: boolean | undefined;
}

/** Fewer updates than this, or a smaller share of those that got a response, rarely expose a bug. */
const MIN_UPDATES = 20;
const MIN_SHARE = 0.05;
const MIN_CONTENDED = 5;

/** Returns the verdict as `unknown` if no violation was possible, and as weak if one was unlikely. */
export function qualifyPass(verdict: Valid, run: Exercise, requirements: Requirements): Verdict {
  if (requirements.isSystematic === true) return verdict;
  const why = explainVacuous(run, requirements);
  if (why !== undefined) {
    const { checker, operations, keys } = verdict;
    return { checker, operations, keys, valid: 'unknown', reason: 'nothing-to-check', why };
  }
  const reasons = [
    fewUpdates(run, requirements),
    shortFaults(run, requirements) ?? unchangedLeader(run, requirements),
  ].filter((reason) => reason !== undefined);
  if (reasons.length === 0) return verdict;
  if (verdict.weak === true) reasons.unshift(explainWeakness(verdict));
  return { ...verdict, weak: true, weakReason: reasons.join('; ') };
}

/** Returns how long a fault was in force, without the time that healing it took. */
export function measureFaultMs({ startNs, endNs }: FaultRecord): number {
  return startNs === undefined || endNs === undefined ? 0 : Math.round((endNs - startNs) / 1e6);
}

function explainVacuous(
  { updates }: Exercise,
  { needsContention }: Requirements,
): string | undefined {
  if (updates?.succeeded === 0)
    return 'No operation changed any data, so the check could not have failed. Check that the updates match existing data, and that --mix includes them.';
  if (needsContention === true && updates?.contended === 0)
    return `None of the ${plural(updates.succeeded, 'update')} overlapped with another on the same key, so no race was possible. Raise --concurrency, lower --keys, or pass --races.`;
  return undefined;
}

function fewUpdates({ updates }: Exercise, { needsContention }: Requirements): string | undefined {
  if (updates === undefined) return undefined;
  const { responded, succeeded, contended } = updates;
  if (succeeded < MIN_SHARE * responded)
    return `only ${count(succeeded)} of ${count(responded)} updates changed any data (a lower --ops-per-key supplies fresh keys)`;
  if (succeeded < MIN_UPDATES)
    return `only ${plural(succeeded, 'update')} succeeded (raise --ops or --time-limit)`;
  return needsContention === true && contended < MIN_CONTENDED
    ? `only ${plural(contended, 'update')} overlapped with another on the same key (raise --concurrency, or pass --races)`
    : undefined;
}

function shortFaults({ faults }: Exercise, { outlastMs = 0 }: Requirements): string | undefined {
  const stalls = faults.filter(
    ({ fault, bitten }) => bitten && KINDS[fault.kind].leaderOutage === 'stall',
  );
  const longestMs = Math.max(0, ...stalls.map(measureFaultMs));
  return stalls.length > 0 && longestMs < outlastMs
    ? `no pause or partition lasted longer than ${duration(longestMs)}, so no longer lease or timeout expired (set --failover to its length, and allow for it in --time-limit)`
    : undefined;
}

function unchangedLeader(
  { faults, leaderChanges }: Exercise,
  { canFailOver }: Requirements,
): string | undefined {
  const outages = faults.filter(
    ({ fault, bitten }) => bitten && KINDS[fault.kind].leaderOutage !== undefined,
  );
  if (canFailOver !== true || leaderChanges !== 0 || outages.length === 0) return undefined;
  const remedy = outages.some(({ fault }) => fault.nodes === 'leader')
    ? 'a higher --failover makes the faults last longer'
    : '--nemesis partition:leader aims at it';
  return `the leader never changed, so no failover was tested (${remedy})`;
}
