/** Interprets the operations of a `watch` history. */
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import { ValueIndex, isSameValue } from '../value-index.ts';

export type Change = readonly [revision: number, key: Value, value: Value];
export type WatchEvent = Change | readonly [progressRevision: number];

export function isChange(event: WatchEvent): event is Change {
  return event.length === 3;
}

export function isSuccessfulWatch(call: Call): boolean {
  return call.invoke.f === 'watch' && isOk(call);
}

/** Returns the events that a watch received. Its result must be well formed. */
export function eventsOf(call: Call): readonly WatchEvent[] {
  return isSuccessfulWatch(call) ? (itemsOf(call.end?.result) as readonly WatchEvent[]) : [];
}

export function isEventList(result: Value | undefined): boolean {
  return Array.isArray(result) && result.every(isEvent);
}

function isEvent(value: Value): boolean {
  return (
    Array.isArray(value) &&
    (value.length === 1 || value.length === 3) &&
    typeof value[0] === 'number'
  );
}

export function startRevision({ invoke }: Call): number {
  return typeof invoke.value === 'number' ? invoke.value : 0;
}

export function lastRevision(call: Call): number {
  return eventsOf(call).at(-1)?.[0] ?? 0;
}

export function isPut(call: Call): boolean {
  return call.invoke.f === 'put' && !isFailed(call);
}

/** Returns the keys and values that the call may have written. */
export function writesOf({ invoke: { key, value } }: Call): readonly (readonly [Value, Value])[] {
  // A list of lists is a write to several keys, so its items are taken to be `[key, value]` pairs.
  return Array.isArray(value) && value.every(Array.isArray)
    ? (value as unknown as readonly (readonly [Value, Value])[])
    : [[key ?? null, value]];
}

/** Returns the revision that a put created, if it reported one. */
export function revisionOf(put: Call): number | undefined {
  const revision = put.end?.result;
  return isOk(put) && typeof revision === 'number' ? revision : undefined;
}

/** Returns the index of the first event that a watch received out of order, or −1 if there is none. */
export function firstOutOfOrder(call: Call): number {
  const received = eventsOf(call);
  let before: WatchEvent = [startRevision(call) - 1];
  let inRevision: ValueIndex | undefined;
  for (let i = 0; i < received.length; before = received[i++] as WatchEvent) {
    const each = received[i] as WatchEvent;
    if (!follows(before, each)) return i;
    if (each[0] !== before[0]) inRevision?.clear();
    if (each[0] !== before[0] || !isChange(each)) continue;
    // Other changes of the same revision may separate a change from its duplicate.
    (inRevision ??= new ValueIndex()).add(before);
    if (inRevision.has(each)) return i;
  }
  return -1;
}

/**
 * Returns whether a watch may deliver the event `next` directly after `before`. Changes to different keys may share a
 * revision, but no change may follow the progress notification for its revision.
 */
function follows(before: WatchEvent, next: WatchEvent): boolean {
  if (next[0] !== before[0]) return next[0] > before[0];
  return !isChange(next) || (isChange(before) && !isSameValue(before[1], next[1]));
}
