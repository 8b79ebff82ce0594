/**
 * Checks the growing history of one key with the linear offline algorithms (`linearizability/check-key.ts`). Open
 * operations count as indeterminate, which allows every outcome, so a violation holds for every continuation.
 *
 * Checking the whole history each time would take quadratic time. A check therefore covers a *window*, which omits old
 * operations that an earlier check has linearized: all of them for a register, whose window starts with the value that
 * they leave, and the reads for other objects. An invalid window proves nothing, because a later response may require
 * another order of the omitted operations. It is extended until it is valid or is the whole history.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, isDefinite, isIndeterminate, toOp, toOutcome } from '../calls.ts';
import type { Model } from '../checker.ts';
import type { Inapplicable } from '../columns.ts';
import { UNOBSERVED_APPEND } from '../linearizability/append-list.ts';
import { checkKey } from '../linearizability/check-key.ts';
import { type Conflict, type SearchResult, conflictRows } from '../linearizability/conflict.ts';
import { type ObjectKind, builtInModel } from '../models/models.ts';
import { registerModel } from '../models/register.ts';

/** The number of operations that stay in the window although they could be omitted, because their order may change. */
const OVERLAP = 8;
/** Only a register's window omits updates. That of another object is abandoned at this size, to keep checks short. */
const MAX_SIZE = 20_000;

export class KeyWindow {
  readonly #kind: ObjectKind;
  /** The operations to check, in invocation order, and the object's value before them. */
  #calls: Call[] = [];
  #initial: Value;
  /** The omitted operations in linearization order, and the window's initial value before each was omitted. */
  readonly #omitted: Call[] = [];
  readonly #earlierInitials: Value[] = [];
  /** Whether the key has received an `add`, which makes an absent register equivalent to 0. */
  #hasAdd = false;

  constructor(kind: ObjectKind, initial: Value) {
    this.#kind = kind;
    this.#initial = initial;
  }

  get size(): number {
    return this.#calls.length;
  }

  /** Adds an open operation, whose outcome the caller fills in later. */
  push(call: Call): void {
    this.#calls.push(call);
    this.#hasAdd ||= call.invoke.f === 'add';
  }

  /** Returns the operation that cannot be linearized, or the reason why no algorithm applies, or else undefined. */
  check(): Call | Inapplicable | undefined {
    let result = this.#run();
    while (result.type === 'invalid' && this.#omitted.length > 0) {
      this.#extend();
      result = this.#run();
    }
    if (result.type === 'invalid') return this.#findCulprit(result.conflict);
    if (result.type === 'not-applicable' && result.why === UNOBSERVED_APPEND) return undefined;
    if (result.type !== 'valid')
      return { unsupported: result.type === 'undecided' ? result.reason : result.why };
    this.#shrink(result.order);
    return this.#kind !== 'register' && this.size > MAX_SIZE
      ? { unsupported: 'the key has too many updates to check during the run' }
      : undefined;
  }

  #run(): SearchResult {
    const calls = this.#calls;
    const initial = this.#initial;
    const kind = this.#kind;
    const model = this.#createModel();
    return checkKey({
      calls,
      kind,
      initial,
      model,
      hasAdd: this.#hasAdd,
      algorithm: 'zones',
      limits: {},
    }).result;
  }

  #createModel(): Model<unknown> {
    return createModel(this.#kind, this.#initial, this.#hasAdd);
  }

  /** Returns the operation whose return completed the conflict. */
  #findCulprit(conflict: Conflict): Call {
    const calls = conflictRows(conflict).map((row) => this.#calls[row] as Call);
    const returnRank = (call: Call): number => (isDefinite(call) ? call.ret : -1);
    return calls.reduce((last, call) => (returnRank(call) > returnRank(last) ? call : last));
  }

  /** Quadruples the window, so that the last attempt dominates the cost. */
  #extend(): void {
    const from = Math.max(0, this.#omitted.length - 3 * this.size);
    this.#initial = this.#earlierInitials.splice(from)[0] as Value;
    const calls = [...this.#omitted.splice(from), ...this.#calls];
    this.#calls = calls.toSorted((a, b) => a.call - b.call);
  }

  /** Omits the start of a linearization of the window. */
  #shrink(order: ArrayLike<number>): void {
    const omitted = new Set(this.#selectOmissible(order).slice(0, -OVERLAP));
    const model = this.#kind === 'register' ? this.#createModel() : undefined;
    if (model !== undefined) this.#initial = model.init as Value;
    for (const call of omitted) {
      this.#omitted.push(call);
      this.#earlierInitials.push(this.#initial);
      if (model !== undefined)
        this.#initial = model.step(this.#initial, toOp(call), toOutcome(call)) as Value;
    }
    this.#calls = this.#calls.filter((call) => !omitted.has(call) && isRelevant(call));
  }

  /** Follows a linearization up to the first operation that is open or that an open one may have to precede. */
  #selectOmissible(order: ArrayLike<number>): Call[] {
    const firstOpen = this.#calls.find(({ end }) => end === undefined)?.call ?? NEVER;
    const omissible: Call[] = [];
    for (let i = 0; i < order.length; i++) {
      const call = this.#calls[order[i] as number] as Call;
      if (call.end === undefined || (isDefinite(call) && call.ret > firstOpen)) break;
      if (this.#kind === 'register' || call.invoke.f === 'read') omissible.push(call);
    }
    return omissible;
  }
}

/** Returns a model that assumes nothing about later operations, unlike one that is built for a complete history. */
export function createModel(kind: ObjectKind, initial: Value, hasAdd: boolean): Model<unknown> {
  return kind === 'register'
    ? (registerModel({ initial, nullIsZero: hasAdd }) as Model<unknown>)
    : builtInModel(kind, [], initial);
}

/** Returns false for an operation that has ended without observing anything and cannot have an effect. */
function isRelevant(call: Call): boolean {
  if (call.end === undefined || isDefinite(call)) return true;
  return isIndeterminate(call) && call.invoke.f !== 'read';
}
