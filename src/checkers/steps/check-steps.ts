/** Adds the recorded steps to the evidence of a verdict, and rejects a pass that rests on no schedule. */
import type { History } from '../../history/event.ts';
import type { Anomaly, Verdict } from '../verdict.ts';
import { findCoverage, type Trace } from './step-events.ts';

export function withSteps(verdict: Verdict, history: History): Verdict {
  const coverage = findCoverage(history);
  if (verdict.valid === false)
    return { ...verdict, anomalies: verdict.anomalies.map((each) => withTrace(each, history)) };
  const isCovered = Object.values(coverage?.schedules ?? {}).some(({ covered }) => covered > 0);
  if (verdict.valid !== true || coverage?.isAlone !== true || isCovered) return verdict;
  const { checker, operations, keys } = verdict;
  const why = `No schedule reached its step and ended normally: ${coverage.gaps.join('; ') || 'the run ended first'}.`;
  return { checker, operations, keys, valid: 'unknown', reason: 'nothing-to-check', why };
}

/** An anomaly without a key, such as a crash, gets the schedule that ended the phase. */
function withTrace(anomaly: Anomaly, history: History): Anomaly {
  const key = anomaly.key ?? findCoverage(history)?.lastKey;
  const event = history.observer?.find((each) => each.f === 'trace' && each.key === key);
  if (event === undefined || anomaly.detail?.['trace'] !== undefined) return anomaly;
  const trace = event.value as Trace;
  const observedNs = Number(anomaly.detail?.['observedNs'] ?? Infinity);
  const lines = trace.lines.filter(({ timeNs }) => timeNs <= observedNs);
  if (lines.length === 0) return anomaly;
  return { ...anomaly, detail: { ...anomaly.detail, trace: { ...trace, lines } } };
}
