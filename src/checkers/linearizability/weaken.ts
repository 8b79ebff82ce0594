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
import { minusOnes } from '../../base/int-list.ts';
import { type Call, asIndeterminate, isDefinite, isIndeterminate, valueId } from '../calls.ts';
import { isExactSum } from '../columns.ts';
import { ValueIndex } from '../value-index.ts';

/** A marker for an operation that requires or writes one of several values, or an unknown value. */
export const ANY_VALUE = Symbol('any');

export type WeakeningLevel = 'strong' | 'optional' | 'blind' | 'out';

/** The operations of a weakened history and their indices in the original history. */
export interface Weakened {
  readonly calls: readonly Call[];
  readonly rows: readonly number[];
}

/** Translates the operation indices of a weakened history to those of an enclosing history. `rows` is the mapping. */
export function translateRows<T extends Weakened>(rows: readonly number[], weakened: T): T {
  return { ...weakened, rows: weakened.rows.map((i) => rows[i] as number) };
}

/** The rules for weakening the operations of an object. */
export interface Weakening {
  /** Returns how far an operation may be weakened, regardless of the other operations. */
  weakest(call: Call): WeakeningLevel;
  /** Drops the operations that cannot affect the verdict. */
  prune(calls: readonly Call[], levels: WeakeningLevel[]): void;
}

export const REGISTER_WEAKENING: Weakening = {
  // As an optional writer, an update that changed nothing would appear to produce the value that it only found.
  weakest: (call) => (changesNothing(call) ? 'out' : weakest(call)),
  prune: dropUnobserved,
};

/** Returns whether an update stores the value that it finds, as `cas 1 → 1` does, which makes it a read. */
export function changesNothing(call: Call): boolean {
  if (call.invoke.f === 'delete') return call.end?.type === 'ok' && call.end.result === 0;
  const values = replacedValues(call);
  return values !== undefined && valueId(values[0]) === valueId(values[1]);
}

/**
 * Returns how far a register operation may be weakened: reads and failures may be dropped, and writers may be made
 * optional.
 */
export function weakest({ invoke: { f }, end }: Call): WeakeningLevel {
  return f === 'read' || f === 'not' || end?.type === 'fail' ? 'out' : 'optional';
}

/**
 * Builds the history in which each operation is kept, made optional, made a blind write or dropped, as `levels` says.
 */
export function applyLevels(calls: readonly Call[], levels: readonly WeakeningLevel[]): Weakened {
  const keptCalls: Call[] = [];
  const rows: number[] = [];
  for (let row = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    const level = levels[row];
    if (level === 'out') continue;
    rows.push(row);
    keptCalls.push(
      level === 'strong' ? call : level === 'blind' ? makeBlind(call) : makeOptional(call),
    );
  }
  return { calls: keptCalls, rows };
}

/**
 * Returns the operation as an indeterminate one. A read-modify-write keeps its old and new values if they are known.
 */
export function makeOptional(call: Call): Call {
  const { invoke, end } = call;
  const oldAndNew = replacedValues(call);
  if (oldAndNew === undefined || end?.type !== 'ok') return asIndeterminate(call);
  return asIndeterminate({ ...call, invoke: { ...invoke, f: 'cas', value: oldAndNew } });
}

/** Returns the operation as an indeterminate one, turning a read-modify-write into an unconditional write. */
export function makeBlind(call: Call): Call {
  const newValue = replacedValues(call)?.[1];
  return asIndeterminate(
    newValue === undefined
      ? call
      : { ...call, invoke: { ...call.invoke, f: 'write', value: newValue } },
  );
}

/** Returns the old and new values of an operation that is known to have replaced one with the other. */
export function replacedValues({ invoke, end }: Call): readonly [Value, Value] | undefined {
  const result = end?.type === 'ok' ? end.result : undefined;
  if (invoke.f === 'cas') return invoke.value as unknown as readonly [Value, Value];
  if (invoke.f === 'getset' && result !== undefined) return [result, invoke.value];
  if (
    invoke.f === 'add' &&
    typeof result === 'number' &&
    isExactSum(invoke.value as number, result)
  )
    return [result - (invoke.value as number), result];
  return undefined;
}

/** Repeatedly drops optional writers whose values no remaining operation observes. Runs in linear time. */
function dropUnobserved(calls: readonly Call[], levels: WeakeningLevel[]): void {
  // Only values that some operation requires get an ID. Absent and 0 are treated as equal, as on keys with `add`.
  const ids = new ValueIndex();
  const observers: number[] = [];
  const requiredId = minusOnes(calls.length);
  for (let row = 0; row < calls.length; row++) {
    const required = requiredValue(calls[row] as Call, levels[row] as WeakeningLevel);
    if (required === ANY_VALUE) return;
    if (required === undefined) continue;
    const id = (requiredId[row] = ids.add(required ?? 0));
    observers[id] = (observers[id] ?? 0) + 1;
  }
  const writers = new Map<number, number[]>();
  const unobserved: number[] = [];
  for (let row = 0; row < calls.length; row++) {
    if (levels[row] === 'out' || levels[row] === 'strong') continue;
    const written = writtenValue(calls[row] as Call);
    if (written === ANY_VALUE) continue;
    const id = ids.find(written ?? 0);
    (id === -1 ? unobserved : writers.getOrInsertComputed(id, () => [])).push(row);
  }
  for (let row = unobserved.pop(); row !== undefined; row = unobserved.pop()) {
    levels[row] = 'out';
    const id = requiredId[row] as number;
    if (id !== -1 && --(observers[id] as number) === 0)
      for (const writer of writers.get(id) ?? []) unobserved.push(writer);
  }
}

/** Returns the value that the operation requires, or `ANY_VALUE` if several values or an unknown one would do. */
export function requiredValue(
  call: Call,
  level: WeakeningLevel,
): Value | typeof ANY_VALUE | undefined {
  if (level === 'out') return undefined;
  if (level === 'blind' && replacedValues(call) !== undefined) return undefined;
  const { invoke, end } = call;
  if (invoke.f === 'not') return ANY_VALUE;
  if (end?.type === 'fail') return isDefinite(call) ? (end.observed as Value) : undefined;
  if (invoke.f === 'read') return isIndeterminate(call) ? undefined : (end?.value as Value);
  const oldValue = replacedValues(call)?.[0];
  if (oldValue !== undefined) return oldValue;
  const deletedCount = invoke.f === 'delete' && end?.type === 'ok' ? end.result : undefined;
  if (deletedCount === 0) return null;
  return deletedCount === 1 || invoke.f === 'add' ? ANY_VALUE : undefined;
}

export function writtenValue(call: Call): Value | typeof ANY_VALUE {
  const newValue = replacedValues(call)?.[1];
  if (newValue !== undefined) return newValue;
  if (call.invoke.f === 'delete') return null;
  return call.invoke.f === 'add' ? ANY_VALUE : call.invoke.value;
}
