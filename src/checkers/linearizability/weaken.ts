/**
 * Weakens histories by steps that preserve linearizability. If the weakened history is still not linearizable, the
 * remaining operations prove a real violation.
 *
 * - A read, or a failure that reports the value it observed, is dropped.
 * - A writer is made optional, meaning that it stays open forever and may not have taken effect.
 * - An optional replacement becomes a blind write of its new value.
 * - An optional writer is dropped, but *only* if no remaining operation observes its value. Dropping an observed
 *   writer would remove possible orders and prove nothing.
 */
import type { Value } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import { type Call, asUnknown, isCertain, isUnknown } from '../calls.ts';

/** Stands for several possible values, or an unknown one. */
const ANY = Symbol('any');

export type Level = 'strong' | 'optional' | 'blind' | 'out';

/** The calls of a weakened history and their rows in the original. */
export interface Weakened {
  readonly calls: readonly Call[];
  readonly rows: readonly number[];
}

/** Translates the rows of a weakened history to those of an enclosing history. `rows` is the mapping. */
export function inRowsOf<T extends Weakened>(rows: readonly number[], small: T): T {
  return { ...small, rows: small.rows.map((i) => rows[i] as number) };
}

/** The rules for weakening the operations of an object. */
export interface Weakening {
  /** Returns the weakest level that is allowed for an operation in isolation. */
  weakest(call: Call): Level;
  /** Drops the operations that cannot affect the verdict. */
  prune(calls: readonly Call[], levels: Level[]): void;
}

export const REGISTER_WEAKENING: Weakening = { weakest, prune: dropUnseen };

/** Reads and failures may be dropped, and writers may be made optional. */
export function weakest({ invoke: { f }, end }: Call): Level {
  return f === 'read' || f === 'not' || end?.type === 'fail' ? 'out' : 'optional';
}

/** Builds the history in which each operation is weakened to its level. */
export function weakened(calls: readonly Call[], levels: readonly Level[]): Weakened {
  const kept: Call[] = [];
  const rows: number[] = [];
  for (let row = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    const level = levels[row];
    if (level === 'out') continue;
    rows.push(row);
    kept.push(level === 'strong' ? call : level === 'blind' ? blind(call) : optionalOf(call));
  }
  return { calls: kept, rows };
}

/** Returns the operation as an indeterminate one. A replacement keeps its old and new values if they are known. */
export function optionalOf(call: Call): Call {
  const { invoke, end } = call;
  const known = replaced(call);
  if (known === undefined || end?.type !== 'ok') return asUnknown(call);
  return asUnknown({ ...call, invoke: { ...invoke, f: 'cas', value: known } });
}

/** Returns the operation as an indeterminate one, turning a replacement into an unconditional write. */
export function blind(call: Call): Call {
  const to = replaced(call)?.[1];
  return asUnknown(
    to === undefined ? call : { ...call, invoke: { ...call.invoke, f: 'write', value: to } },
  );
}

/** Returns the old and new values of an operation that is known to have replaced one with the other. */
export function replaced({ invoke, end }: Call): readonly [Value, Value] | undefined {
  const result = end?.type === 'ok' ? end.result : undefined;
  if (invoke.f === 'cas') return invoke.value as unknown as readonly [Value, Value];
  if (invoke.f === 'getset' && result !== undefined) return [result, invoke.value];
  if (invoke.f === 'add' && typeof result === 'number')
    return [result - (invoke.value as number), result];
  return undefined;
}

/** Repeatedly drops optional writers whose values no remaining operation observes. Runs in linear time. */
function dropUnseen(calls: readonly Call[], levels: Level[]): void {
  const lookers = new Map<string, number>();
  const makers = new Map<string, number[]>();
  for (let row = 0; row < calls.length; row++) {
    const level = levels[row] as Level;
    if (level === 'out') continue;
    const call = calls[row] as Call;
    const looked = lookedAt(call, level);
    if (looked === ANY) return;
    if (looked !== undefined) lookers.set(text(looked), (lookers.get(text(looked)) ?? 0) + 1);
    const made = level === 'strong' ? ANY : makes(call);
    if (made === ANY) continue;
    within(makers, text(made), () => []).push(row);
  }
  const unseen = [...makers.keys()].filter((value) => !lookers.has(value));
  for (let value = unseen.pop(); value !== undefined; value = unseen.pop())
    for (const row of makers.get(value) ?? []) {
      const looked = lookedAt(calls[row] as Call, levels[row] as Level);
      levels[row] = 'out';
      if (looked === undefined || looked === ANY) continue;
      const left = (lookers.get(text(looked)) ?? 0) - 1;
      lookers.set(text(looked), left);
      if (left === 0) unseen.push(text(looked));
    }
}

/** Returns the value that the operation requires, or `ANY` if several values or an unknown one would do. */
function lookedAt(call: Call, level: Level): Value | typeof ANY | undefined {
  if (level === 'out') return undefined;
  if (level === 'blind' && replaced(call) !== undefined) return undefined;
  const { invoke, end } = call;
  if (invoke.f === 'not') return ANY;
  if (end?.type === 'fail') return isCertain(call) ? (end.observed as Value) : undefined;
  if (invoke.f === 'read') return isUnknown(call) ? undefined : (end?.value as Value);
  const from = replaced(call)?.[0];
  if (from !== undefined) return from;
  const removed = invoke.f === 'delete' && end?.type === 'ok' ? end.result : undefined;
  if (removed === 0) return null;
  return removed === 1 || invoke.f === 'add' ? ANY : undefined;
}

function makes(call: Call): Value | typeof ANY {
  const to = replaced(call)?.[1];
  if (to !== undefined) return to;
  if (call.invoke.f === 'delete') return null;
  return call.invoke.f === 'add' ? ANY : call.invoke.value;
}

/** Returns a canonical string for a value. Absent and 0 are treated as equal, as on keys with `add`. */
function text(value: Value): string {
  return value === null ? '0' : JSON.stringify(value);
}
