/**
 * A set of registers with atomic multi-key operations. A `txn` with `[["r", key, value], ["w", key, value], …]` applies
 * its micro-operations in order as one step.
 */
import type { Value } from '../../base/operation.ts';
import type { Model } from '../checker.ts';

type Micro = readonly [string, Value, Value];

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
      const after = new Map(s);
      const saw = result.type === 'ok';
      for (const [f, key, value] of microOps(saw ? result.value : op.value)) {
        const name = JSON.stringify(key);
        if (!isRead(f)) after.set(name, value);
        else if (saw && value !== null && !same(after.get(name) ?? others, value)) return undefined;
      }
      return after;
    },
  };
}

/** Returns the micro-operations in a value, skipping items that are not lists. */
export function microOps(value: Value | undefined): readonly Micro[] {
  return Array.isArray(value)
    ? (value as readonly Value[]).filter((m): m is Micro & Value => Array.isArray(m))
    : [];
}

export function isRead(f: string): boolean {
  return f === 'r' || f === 'read';
}

function same(x: Value, y: Value): boolean {
  return JSON.stringify(x) === JSON.stringify(y);
}
