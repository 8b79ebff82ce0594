/** Adapts an online checker that expects operations in a different representation, such as register operations. */
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, isDefinite, isIndeterminate } from '../calls.ts';
import {
  CAS,
  READ,
  type RegisterOp,
  type Inapplicable,
  isInapplicable,
  registerOp,
} from '../columns.ts';
import { type OnlineStatus, type ObjectChecker, toValueKey } from './object-checker.ts';

/** An operation that an online checker is tracking. */
export interface TrackedOp<T> {
  readonly op: T;
  /**
   * The indices of the invocation and return among the object's events. `ret` is NEVER for an indeterminate operation.
   */
  readonly call: number;
  readonly ret: number;
}

/** Translates a call, or returns undefined if it neither has an effect nor observes anything. */
type Translate<T> = (call: Call) => T | Inapplicable | undefined;

export class TranslatingChecker<T extends object> implements ObjectChecker {
  readonly #translate: Translate<T>;
  readonly #checker: ObjectChecker<TrackedOp<T>>;
  readonly #open = new Map<Call, TrackedOp<T>>();

  constructor(translate: Translate<T>, checker: ObjectChecker<TrackedOp<T>>) {
    this.#translate = translate;
    this.#checker = checker;
  }

  suspend(): void {
    this.#checker.suspend?.();
  }

  called(call: Call): OnlineStatus {
    const op = this.#translate(call);
    if (op === undefined) return 'fine';
    if (isInapplicable(op)) return op;
    const tracked = { op, call: call.call, ret: call.ret };
    if (call.ret !== NEVER) this.#open.set(call, tracked);
    return this.#checker.called(tracked);
  }

  returned(call: Call): OnlineStatus {
    const tracked = this.#open.get(call);
    if (tracked === undefined) return 'fine';
    this.#open.delete(call);
    return this.#checker.returned(tracked);
  }
}

/** Returns the call unchanged, or undefined if it failed without reporting a value. */
export function unlessFailed(call: Call): Call | undefined {
  return isDefinite(call) || isIndeterminate(call) ? call : undefined;
}

/**
 * Returns a function that translates register operations to reads, writes and compare-and-sets. `nullIsZero` treats an
 * absent value as 0.
 */
export function asRegister(nullIsZero: boolean): Translate<RegisterOp> {
  const normalize = (value: Value): Value => (value === null && nullIsZero ? 0 : value);
  return (call) => {
    const op = registerOp(call);
    if (op === undefined || isInapplicable(op)) return op;
    const operand = normalize(op.operand);
    const newValue = normalize(op.newValue);
    if (op.f !== CAS || toValueKey(operand) !== toValueKey(newValue))
      return { f: op.f, operand, newValue };
    // Replacing a value with itself is equivalent to a read, and can be dropped if it is indeterminate.
    return call.ret === NEVER ? undefined : { f: READ, operand, newValue };
  };
}
