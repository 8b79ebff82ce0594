/**
 * Verifies counter and list conflicts directly from the recorded events and the definitions, without sharing code with
 * the algorithms.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, type Id, valueId } from '../calls.ts';
import { describeSums } from '../decimals.ts';
import type { Conflict } from './conflict.ts';

type ListConflict = Extract<Conflict, { kind: 'phantom' | 'forked' | 'wrong-answer' }>;

/** Returns whether the conflict follows from the events. `start` is the counter's initial value; lists start empty. */
export function confirmPositions(
  calls: readonly Call[],
  conflict: Conflict,
  start: Value,
  kind: 'counter' | 'list',
): boolean {
  if (conflict.kind === 'out-of-bounds') return confirmBound(calls, conflict, start);
  const facts = kind === 'list' ? new ListFacts(calls) : new CounterFacts(calls, start);
  if (!facts.isApplicable) return false;
  const call = (row: number): Call => calls[row] as Call;
  switch (conflict.kind) {
    case 'no-place':
      return facts.impossible(call(conflict.op));
    case 'same-answer': {
      const x = call(conflict.first);
      const y = call(conflict.second);
      return x !== y && facts.adds(x) && facts.adds(y) && facts.position(x) === facts.position(y);
    }
    case 'inverted': {
      const before = call(conflict.before);
      const after = call(conflict.after);
      const p = facts.position(before);
      const q = facts.earliest(after);
      const mustPrecede = p < q || (p === q && facts.adds(before) && !facts.adds(after));
      return mustPrecede && before.call > after.ret;
    }
    case 'too-few': {
      const op = call(conflict.op);
      const q = facts.earliest(op);
      const before = calls.filter(
        (c) => facts.adds(c) && c.call < op.ret && !(facts.earliest(c) > q),
      );
      return before.length < q;
    }
    case 'no-room': {
      const op = call(conflict.op);
      const completed = calls.filter((c) => facts.adds(c) && c.ret < op.call);
      return completed.length > facts.position(op);
    }
    case 'phantom':
    case 'forked':
    case 'wrong-answer':
      return facts instanceof ListFacts && facts.contradicts(conflict, call);
    default:
      return false;
  }
}

/** Recomputes the bound by choosing, for each add, the possibility that most favors the observed value. */
function confirmBound(
  calls: readonly Call[],
  conflict: Extract<Conflict, { kind: 'out-of-bounds' }>,
  start: Value,
): boolean {
  const { sign } = conflict;
  const op = calls[conflict.op] as Call;
  const since = calls[conflict.since];
  const known = since === undefined ? start : returnedValue(since);
  const observed = returnedValue(op);
  if (known === undefined || observed === undefined || (since?.ret ?? -1) > op.call) return false;
  let bound = Number(known);
  for (const add of calls) {
    if (add.invoke.f !== 'add' || add.end?.type === 'fail') continue;
    const isCertain = add === op || (add.call > (since?.ret ?? -1) && add.ret < op.call);
    const isPossible = add.call < op.ret && add.ret > (since?.call ?? -1);
    const delta = Number(add.invoke.value);
    if (sign * delta > 0 ? isCertain : isPossible) bound += delta;
  }
  const value = observed ?? 0;
  const { round, tolerance } = describeSums(calls, start);
  const isBeyond = typeof value !== 'number' || sign * value < sign * round(bound) - tolerance;
  return round(bound) === conflict.bound && isBeyond;
}

/**
 * A counter whose adds all have the same increment. A position is the number of increments from the initial value, or
 * NaN if it is unknown.
 */
class CounterFacts {
  readonly isApplicable: boolean;
  readonly #start: number;
  readonly #step: number;

  constructor(calls: readonly Call[], start: Value) {
    this.#start = typeof start === 'number' ? start : 0;
    const increments = calls.filter((c) => this.adds(c)).map((c) => c.invoke.value);
    this.#step = Number(increments[0]);
    this.isApplicable = new Set(increments).size === 1 && this.#step !== 0;
  }

  adds(call: Call): boolean {
    return call.invoke.f === 'add' && call.end?.type !== 'fail';
  }

  position(call: Call): number {
    const result = returnedValue(call);
    if (result === undefined) return Number.NaN;
    return (Number(result ?? 0) - this.#start) / this.#step;
  }

  earliest(call: Call): number {
    return this.position(call);
  }

  impossible(call: Call): boolean {
    const result = returnedValue(call);
    if (result === undefined) return false;
    if (result !== null && typeof result !== 'number') return true;
    const position = this.position(call);
    return !Number.isInteger(position) || position < 0 || (this.adds(call) && position < 1);
  }
}

/**
 * A list whose appends are unique. The position of a read is the length of the list that it returned. The position of
 * an append is its result, or else the index at which a read observes its element, or else NaN.
 */
class ListFacts {
  readonly isApplicable: boolean;
  readonly #appended: ReadonlySet<Id>;
  #longest: readonly Value[] = [];

  constructor(calls: readonly Call[]) {
    const appends = calls.filter((c) => this.adds(c));
    this.#appended = new Set(appends.map((c) => valueId(c.invoke.value)));
    this.isApplicable = this.#appended.size === appends.length;
    for (const call of calls) {
      const list = this.#list(call);
      if (list !== undefined && list.length > this.#longest.length) this.#longest = list;
    }
  }

  adds(call: Call): boolean {
    return call.invoke.f === 'append' && call.end?.type !== 'fail';
  }

  position(call: Call): number {
    const list = this.#list(call);
    if (list !== undefined) return list.length;
    if (!this.adds(call)) return Number.NaN;
    const result = returnedValue(call);
    if (typeof result === 'number') return result;
    const index = this.#longest.findIndex((e) => isSameValue(e, call.invoke.value));
    return index === -1 ? Number.NaN : index + 1;
  }

  /** Returns a lower bound of the position. An acknowledged append that no read observed follows the longest read. */
  earliest(call: Call): number {
    const position = this.position(call);
    const isTrailing = Number.isNaN(position) && this.adds(call) && call.end?.type === 'ok';
    return isTrailing ? this.#longest.length + 1 : position;
  }

  impossible(call: Call): boolean {
    const result = returnedValue(call);
    if (result === undefined) return false;
    if (call.invoke.f !== 'append') return result !== null && !Array.isArray(result);
    return !(Number.isInteger(result) && (result as number) >= 1);
  }

  contradicts(conflict: ListConflict, call: (row: number) => Call): boolean {
    if (conflict.kind === 'phantom') {
      const list = this.#list(call(conflict.op)) ?? [];
      const unused = new Set(this.#appended);
      return list.some((element) => !unused.delete(valueId(element)));
    }
    if (conflict.kind === 'forked') {
      const x = this.#list(call(conflict.first));
      const y = this.#list(call(conflict.second));
      return (
        x !== undefined &&
        y !== undefined &&
        y.some((e, i) => i < x.length && !isSameValue(e, x[i]))
      );
    }
    const list = this.#list(call(conflict.read)) ?? [];
    const result = returnedValue(call(conflict.op));
    if (typeof result !== 'number') return false;
    const index = list.findIndex((e) => isSameValue(e, call(conflict.op).invoke.value));
    return index === -1 ? result <= list.length : index + 1 !== result;
  }

  #list(call: Call): readonly Value[] | undefined {
    if (call.invoke.f !== 'read' || call.end?.type !== 'ok') return undefined;
    if (call.end.value === null) return [];
    return Array.isArray(call.end.value) ? (call.end.value as readonly Value[]) : undefined;
  }
}

/** Returns the value or result that the operation returned, if any. */
function returnedValue({ invoke, end }: Call): Value | undefined {
  if (end?.type === 'fail') return end.observed;
  if (end?.type !== 'ok') return undefined;
  return invoke.f === 'read' ? end.value : end.result;
}

function isSameValue(x: Value | undefined, y: Value | undefined): boolean {
  return JSON.stringify(x) === JSON.stringify(y);
}
