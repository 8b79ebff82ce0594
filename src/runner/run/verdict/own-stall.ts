/** Names a stall of hermes itself in the verdicts that it may have caused. */
import { describeOwnStall } from '../../../base/own-stall.ts';
import { NO_RECOVERY } from '../../../checkers/assertions/check-recovery.ts';
import type { Verdict } from '../../../checkers/verdict.ts';

/** A missed deadline can cause these reasons and these types of anomalies. */
const TIMED: readonly string[] = [
  'no-response',
  'nothing-to-check',
  'fault-not-applied',
  'not-recovered',
  'not-served',
  'not-settled',
  'not-confirmed',
  'suite-incomplete',
  'outage',
  NO_RECOVERY,
];

/** Adds the longest stall to each explanation of the verdict that depends on a deadline. */
export function nameOwnStall(verdict: Verdict, stallMs: number): Verdict {
  const stall = describeOwnStall(stallMs);
  if (stall === undefined || verdict.valid === true) return verdict;
  const amend = <T extends { readonly why: string }>(finding: T, kind: string): T =>
    TIMED.includes(kind)
      ? { ...finding, why: `${finding.why.replace(/\.?$/, '.')} ${stall}` }
      : finding;
  return verdict.valid === false
    ? { ...verdict, anomalies: verdict.anomalies.map((each) => amend(each, each.type)) }
    : amend(verdict, verdict.reason);
}
