/**
 * Recognizes reads that report a missing value with a placeholder string, such as redis-cli's `(nil)`, `:not-found` or
 * `undefined`.
 */
import { plural } from '../../../base/format.ts';
import type { Value } from '../../../base/operation.ts';
import type { History, HistoryEvent } from '../../../history/event.ts';
import { canonicalName } from '../../../history/conventions/vocabulary.ts';
import { surveyEvents } from '../../../history/survey.ts';
import type { Step } from './recorded-operations.ts';

const NIL_PLACEHOLDER =
  /^[(<#]?(?:nil|null|none|undefined|absent|miss(?:ing)?|empty|n\/a|-|(?:err|key)?[ _-]?not[ _-]?found|(?:err)?no[ _-]?(?:such[ _-]?)?(?:key|value))[)>]?$/i;

/**
 * Returns whether the value is a string such as `(nil)` or `not-found`, which denotes an absent key unless a client
 * wrote that string.
 */
function isNilPlaceholder(value: Value): value is string {
  return typeof value === 'string' && value.length < 20 && NIL_PLACEHOLDER.test(value);
}

/**
 * Replaces read results such as `(nil)` with nil, unless a client wrote that string or it occurs in `initial`, the text
 * of the initial values. The result's `nilMeansAbsent` field is true if no read returned a real nil, so that every nil
 * now denotes an absent key. Returns `undefined` if there is nothing to replace.
 */
export function withoutNilPlaceholders(
  history: History,
  initial = '',
): (Step & { readonly nilMeansAbsent: boolean }) | undefined {
  if (!surveyEvents(history.events).hasStringValue) return undefined;
  const candidates = history.events.filter(
    ({ type, value }) => type === 'ok' && isNilPlaceholder(value) && !initial.includes(value),
  );
  const placeholders = new Set(candidates.filter(isReadResponse).map(({ value }) => value));
  if (placeholders.size === 0) return undefined;
  for (const { type, f, value } of history.events)
    if (type === 'invoke' && !isReadLike(f))
      for (const argument of Array.isArray(value) ? (value as readonly Value[]) : [value])
        placeholders.delete(argument);
  const absentReads = new Set(
    candidates.filter((event) => isReadResponse(event) && placeholders.has(event.value)),
  );
  if (absentReads.size === 0) return undefined;
  const events = history.events.map((e) => (absentReads.has(e) ? { ...e, value: null } : e));
  const placeholderList = [...placeholders].map((word) => JSON.stringify(word)).join(', ');
  return {
    history: { ...history, events },
    note: `${placeholderList} in ${plural(absentReads.size, 'response')} is treated as nil, because it was never written`,
    nilMeansAbsent: !history.events.some((event) => event.value === null && isReadResponse(event)),
  };
}

function isReadResponse({ type, f }: HistoryEvent): boolean {
  return type === 'ok' && isReadLike(f);
}

function isReadLike(f: string): boolean {
  return ['read', 'dequeue', 'pop'].includes(canonicalName(f));
}
