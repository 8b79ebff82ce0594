/** Adapts a checker that expects a different representation of calls. */
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, isCertain, isUnknown } from '../calls.ts';
import { CAS, READ, type RegisterOp, type Unfit, isUnfit, registerOp } from '../columns.ts';
import { type Following, type Online, plainValue } from './online.ts';

/** An operation that an online checker is tracking. */
export interface Followed<T> {
  readonly op: T;
  /** The ranks among the object's events. `ret` is NEVER for an indeterminate operation. */
  readonly call: number;
  readonly ret: number;
}

/** Translates a call, or returns undefined if it neither has an effect nor observes anything. */
type Translate<T> = (call: Call) => T | Unfit | undefined;

export class Translated<T extends object> implements Online {
  readonly #translate: Translate<T>;
  readonly #checker: Online<Followed<T>>;
  readonly #open = new Map<Call, Followed<T>>();

  constructor(translate: Translate<T>, checker: Online<Followed<T>>) {
    this.#translate = translate;
    this.#checker = checker;
  }

  rest(): void {
    this.#checker.rest?.();
  }

  called(call: Call): Following {
    const op = this.#translate(call);
    if (op === undefined) return 'fine';
    if (isUnfit(op)) return op;
    const followed = { op, call: call.call, ret: call.ret };
    if (call.ret !== NEVER) this.#open.set(call, followed);
    return this.#checker.called(followed);
  }

  returned(call: Call): Following {
    const followed = this.#open.get(call);
    if (followed === undefined) return 'fine';
    this.#open.delete(call);
    return this.#checker.returned(followed);
  }
}

/** Returns the call unchanged, or undefined if it failed without reporting a value. */
export function telling(call: Call): Call | undefined {
  return isCertain(call) || isUnknown(call) ? call : undefined;
}

/** Translates register calls to reads, writes and replacements. `nullIsZero` equates absent and 0. */
export function asRegister(nullIsZero: boolean): Translate<RegisterOp> {
  const plain = (value: Value): Value => (value === null && nullIsZero ? 0 : value);
  return (call) => {
    const op = registerOp(call);
    if (op === undefined || isUnfit(op)) return op;
    const [a, b] = [plain(op.a), plain(op.b)];
    if (op.f !== CAS || plainValue(a) !== plainValue(b)) return { f: op.f, a, b };
    // Replacing a value with itself is equivalent to a read, and can be dropped if it is indeterminate.
    return call.ret === NEVER ? undefined : { f: READ, a, b };
  };
}
