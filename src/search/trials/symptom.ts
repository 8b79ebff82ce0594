/** Decides which anomalies count as the same failure when a run is reduced. */
import { getSignature, matchesSignature, selectBySignature } from '../../checkers/signature.ts';
import type { Anomaly } from '../../checkers/verdict.ts';

const INTERNAL_TYPE = /^(?:crash|panic|stuck|invariant|log-pattern|lost-object)(?::|$)/;
/** The types that name one violated property, whatever the workload and the timing. */
const SPECIFIC_TYPE =
  /^(?:assertion|failed-command|invariant-violation|outage|no-recovery|\w+-event)$/;

/**
 * Returns the anomaly's signature, or `consistency`. The workload and the timing decide whether a lost write appears as a
 * stale read, a cycle or a divergent replica, so all of those are one symptom.
 */
export function getSymptom(anomaly: Pick<Anomaly, 'type' | 'form'>): string {
  return isInternal(anomaly.type) || SPECIFIC_TYPE.test(anomaly.type)
    ? getSignature(anomaly)
    : 'consistency';
}

/** The failure that a trial looks for. */
export interface SoughtFailure {
  readonly symptom: string;
  /** If set, only an anomaly with this signature counts. */
  readonly signature?: string | undefined;
}

export function selectAnomalies(
  anomalies: readonly Anomaly[],
  { symptom, signature }: SoughtFailure,
): Anomaly[] {
  return selectBySignature(anomalies, signature).filter((each) =>
    matchesSignature(symptom, getSymptom(each)),
  );
}

/** Returns whether a type of anomaly, or a symptom, occurs without any client observing it. */
export function isInternal(symptom: string): boolean {
  return INTERNAL_TYPE.test(symptom);
}
