/**
 * A set of registers with atomic multi-key operations. A `txn` with `[["r", key, value], ["w", key, value], …]` applies
 * its micro-operations in order as one step.
 */
import type { Op, Outcome, Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import type { Model } from '../checker.ts';

export type Micro = readonly [string, Value, Value];

/**
 * The state is the value of each key. A read of nil matches any value, not just an unwritten register. `initial` is
 * either the value of every key or a list of key-value pairs.
 */
export function multiRegisterModel(initial: Value): Model<ReadonlyMap<string, Value>> {
  const start = new Map<string, Value>();
  const others = Array.isArray(initial) ? null : initial;
  if (Array.isArray(initial))
    for (const pair of initial as readonly (readonly [Value, Value])[])
      if (Array.isArray(pair)) start.set(JSON.stringify(pair[0]), pair[1]);
  return {
    name: 'multi-register',
    init: start,
    key: (s) => JSON.stringify([...s].toSorted(([a], [b]) => (a < b ? -1 : 1))),
    traits(op) {
      const micros = microOps(op.value);
      if (micros.every(([f]) => isRead(f))) return { pure: true };
      return micros.every(([f]) => !isRead(f)) ? { total: true } : {};
    },
    step(s, op, result) {
      if (op.f !== 'txn')
        throw new TypeError(`the multi-register model does not support the operation "${op.f}"`);
      return applyTxn(new Map(s), op, result, others);
    },
  };
}

/**
 * Applies a transaction to `registers` in place and returns them, or undefined if a read returned a different value.
 * `unwritten` is the value of the registers that have no entry.
 */
export function applyTxn(
  registers: Map<string, Value>,
  op: Op,
  result: Outcome,
  unwritten: Value,
): Map<string, Value> | undefined {
  const saw = result.type === 'ok';
  for (const micro of microOps(saw ? result.value : op.value)) {
    const name = registerName(micro[1]);
    const value = micro[2];
    if (!isRead(micro[0])) registers.set(name, value);
    else if (saw && value !== null && !same(registers.get(name) ?? unwritten, value))
      return undefined;
  }
  return registers;
}

/** The serialized form of recently used keys. Serializing a key costs more than the rest of a micro-operation. */
const NAMES = new Map<Value, string>();
const MAX_CACHED_NAMES = 1024;

function registerName(key: Value): string {
  let name = NAMES.get(key);
  if (name === undefined) {
    if (NAMES.size === MAX_CACHED_NAMES) NAMES.clear();
    NAMES.set(key, (name = JSON.stringify(key)));
  }
  return name;
}

/** Returns the micro-operations in a value, skipping items that are not lists. */
export function microOps(value: Value | undefined): readonly Micro[] {
  if (!Array.isArray(value)) return [];
  // A well-formed value is not copied. The cast is unchecked: a list that is too short has undefined fields.
  return (value.every((item) => Array.isArray(item))
    ? value
    : value.filter(Array.isArray)) as unknown as readonly Micro[];
}

/** Returns the micro-operations of a transaction, with their results if it succeeded. */
export function txnMicroOps({ invoke, end }: Call): readonly Micro[] {
  return microOps(end?.type === 'ok' ? end.value : invoke.value);
}

export function isRead(f: string): boolean {
  return f === 'r' || f === 'read';
}

function same(x: Value, y: Value): boolean {
  return x === y || JSON.stringify(x) === JSON.stringify(y);
}
