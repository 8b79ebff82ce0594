/** The maximum number of operations to reread for explanations. Each one takes about 1 KB of memory. */
import type { Anomaly } from '../verdict.ts';

const NAMED_MAX = 250_000;

/** Returns the longest prefix of the anomalies that stays within the operation limit, but at least one anomaly. */
export function explainable(anomalies: readonly Anomaly[]): readonly Anomaly[] {
  let named = 0;
  return anomalies.filter(({ operations, optional = [] }, i) => {
    named += operations.length + optional.length;
    return i === 0 || named <= NAMED_MAX;
  });
}
