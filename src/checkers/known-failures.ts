/** Decides which failures `--known` accepts, for all commands alike. */
import type { VerdictDocument } from './analyze/verdict-document.ts';
import { splitAnomalyName } from './elle/models.ts';
import { toAnomaly } from './serial/check-serial.ts';
import { NOT_ATOMIC } from './serial/serial-events.ts';
import { getSignature, matchesSignature } from './signature.ts';
import type { Anomaly, Verdict } from './verdict.ts';

/** A verdict, or the document of one. */
type Failure = Pick<VerdictDocument, 'valid' | 'reason' | 'consistency' | 'comparison'> &
  Partial<Pick<VerdictDocument, 'anomalies'>>;

const EXIT_STATUS = /^crash: (?:exited (?:with code|on) \S+|closed its port)$/;

/** Returns the anomalies by signature, without the differences from serial runs. */
export function groupAnomalies({
  anomalies,
  consistency,
}: Pick<VerdictDocument, 'anomalies' | 'consistency'>): Map<string, Anomaly[]> {
  // One bug in a transactional system causes cycles of many types, so only the most severe one names it.
  const types = Object.keys(consistency?.found ?? {}).map((type) => splitAnomalyName(type)[0]);
  const others = anomalies.filter(({ type }) => types.includes(splitAnomalyName(type)[0])).slice(1);
  const named = anomalies.filter((each) => each.type !== NOT_ATOMIC && !others.includes(each));
  return Map.groupBy(named, getSignature);
}

/** An exit status says nothing about the cause, so unlike the first line of a panic it does not cover every detail. */
export function isKnown(signature: string, known: readonly string[]): boolean {
  return known.some((each) =>
    EXIT_STATUS.test(each) ? each === signature : matchesSignature(each, signature),
  );
}

/**
 * Returns the signatures that `--known` must list to accept a verdict. An unknown one has some only if it reports differences
 * from serial runs, because any other means that the run may have tested nothing.
 */
export function listSignatures(verdict: Failure): string[] {
  const { valid, reason, anomalies = [], comparison } = verdict;
  if (valid !== false && reason !== NOT_ATOMIC) return [];
  const differences = (comparison?.differences ?? []).map((each) => getSignature(toAnomaly(each)));
  return [...new Set([...differences, ...groupAnomalies({ ...verdict, anomalies }).keys()])];
}

/** Returns the signatures of a failed run if all of them are known. */
export function findKnownFailures(
  verdict: Failure,
  known: readonly string[] = [],
): string[] | undefined {
  const all = listSignatures(verdict);
  return all.length > 0 && all.every((each) => isKnown(each, known)) ? all : undefined;
}

/** Returns the unknown verdict that the known failures of a run would otherwise hide, or else `verdict`. */
export function revealUnknown(verdict: Verdict, known: readonly string[] | undefined): Verdict {
  const signatures = findKnownFailures(verdict, known);
  const { checker, operations, keys, remainder } = verdict;
  if (signatures === undefined || remainder === undefined || !('reason' in remainder))
    return verdict;
  const why = `${remainder.why} The run also had a known failure: ${signatures.join('; ')}`;
  const detail = { known: signatures };
  return { checker, operations, keys, valid: 'unknown', reason: remainder.reason, why, detail };
}

/** Returns the verdict with which a run counts in its batch. */
export function acceptKnown(run: {
  readonly valid: Verdict['valid'];
  readonly known?: readonly string[];
}): Pick<Verdict, 'valid'> {
  return { valid: run.known === undefined ? run.valid : true };
}
