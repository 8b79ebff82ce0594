/**
 * Represents a history as operations, each an invocation with its completion (`pair-calls.ts`). The events of a key are
 * numbered by rank, which replaces time and rules out ties.
 */
import type { Op, Outcome, Value } from '../base/operation.ts';
import type { HistoryEvent } from '../history/event.ts';

/** The return rank of an operation that never returned. It may take effect at any later time, or never. */
export const NEVER = 0x7fff_ffff;

/** One operation. `call` and `ret` are zero-based ranks among the events of its key. */
export interface Call {
  readonly invoke: HistoryEvent;
  /** The `ok`, `fail` or `info` event, or undefined if the operation is still open at the end of the history. */
  readonly end: HistoryEvent | undefined;
  readonly call: number;
  /**
   * The position of the operation's completion among the events of its key. It is `NEVER` unless the completion is `ok`
   * or `fail`.
   */
  readonly ret: number;
}

/** A key, or undefined in a history without keys. */
export type KeyName = number | string | undefined;

/** A mutable `Call`, used while invocations are being paired with their completions. */
export type RecordedCall = { -readonly [K in keyof Call]: Call[K] };

/**
 * Thrown if the events do not form a valid history. The reader rejects such files, but a history built in code may
 * still be malformed.
 */
export class MalformedHistory extends Error {
  override name = 'MalformedHistory';
}

export function malformed(event: HistoryEvent, why: string): MalformedHistory {
  return new MalformedHistory(
    `event ${event.index}: an "${event.type}" for process ${event.process}, which ${why}.`,
  );
}

/** Groups calls by key, in order of first appearance. A history without keys counts as one key. */
export function groupByKey(calls: readonly Call[]): Map<KeyName, readonly Call[]> {
  const firstKey = calls[0]?.invoke.key;
  if (calls.length > 0 && calls.every(({ invoke }) => invoke.key === firstKey))
    return new Map([[firstKey, calls]]);
  // `Map.groupBy` takes several times as long.
  const groups = new Map<KeyName, Call[]>();
  let group: Call[] | undefined;
  let lastKey: KeyName;
  calls.forEach((call) => {
    const { key } = call.invoke;
    if (group === undefined || key !== lastKey) group = groups.getOrInsertComputed(key, () => []);
    lastKey = key;
    group.push(call);
  });
  return groups;
}

export function isOk({ end }: Call): boolean {
  return end?.type === 'ok';
}

/** Returns whether the operation definitely did not take effect. */
export function isFailed({ end }: Call): boolean {
  return end?.type === 'fail';
}

/** A representation of a value that can be used in maps and sets. */
export type Id = number | string;

/** Returns an ID that is equal for equal values. Numbers represent themselves, for speed. */
export function valueId(value: Value | undefined): Id {
  return Number.isFinite(value) ? (value as number) : `${JSON.stringify(value)}`;
}

/** Describes an operation for use in a sentence, such as `append 4 (event 12)`. */
export function describeInvocation({ invoke }: Call): string {
  const value = invoke.value === null ? '' : ` ${JSON.stringify(invoke.value)}`;
  return `${invoke.f}${value} (event ${invoke.index})`;
}

/** Returns whether the operation inserts an element into a queue or stack. */
export function isPut({ invoke: { f } }: Call): boolean {
  return f === 'enqueue' || f === 'push';
}

/** Returns whether the operation removes an element from a queue or stack. */
export function isTake({ invoke: { f } }: Call): boolean {
  return f === 'dequeue' || f === 'pop';
}

/** Returns the operation as it was invoked. */
export function toOp(call: Call): Op {
  const { f, key, value } = call.invoke;
  const op = { f, key: key as number, value };
  if (call.invoke.fields === undefined && call.end?.fields === undefined) return op;
  return { ...op, fields: { ...call.invoke.fields, ...(isOk(call) && call.end?.fields) } };
}

/** Returns the outcome of an operation, which is indeterminate if it is still open. */
export function toOutcome(call: Call): Outcome {
  const { end } = call;
  switch (end?.type) {
    case 'ok':
      return end.result === undefined
        ? { type: 'ok', value: end.value }
        : { type: 'ok', value: end.value, result: end.result };
    case 'fail':
      return end.observed === undefined
        ? { type: 'fail', error: end.error ?? '' }
        : { type: 'fail', error: end.error ?? '', observed: end.observed };
    default:
      return { type: 'info', error: end?.error ?? 'still open' };
  }
}

/**
 * Returns whether the operation definitely took effect or observed a value. This holds for `ok` and for a failure that
 * reports the value it found.
 */
export function isDefinite(call: Call): boolean {
  return call.end?.type === 'ok' || (call.end?.type === 'fail' && call.end.observed !== undefined);
}

/** Returns whether the operation is indeterminate, meaning that it may or may not have taken effect. */
export function isIndeterminate(call: Call): boolean {
  return call.end === undefined || call.end.type === 'info';
}

/**
 * Returns a copy of the operation with an indeterminate outcome. Substituting it for the original can only make a
 * history easier to linearize.
 */
export function asIndeterminate(call: Call): Call {
  return { ...call, end: undefined, ret: NEVER };
}
