/**
 * A history as operations: each invocation with its completion, split by key.
 *
 * Linearizability is local (Herlihy and Wing 1990): a history is linearizable if and only if the history of each key
 * is. Ranks number the events of one key; they replace times, so that no two events tie.
 */
import type { Op, Outcome, Value } from '../base/operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import { contradicts } from '../history/written.ts';

/** Rank of the return of an operation that never returned: it may take effect at any later time, or never. */
export const NEVER = 0x7fff_ffff;

/** One operation. `call` and `ret` are ranks among the events of its key, from 0. */
export interface Call {
  readonly invoke: HistoryEvent;
  /** The `ok`, `fail` or `info` event; undefined: the operation is still open when the history ends. */
  readonly end: HistoryEvent | undefined;
  readonly call: number;
  /** `NEVER` unless the end is `ok` or `fail`. */
  readonly ret: number;
}

/** Undefined for histories without keys. */
export type KeyName = number | string | undefined;

/** The operations of one key, in the order of their invocations. */
export interface KeyCalls {
  readonly key: KeyName;
  readonly calls: readonly Call[];
}

/** The events do not form a history. The reader refuses such files; a history made by hand may still be one. */
export class MalformedHistory extends Error {
  override name = 'MalformedHistory';
}

/** Pairs invocations with completions. Throws `MalformedHistory`. */
export function callsByKey(events: readonly HistoryEvent[]): KeyCalls[] {
  return pairCalls(events, (event) => event.key);
}

/** As `callsByKey`, for any split of the history into independent parts. */
export function pairCalls(
  events: readonly HistoryEvent[],
  part: (invoke: HistoryEvent) => KeyName,
): KeyCalls[] {
  const keys = new Map<KeyName, { calls: RecordedCall[]; events: number }>();
  const open = new Map<number | string, { of: { events: number }; call: RecordedCall }>();
  for (const event of events) {
    if (event.type === 'invoke') {
      if (open.has(event.process)) throw malformed(event, 'has an operation open already');
      const key = part(event);
      let of = keys.get(key);
      if (of === undefined) keys.set(key, (of = { calls: [], events: 0 }));
      const call: RecordedCall = { invoke: event, end: undefined, call: of.events++, ret: NEVER };
      of.calls.push(call);
      open.set(event.process, { of, call });
    } else {
      const found = open.get(event.process);
      if (found === undefined) throw malformed(event, 'has no operation open');
      open.delete(event.process);
      const { f, value } = found.call.invoke;
      if (event.type === 'ok' && contradicts(f, value, event.value))
        throw malformed(event, `asked for ${JSON.stringify(value)} and is told of another value`);
      found.call.end = event;
      if (event.type !== 'info') found.call.ret = found.of.events++;
    }
  }
  return [...keys].map(([key, { calls }]) => ({ key, calls }));
}

/** A call that is being recorded. */
export type RecordedCall = { -readonly [K in keyof Call]: Call[K] };

export function malformed(event: HistoryEvent, why: string): MalformedHistory {
  return new MalformedHistory(
    `event ${event.index}: an "${event.type}" for process ${event.process}, which ${why}.`,
  );
}

/** Calls by key, in the order in which keys are first met. A history without keys counts as one key. */
export function byKey(calls: readonly Call[]): Map<KeyName, Call[]> {
  return Map.groupBy(calls, ({ invoke }) => invoke.key);
}

export function isOk({ end }: Call): boolean {
  return end?.type === 'ok';
}

/** Did the call surely not happen? */
export function isFailed({ end }: Call): boolean {
  return end?.type === 'fail';
}

/** What stands for a value in maps and sets. */
export type Id = number | string;

/** Equal for equal values. Numbers stay numbers, which is fast. */
export function idOf(value: Value | undefined): Id {
  return Number.isFinite(value) ? (value as number) : `${JSON.stringify(value)}`;
}

/** An operation for use in a sentence, such as `append 4 (event 12)`. */
export function said({ invoke }: Call): string {
  const value = invoke.value === null ? '' : ` ${JSON.stringify(invoke.value)}`;
  return `${invoke.f}${value} (event ${invoke.index})`;
}

/** Does the operation put an element into a queue or a stack? */
export function isPut({ invoke: { f } }: Call): boolean {
  return f === 'enqueue' || f === 'push';
}

/** Does the operation take an element out of a queue or a stack? */
export function isTake({ invoke: { f } }: Call): boolean {
  return f === 'dequeue' || f === 'pop';
}

/** The operation as it was invoked. */
export function opOf(call: Call): Op {
  const { f, key, value } = call.invoke;
  return { f, key: key as number, value };
}

/** The outcome of an operation; that of an operation still open is unknown. */
export function outcomeOf(call: Call): Outcome {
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

/** Did it surely take effect or see something? True for `ok`, and for a failure that tells which value it found. */
export function isCertain(call: Call): boolean {
  return call.end?.type === 'ok' || (call.end?.type === 'fail' && call.end.observed !== undefined);
}

/** May the operation have taken effect although its outcome is unknown? */
export function isUnknown(call: Call): boolean {
  return call.end === undefined || call.end.type === 'info';
}

/** The same operation with unknown outcome: this makes the history weaker. */
export function asUnknown(call: Call): Call {
  return { ...call, end: undefined, ret: NEVER };
}
