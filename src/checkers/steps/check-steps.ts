/** Adds the recorded steps to the evidence of a verdict, and rejects a pass that rests on no experiment. */
import type { History } from '../../history/event.ts';
import type { Anomaly, Verdict } from '../verdict.ts';
import { findCoverage, type Trace } from './step-events.ts';

export function withSteps(verdict: Verdict, history: History): Verdict {
  const coverage = findCoverage(history);
  if (verdict.valid === false)
    return { ...verdict, anomalies: verdict.anomalies.map((each) => withTrace(each, history)) };
  // The comparison with serial runs rejects an empty pass itself, and can race calls without a relay.
  if (verdict.comparison !== undefined) return verdict;
  const { resets = 0, kills = 0 } = coverage?.traps ?? {};
  // The replay of a trigger has no experiments. Otherwise, a trigger may have met nothing but observations.
  const isReplayed = resets + kills > 0 && coverage?.isReplay === true;
  const isCovered =
    isReplayed || Object.values(coverage?.schedules ?? {}).some(({ covered }) => covered > 0);
  if (verdict.valid !== true || coverage?.isAlone !== true || isCovered) return verdict;
  const { checker, operations, keys } = verdict;
  const why = `No experiment reached its step and ended normally: ${coverage.gaps.join('; ') || 'the run ended first'}.`;
  return { checker, operations, keys, valid: 'unknown', reason: 'nothing-to-check', why };
}

/** An anomaly without a key, such as a crash, gets the experiment or the trigger that ended the phase. */
function withTrace(anomaly: Anomaly, history: History): Anomaly {
  const key = anomaly.key ?? findCoverage(history)?.lastKey;
  const event = history.observer?.find((each) => each.f === 'trace' && each.key === key);
  if (event === undefined || anomaly.detail?.['trace'] !== undefined) return anomaly;
  const trace = event.value as Trace;
  const observedNs = Number(anomaly.detail?.['observedNs'] ?? Infinity);
  // A key may already have had its last state when a trigger lost the work that would have changed it.
  const lines = trace.lines.filter(
    ({ timeNs }) => trace.traps !== undefined || timeNs <= observedNs,
  );
  if (lines.length === 0) return anomaly;
  return { ...anomaly, detail: { ...anomaly.detail, trace: { ...trace, lines } } };
}
