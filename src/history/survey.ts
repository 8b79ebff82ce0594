/**
 * Collects in one pass the facts that decide which normalization steps apply to a history. Most steps apply to few
 * histories, and a separate pass for each would take longer than the check.
 */
import type { Value } from '../base/operation.ts';
import type { HistoryEvent } from './event.ts';
import { NameSet } from './name-set.ts';

const surveys = new WeakMap<readonly HistoryEvent[], Survey>();

export class Survey {
  /** The number of events that have been added. */
  length = 0;
  /** The operation names, in order of first appearance. */
  readonly names: Set<string> = new NameSet();
  /** The names of the micro-operations in `txn` events. */
  readonly microNames: Set<string> = new NameSet();
  /** The number of `ok` events. */
  successes = 0;
  /** The number of successful reads that returned nil. */
  nilReads = 0;
  /** Whether the value of some event is a string. */
  hasStringValue = false;
  /** Whether the value of some event is neither a string nor nil. */
  hasOtherValue = false;
  /** Whether the value of some event is a list whose first element is a list, as in a map. */
  hasNestedValue = false;
  /** Whether some micro-operation has more than a name, a key and a value. */
  hasLongMicro = false;
  /** False only if no event satisfies `hasAmbiguousString`. */
  mayBeAmbiguous = false;
  /** Whether some event has one of the rare fields `final`, `txn` and `untimedClient`. */
  hasRareField = false;
  /** Whether some event has a `tiedClient`. */
  hasTies = false;
  /** Whether some event has a `result` or further `fields`. */
  hasDetails = false;

  /** Creates the survey that `surveyEvents` returns for the list, once all of its events have been added. */
  constructor(events: readonly HistoryEvent[]) {
    surveys.set(events, this);
  }

  add(event: HistoryEvent & { readonly txn?: unknown }, mayBeAmbiguous: boolean): void {
    const { type, f, value } = event;
    this.length++;
    this.names.add(f);
    if (type === 'ok') {
      this.successes++;
      if (value === null && f === 'read') this.nilReads++;
    }
    if (Array.isArray(value)) this.#addList(f, value);
    if (typeof value === 'string') this.hasStringValue = true;
    else if (value !== null) this.hasOtherValue = true;
    this.mayBeAmbiguous ||= mayBeAmbiguous;
    this.hasDetails ||= isPresent(event.result) || event.fields !== undefined;
    this.hasTies ||= event.tiedClient !== undefined;
    this.hasRareField ||=
      isPresent(event.final) || isPresent(event.txn) || event.untimedClient !== undefined;
  }

  /** Whether every operation has completed successfully. */
  get hasOnlySuccesses(): boolean {
    return 2 * this.successes === this.length;
  }

  #addList(f: string, list: readonly Value[]): void {
    this.hasNestedValue ||= Array.isArray(list[0]);
    if (f !== 'txn') return;
    for (let i = 0; i < list.length; i++) {
      const micro = list[i];
      if (!Array.isArray(micro)) continue;
      this.microNames.add(typeof micro[0] === 'string' ? micro[0] : '');
      if (micro.length > 3) this.hasLongMicro = true;
    }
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
  const last = text.charCodeAt(text.length - 1);
  if (last >= 0x30 && last <= 0x39 && /^-?\d[\d.e+-]*$/.test(text)) return true;
  if (text.length > SHORT_TEXT_MAX) return /[\x80-\uffff]/.test(text);
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return true;
  return false;
}

/** Up to this many characters, a loop is faster than a regular expression. */
const SHORT_TEXT_MAX = 16;

/** Other tools write null for a field that does not apply to an event. */
function isPresent(field: unknown): boolean {
  return field !== undefined && field !== null;
}
