/**
 * Collects in one pass the facts that decide which normalization steps apply to a history. Most steps apply to few
 * histories, and a separate pass for each would take longer than the check.
 */
import type { HistoryEvent } from './event.ts';

export interface Survey {
  /** The operation names, in order of first appearance. */
  readonly names: ReadonlySet<string>;
  /** The number of successful reads that returned nil. */
  readonly nilReads: number;
  /** Whether the value of some event is a string. */
  readonly hasStringValue: boolean;
  /** Whether some key, value or result is neither a number nor nil, and so may contain a string. */
  readonly mayContainString: boolean;
  /** Whether some event has one of the rare fields `final`, `txn` and `untimedClient`. */
  readonly hasRareField: boolean;
}

const isPlain = (value: unknown): boolean => typeof (value ?? 0) === 'number';

const surveys = new WeakMap<readonly HistoryEvent[], Survey & { readonly length: number }>();

/** Returns the survey of a list of events, which is computed again only if events have been appended. */
export function surveyEvents(events: readonly HistoryEvent[]): Survey {
  const known = surveys.get(events);
  if (known?.length === events.length) return known;
  const survey = {
    length: events.length,
    names: new Set<string>(),
    nilReads: 0,
    hasStringValue: false,
    mayContainString: false,
    hasRareField: false,
  };
  let lastName: string | null = null;
  let nameBefore: string | null = null;
  for (let i = 0; i < events.length; i++) {
    const event = events[i] as HistoryEvent & { readonly txn?: unknown };
    const { type, f, key, value, result, observed } = event;
    // Most events have one of the last two names, and comparing is much faster than hashing.
    if (f !== lastName && f !== nameBefore) {
      survey.names.add(f);
      nameBefore = lastName;
      lastName = f;
    }
    if (value === null && type === 'ok' && f === 'read') survey.nilReads++;
    survey.hasStringValue ||= typeof value === 'string';
    survey.mayContainString ||= !(
      isPlain(value) &&
      isPlain(key) &&
      isPlain(result) &&
      isPlain(observed)
    );
    survey.hasRareField ||= (event.final ?? event.txn ?? event.untimedClient) !== undefined;
  }
  surveys.set(events, survey);
  return survey;
}
