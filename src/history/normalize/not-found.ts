/**
 * Recognizes reads that report a missing value with a placeholder string, such as redis-cli's `(nil)`, `:not-found` or
 * `undefined`.
 */
import { plural } from '../../base/format.ts';
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../event.ts';
import { canonicalName } from './known-names.ts';

const PLACEHOLDERS =
  /^[(<#]?(?:nil|null|none|undefined|absent|missing|empty|n\/a|-|(?:err|key)?[ _-]?not[ _-]?found|(?:err)?no[ _-]?(?:such[ _-]?)?(?:key|value))[)>]?$/i;

/** Returns whether the value denotes absence, provided that it was never written. */
function isNilPlaceholder(value: Value): value is string {
  return typeof value === 'string' && value.length < 20 && PLACEHOLDERS.test(value);
}

/**
 * Replaces placeholders with nil, unless they were written or occur in `initial`, the initial values as text.
 * `isOnlyWay` is true if no read returned nil before, in which case every nil denotes absence. Returns `undefined` if
 * there are no placeholders.
 */
export function withoutNilPlaceholders(
  history: History,
  initial = '',
): { readonly history: History; readonly note: string; readonly isOnlyWay: boolean } | undefined {
  const candidates = history.events.filter(
    ({ value }) => isNilPlaceholder(value) && !initial.includes(value),
  );
  const placeholders = new Set(candidates.filter(isReadResponse).map(({ value }) => value));
  if (placeholders.size === 0) return undefined;
  for (const { type, f, value } of history.events)
    if (type === 'invoke' && !isReadLike(f))
      for (const given of Array.isArray(value) ? (value as readonly Value[]) : [value])
        placeholders.delete(given);
  const absent = new Set(
    candidates.filter((event) => isReadResponse(event) && placeholders.has(event.value)),
  );
  if (absent.size === 0) return undefined;
  const events = history.events.map((e) => (absent.has(e) ? { ...e, value: null } : e));
  const shown = [...placeholders].map((word) => JSON.stringify(word)).join(', ');
  return {
    history: { ...history, events },
    note: `${shown} in ${plural(absent.size, 'response')} is treated as nil, because it was never written`,
    isOnlyWay: !history.events.some((event) => event.value === null && isReadResponse(event)),
  };
}

function isReadResponse({ type, f }: HistoryEvent): boolean {
  return type === 'ok' && isReadLike(f);
}

function isReadLike(f: string): boolean {
  return ['read', 'dequeue', 'pop'].includes(canonicalName(f));
}
