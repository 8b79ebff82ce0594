/**
 * Reports availability and latency metrics without a pass/fail criterion: the success rate, the longest time without a
 * success, and the latency of successful operations. The verdict is unknown only if nothing succeeded.
 */
import { type Call, type KeyName } from '../calls.ts';
import { quantile, sortNumbers } from './quantile.ts';
import type { Property } from './property.ts';

const MS = 1e6;

export const availability: Property = {
  name: 'availability',
  demands: 'metrics only: success rate, longest outage, latencies',
  requires: 'It requires successful operations.',

  check({ all }) {
    const byType = new Map<string, number[]>();
    const keys = new Set<KeyName>();
    const unsorted = new Float64Array(all.length);
    let succeeded = 0;
    all.forEach(({ invoke, end }) => {
      keys.add(invoke.key);
      if (end?.type !== 'ok') return;
      const latency = (end.time - invoke.time) / MS;
      unsorted[succeeded++] = latency;
      byType.getOrInsertComputed(invoke.f, () => []).push(latency);
    });
    const latencies = unsorted.subarray(0, succeeded).sort();
    const percent = all.length === 0 ? 0 : Math.floor((succeeded / all.length) * 1e4) / 100;
    const metrics: Record<string, number> = {
      okPercent: percent,
      longestGapMs: longestGap(all),
      p50Ms: quantile(latencies, 0.5),
      p99Ms: quantile(latencies, 0.99),
      maxMs: quantile(latencies, 1),
    };
    for (const [f, ofType] of byType) metrics[`${f} p99Ms`] = quantile(sortNumbers(ofType), 0.99);
    return { observed: succeeded, keys: keys.size, anomalies: [], figures: metrics };
  },
};

/** Returns the longest time without a success between the first invocation and the last event, in milliseconds. */
function longestGap(all: readonly Call[]): number {
  const [first] = all;
  if (first === undefined) return 0;
  const times = new Float64Array(all.length);
  let last = first.invoke.time;
  let succeeded = 0;
  all.forEach(({ invoke, end }) => {
    last = Math.max(last, end?.time ?? invoke.time);
    if (end?.type === 'ok') times[succeeded++] = end.time;
  });
  let gap = 0;
  let previous = first.invoke.time;
  for (const time of times.subarray(0, succeeded).sort()) {
    gap = Math.max(gap, time - previous);
    previous = time;
  }
  gap = Math.max(gap, last - previous);
  return Math.round(gap / 1e3) / 1e3;
}
