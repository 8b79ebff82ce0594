/** The sequential specification of a register with read, write, cas, add, getset and delete (docs/reference/histories.md). */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import type { Model } from '../checker.ts';
import { containsAdd } from '../columns.ts';
import { type Decimals, INTEGERS, describeSums } from '../decimals.ts';

export interface RegisterOptions {
  readonly initial: Value;
  /** Whether an absent value is equivalent to 0, as on keys with `add`. */
  readonly nullIsZero: boolean;
  /** How the sums of a key with `add` are rounded and compared. Defaults to integers. */
  readonly decimals?: Decimals;
}

/** Returns the model of the key with these operations. */
export function modelOfRegister(
  initial: Value,
  calls: readonly Call[],
  hasAdd = containsAdd(calls),
): Model<Value> {
  const decimals = hasAdd ? describeSums(calls, initial) : INTEGERS;
  return registerModel({ initial, nullIsZero: hasAdd, decimals });
}

/** The state is the value. An indeterminate cas that does not match is rejected, because omitting it is equivalent. */
export function registerModel(options: RegisterOptions): Model<Value> {
  const { round, tolerance } = options.decimals ?? INTEGERS;
  const same = tolerance === 0 ? isEqual : (x: Value, y: Value): boolean => isNear(x, y, tolerance);
  const normalize = (v: Value | undefined): Value =>
    v === undefined || (v === null && options.nullIsZero) ? (options.nullIsZero ? 0 : null) : v;
  return {
    name: 'register',
    init: normalize(options.initial),
    key: (s) => (typeof s === 'number' ? s : JSON.stringify(s)),
    traits(op, result) {
      if (op.f === 'read' || op.f === 'not' || result.type === 'fail') return { pure: true };
      const hasResult = result.type === 'ok' && result.result !== undefined;
      const blind = op.f === 'write' || ((op.f === 'getset' || op.f === 'delete') && !hasResult);
      return blind ? { reset: true } : {};
    },
    step(s, op, result) {
      // The only failures that reach the model report the value that they found, so they act as reads.
      if (result.type === 'fail') return same(s, normalize(result.observed)) ? s : undefined;
      const ok = result.type === 'ok' ? result : undefined;
      switch (op.f) {
        case 'read':
          return ok === undefined || same(s, normalize(ok.value)) ? s : undefined;
        case 'not':
          return ok === undefined || !same(s, normalize(op.value)) ? s : undefined;
        case 'write':
          return normalize(op.value);
        case 'cas': {
          const [from, to] = op.value as readonly [Value, Value];
          return same(s, normalize(from)) ? normalize(to) : undefined;
        }
        case 'getset':
          if (ok?.result !== undefined && !same(s, normalize(ok.result))) return undefined;
          return normalize(op.value);
        case 'add': {
          if (s !== null && typeof s !== 'number') return undefined;
          const sum = round((s ?? 0) + (op.value as number));
          return ok?.result === undefined || same(ok.result, sum) ? sum : undefined;
        }
        case 'delete': {
          const absent = s === null || (options.nullIsZero && s === 0);
          if (ok?.result === 1 && s === null) return undefined;
          if (ok?.result === 0 && !absent) return undefined;
          return normalize(null);
        }
        default:
          throw new TypeError(`the register model does not support the operation "${op.f}"`);
      }
    },
  };
}

function isNear(x: Value, y: Value, tolerance: number): boolean {
  const areNumbers = typeof x === 'number' && typeof y === 'number';
  return areNumbers ? Math.abs(x - y) <= tolerance : isEqual(x, y);
}

function isEqual(x: Value, y: Value): boolean {
  if (x === y) return true;
  if (typeof x !== 'object' || typeof y !== 'object') return false;
  return JSON.stringify(x) === JSON.stringify(y);
}
