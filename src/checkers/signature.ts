/** Names an anomaly so that the runs of one bug get the same name, whatever their keys, nodes and times. */
import { truncate } from '../base/truncate.ts';
import type { Anomaly } from './verdict.ts';

const MAX_FORM_LENGTH = 120;
const DETAIL_MARK = ' @ ';

/** Returns one line, such as `lost-event: during a watch`. */
export function getSignature({ type, form }: Pick<Anomaly, 'type' | 'form'>): string {
  if (form !== undefined && form !== '') return `${type}: ${form}`;
  // The bare type covers every form, so a user who pasted it would also accept lost writes.
  return type === 'nonlinearizable' ? `${type}: unclassified` : type;
}

/**
 * Returns whether a stored or `--known` signature covers another one. `nonlinearizable` and `divergent` cover all of their
 * forms, and the signature of a crash without a detail covers all details.
 */
export function matchesSignature(known: string, signature: string): boolean {
  if (['nonlinearizable', 'divergent'].includes(known) && signature.startsWith(`${known}: `))
    return true;
  const shortened = shortenBanner(known);
  return (
    [known, shortened].includes(signature) || signature.startsWith(`${shortened}${DETAIL_MARK}`)
  );
}

/** Describes a crash by its first line or exit status, followed by its message or first frame if it has one. */
export function formatCrash(header: string, detail: string | undefined): string {
  return `${shortenBanner(header)}${detail === undefined ? '' : `${DETAIL_MARK}${detail}`}`;
}

/** A banner says only which program has crashed. A stored signature may contain all of it. */
function shortenBanner(text: string): string {
  return text
    .replace(/=== (\w+) BUG REPORT START.*/, '$1')
    .replace(/# A fatal error has been detected by the Java Runtime Environment.*/, 'JVM');
}

/**
 * Orders anomalies so that each signature occurs once before any occurs twice. A crash follows the first anomaly, because
 * it is rarely another symptom of the same bug.
 */
export function interleaveSignatures(anomalies: readonly Anomaly[]): Anomaly[] {
  const counts = new Map<string, number>();
  const ranked = anomalies.map((anomaly, i) => {
    const signature = getSignature(anomaly);
    const earlier = counts.get(signature) ?? 0;
    counts.set(signature, earlier + 1);
    const isUrgent = i === 0 || (earlier === 0 && isCrash(anomaly));
    return { anomaly, rank: isUrgent ? -1 : earlier };
  });
  return ranked.toSorted((x, y) => x.rank - y.rank).map(({ anomaly }) => anomaly);
}

export function isCrash({ type }: Pick<Anomaly, 'type'>): boolean {
  return type === 'crash' || type === 'panic';
}

/** Returns the anomalies with this signature, or all of them if none is given. */
export function selectBySignature(
  anomalies: readonly Anomaly[],
  signature: string | undefined,
): readonly Anomaly[] {
  return anomalies.filter(
    (each) => signature === undefined || matchesSignature(signature, getSignature(each)),
  );
}

/** Turns the message of a crash into a detail. Its absolute paths are masked too, because they differ between runs. */
export function maskDetail(text: string): string {
  return maskNumbers(text.replaceAll(/(?<=^|[\s"'`(=])\/[^\s"'`),]+/g, 'PATH'));
}

/** Turns a log line or an error message into a form, by replacing every word that contains a digit with `N`. */
export function maskNumbers(text: string): string {
  const words = text.replaceAll(/[\w.:+-]+/g, (word) => (/\d/.test(word) ? 'N' : word));
  return truncate(words.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim(), MAX_FORM_LENGTH);
}
