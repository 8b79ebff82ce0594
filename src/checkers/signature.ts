/** Names an anomaly so that the runs of one bug get the same name, whatever their keys, nodes and times. */
import { truncate } from '../base/truncate.ts';
import type { Anomaly } from './verdict.ts';

const MAX_FORM_LENGTH = 120;

/** Returns one line, such as `lost-event: during a watch`. */
export function getSignature({ type, form }: Pick<Anomaly, 'type' | 'form'>): string {
  return form === undefined || form === '' ? type : `${type}: ${form}`;
}

/** Returns whether a stored or `--known` signature covers another one. `nonlinearizable` covers all of its forms. */
export function matchesSignature(known: string, signature: string): boolean {
  return known === signature || (known === 'nonlinearizable' && signature.startsWith(`${known}: `));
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

/** Turns a log line or an error message into a form, by replacing every word that contains a digit with `N`. */
export function maskNumbers(text: string): string {
  const words = text.replaceAll(/[\w.:+-]+/g, (word) => (/\d/.test(word) ? 'N' : word));
  return truncate(words.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim(), MAX_FORM_LENGTH);
}
