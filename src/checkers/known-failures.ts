/** Decides which failures `--known` accepts, for `hermes fuzz` and `hermes hunt` alike. */
import { splitAnomalyName } from './elle/models.ts';
import { toAnomaly } from './serial/check-serial.ts';
import { NOT_ATOMIC } from './serial/serial-events.ts';
import { getSignature, matchesSignature } from './signature.ts';
import type { Anomaly, Invalid, Verdict } from './verdict.ts';

/** Returns the anomalies by signature, without the differences from serial runs. */
export function groupAnomalies({ anomalies, consistency }: Invalid): Map<string, Anomaly[]> {
  // One bug in a transactional system causes cycles of many types, so only the most severe one names it.
  const types = Object.keys(consistency?.found ?? {}).map((type) => splitAnomalyName(type)[0]);
  const others = anomalies.filter(({ type }) => types.includes(splitAnomalyName(type)[0])).slice(1);
  const named = anomalies.filter((each) => each.type !== NOT_ATOMIC && !others.includes(each));
  return Map.groupBy(named, getSignature);
}

export function isKnown(signature: string, known: readonly string[]): boolean {
  return known.some((each) => matchesSignature(each, signature));
}

/**
 * Returns the signatures of a failed run if all of them are known. An unknown verdict qualifies only if it reports
 * differences from serial runs, because any other means that the run may have tested nothing.
 */
export function findKnownFailures(
  verdict: Verdict,
  known: readonly string[] = [],
): string[] | undefined {
  if (verdict.valid === true || known.length === 0) return undefined;
  if (verdict.valid === 'unknown' && verdict.reason !== NOT_ATOMIC) return undefined;
  const differences = verdict.comparison?.differences ?? [];
  const signatures = new Set(differences.map((each) => getSignature(toAnomaly(each))));
  if (verdict.valid === false)
    for (const signature of groupAnomalies(verdict).keys()) signatures.add(signature);
  const all = [...signatures];
  return all.length > 0 && all.every((each) => isKnown(each, known)) ? all : undefined;
}

/** Returns the verdict with which a run counts in its batch. */
export function acceptKnown(run: {
  readonly valid: Verdict['valid'];
  readonly known?: readonly string[];
}): Pick<Verdict, 'valid'> {
  return { valid: run.known === undefined ? run.valid : true };
}
