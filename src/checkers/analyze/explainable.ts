/** How much of what is wrong with a large history is explained: each operation that is read again takes a kilobyte. */
import type { Anomaly } from '../verdict.ts';

const NAMED_MAX = 250_000;

/** The first anomalies, at least one, as long as they name few enough operations together. */
export function explainable(anomalies: readonly Anomaly[]): readonly Anomaly[] {
  let named = 0;
  return anomalies.filter(({ operations, optional = [] }, i) => {
    named += operations.length + optional.length;
    return i === 0 || named <= NAMED_MAX;
  });
}
