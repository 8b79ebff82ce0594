/** Finds the period of a run in which its anomaly occurred. */
import type { Interval } from '../../base/interval-index.ts';
import { sortByTime } from '../../checkers/analyze/verdict-document.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { HistoryEvent } from '../../history/event.ts';

type Samples = readonly Readonly<Record<string, unknown>>[];

/** Returns the period of the first anomaly that has a time. That of a crash is an instant. */
export function findAnomalySpan(
  anomalies: readonly Anomaly[],
  events: readonly HistoryEvent[],
  samples: Samples,
): Interval | undefined {
  for (const anomaly of anomalies) {
    const times = listTimes(anomaly, events, samples).filter((time) => typeof time === 'number');
    if (times.length === 0) continue;
    times.sort((a, b) => a - b);
    return { fromNs: times[0] as number, toNs: times.at(-1) as number };
  }
  return undefined;
}

function listTimes(anomaly: Anomaly, events: readonly HistoryEvent[], samples: Samples): unknown[] {
  const { node, observedNs, reportedNs, fromNs, outageMs, timeNs } = anomaly.detail ?? {};
  if (anomaly.type === 'outage') return [fromNs, Number(fromNs) + Number(outageMs) * 1e6];
  if (typeof timeNs === 'number') return [timeNs];
  if (anomaly.type === 'crash')
    return [samples.findLast((each) => each['type'] === 'exit' && each['node'] === node)?.['time']];
  const [cited] = sortByTime([anomaly], events);
  return [cited?.evidence[0]?.time, cited?.endNs, reportedNs ?? observedNs];
}
