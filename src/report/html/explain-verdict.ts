/** Explains the verdict of a report for readers who do not know the terminology. */
import type { VerdictDocument } from '../../checkers/analyze/verdict-document.ts';
import { NOT_ATOMIC } from '../../checkers/serial/serial-events.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { explainWeakness } from '../../checkers/weak.ts';
import { isAssertion } from '../assertion-text.ts';
import { findAnomalySpan } from '../charts/anomaly-span.ts';
import { formatMs } from '../fault-lines.ts';
import { describeLastFault } from '../faults-near.ts';
import { findSuiteDetail, SUITE_CAVEAT } from '../suite-text.ts';
import type { ReportInput } from './report-input.ts';

/** The anomalies that the operations of the history do not show by themselves. */
const FINDINGS: Readonly<Record<string, string>> = {
  crash: 'A node crashed although no fault had killed it.',
  panic: 'A node logged an internal error, but kept running.',
  'log-pattern': 'The log of a node has a line that the test forbids.',
  invariant: 'The states of the replicas contradict a rule of their protocol.',
  divergent: 'The replicas hold different values or versions for the same key.',
  'lost-object': 'A table, stream or other object that the set-up had created no longer exists.',
  stuck: 'The system did not serve again after all faults were healed.',
  'no-recovery': 'The system did not serve again after a fault was healed.',
  outage: 'The system served no client for longer than the test allows.',
  'invariant-violation':
    'The transactions violated one of their invariants, which the isolation level may well allow.',
  assertion: 'The state of a key contradicts what the test requires of the actions on it.',
};

export function explainVerdict(verdict: VerdictDocument): string {
  const { valid, weak, consistency, onlyProperties, ops, reason } = verdict;
  if (reason === NOT_ATOMIC)
    return 'These calls are not atomic. Only you know whether they should be, so this is neither a pass nor a failure.';
  if (valid === 'unknown')
    return `This is neither a pass nor a failure${reason === undefined ? '' : ` (${reason})`}.`;
  if (valid === false) return explainFailure(verdict.anomalies);
  if (weak === true)
    return `No violation was found, but the test was weak: ${explainWeakness(verdict)}.`;
  if (verdict.proved === false)
    return 'No violation was found, but the checker could not prove that there is none.';
  if (verdict.properties?.some(({ inSuite }) => inSuite) === true)
    return `No violation was found, but ${SUITE_CAVEAT}.`;
  if (verdict.properties?.some(isAssertion) === true)
    return 'Every assertion held, and each was able to reject an altered copy of what was observed.';
  return consistency !== undefined || onlyProperties === true || ops === 0
    ? 'The history is consistent with the guarantees of the system.'
    : 'The operations can be ordered so that each takes effect between its invocation and its response and every result is correct. Clients cannot distinguish the replicas from a single copy.';
}

function explainFailure(anomalies: readonly Anomaly[]): string {
  const first = findLeading(anomalies);
  if (first !== undefined && findSuiteDetail(first) !== undefined)
    return 'A program inside the services reported that one of its own checks failed.';
  if (first !== undefined && Object.hasOwn(FINDINGS, first.type))
    return FINDINGS[first.type] as string;
  return 'The history violates the guarantee that was checked. The evidence below is sufficient to show this.';
}

/** No operation shows why a node crashed, so its report begins with the fault that preceded it. */
export function describeCause({ verdict, history, samples }: ReportInput): string | undefined {
  const first = findLeading(verdict.anomalies);
  const span =
    first?.type === 'crash' ? findAnomalySpan([first], history.events, samples) : undefined;
  if (span === undefined) return undefined;
  const fault = describeLastFault(history, span.fromNs, String(first?.detail?.['node']));
  const crash = `The crash at ${formatMs(span.fromNs)} ms`;
  return fault === undefined
    ? `${crash} followed no fault.`
    : `${crash} followed the fault ${fault}.`;
}

/** The heading names the same anomaly. */
function findLeading(anomalies: readonly Anomaly[]): Anomaly | undefined {
  return anomalies.find(({ type }) => type !== NOT_ATOMIC);
}
