/**
 * Collects in one pass the facts that decide which normalization steps apply to a history. Most steps apply to few
 * histories, and a separate pass for each would take longer than the check.
 */
import type { Value } from '../base/operation.ts';
import type { HistoryEvent } from './event.ts';

const surveys = new WeakMap<readonly HistoryEvent[], Survey>();

export class Survey {
  /** The number of events that have been added. */
  length = 0;
  /** The operation names, in order of first appearance. */
  readonly names = new Set<string>();
  /** The number of successful reads that returned nil. */
  nilReads = 0;
  /** Whether the value of some event is a string. */
  hasStringValue = false;
  /** False only if no event satisfies `hasAmbiguousString`. */
  mayBeAmbiguous = false;
  /** Whether some event has one of the rare fields `final`, `txn` and `untimedClient`. */
  hasRareField = false;
  /** The last two names. Most events have one of them, and comparing is much faster than hashing. */
  #lastName: string | null = null;
  #nameBefore: string | null = null;

  /** Creates the survey that `surveyEvents` returns for the list, once all of its events have been added. */
  constructor(events: readonly HistoryEvent[]) {
    surveys.set(events, this);
  }

  add(event: HistoryEvent & { readonly txn?: unknown }, mayBeAmbiguous: boolean): void {
    const { type, f, value } = event;
    this.length++;
    if (f !== this.#lastName && f !== this.#nameBefore) {
      this.names.add(f);
      this.#nameBefore = this.#lastName;
      this.#lastName = f;
    }
    if (value === null && type === 'ok' && f === 'read') this.nilReads++;
    this.hasStringValue ||= typeof value === 'string';
    this.mayBeAmbiguous ||= mayBeAmbiguous;
    this.hasRareField ||= (event.final ?? event.txn ?? event.untimedClient) !== undefined;
  }
}

/** Returns the survey of a list of events, which is computed again only if events have been appended. */
export function surveyEvents(events: readonly HistoryEvent[]): Readonly<Survey> {
  const known = surveys.get(events);
  if (known?.length === events.length) return known;
  const survey = new Survey(events);
  for (let i = 0; i < events.length; i++) survey.add(events[i] as HistoryEvent, true);
  return survey;
}

export function hasAmbiguousString({ key, value, result, observed }: HistoryEvent): boolean {
  return isAmbiguous(value) || isAmbiguous(key) || isAmbiguous(result) || isAmbiguous(observed);
}

function isAmbiguous(value: Value | undefined): boolean {
  if (typeof value === 'string') return isAmbiguousText(value);
  // Base64 bytes become a string if they are used as a key.
  if (!Array.isArray(value))
    return typeof (value ?? 0) === 'object' && isAmbiguousText(JSON.stringify(value));
  for (let i = 0; i < value.length; i++)
    if (typeof value[i] !== 'number' && isAmbiguous(value[i] as Value)) return true;
  return false;
}

/** Returns whether a string may spell a number or has characters outside ASCII. */
export function isAmbiguousText(text: string): boolean {
  if (text.charCodeAt(0) <= 0x39 && /^-?\d[\d.e+-]*$/.test(text)) return true;
  if (text.length > SHORT_TEXT_MAX) return /[\x80-\uffff]/.test(text);
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return true;
  return false;
}

/** Up to this many characters, a loop is faster than a regular expression. */
const SHORT_TEXT_MAX = 16;
