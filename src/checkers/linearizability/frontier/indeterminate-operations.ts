/**
 * Tracks indeterminate operations by kind. Each stays open from its invocation to the end and may be applied once.
 * Operations of the same kind are interchangeable, so they are only counted.
 */
import { NEVER } from '../../calls.ts';
import type { Multisets } from './multisets.ts';
import { type Task, hasIndeterminate } from './task.ts';

export class IndeterminateOperations {
  /**
   * The kinds of indeterminate operations, numbered densely. Each entry is the kind's index in the transition table.
   */
  readonly kinds: Int32Array;
  /** The number of indeterminate operations of each kind that have been invoked so far. */
  readonly available: Int32Array;
  /**
   * Records which indeterminate operations each configuration has used. It is undefined if they may be used without
   * limit, or not at all.
   */
  readonly multisets: Multisets | undefined;
  /** Whether indeterminate operations may be applied at the current return. */
  usable = false;
  readonly #indexes = new Map<Int32Array | undefined, Map<number, number[]>>();

  constructor(kinds: Int32Array, multisets: Multisets | undefined) {
    this.kinds = kinds;
    this.available = new Int32Array(kinds.length);
    this.multisets = multisets;
  }

  /** Counts the invocation of an indeterminate operation. `by` is -1 when the search backtracks past the invocation. */
  count(number: number, by: 1 | -1): void {
    this.available[number] = (this.available[number] as number) + by;
  }

  /** Returns whether an invoked indeterminate operation of the given kind is not yet in the multiset `used`. */
  has(number: number, used: number): boolean {
    const available = this.available[number] as number;
    if (available === 0) return false;
    return this.multisets === undefined || this.multisets.count(used, number) < available;
  }

  /**
   * Returns whether some indeterminate operation that is not in the multiset `used` has a kind that `table` maps to
   * `value`.
   */
  some(used: number, table: Int32Array, value: number): boolean {
    for (const kindNumber of this.select(table, value)) {
      if (this.available[kindNumber] === 0) break;
      if (this.has(kindNumber, used)) return true;
    }
    return false;
  }

  /**
   * Returns the numbers of the kinds that `table` maps to `value`, in ascending order. A missing table maps every kind
   * to -1. Kinds are numbered by their first invocation, so those that have been invoked come first.
   */
  select(table: Int32Array | undefined, value: number): readonly number[] {
    const index = this.#indexes.getOrInsertComputed(table, () =>
      Map.groupBy(this.kinds.keys(), (number) => table?.[this.kinds[number] as number] ?? -1),
    );
    return index.get(value) ?? NO_KINDS;
  }

  /** Returns the ID of the multiset `used` extended by one operation of the given kind. */
  plus(used: number, number: number): number {
    return this.multisets === undefined ? 0 : this.multisets.plus(used, number);
  }

  size(used: number): number {
    return this.multisets?.size(used) ?? 0;
  }
}

/** Assigns dense numbers to the kinds of indeterminate operations. Operations with no effect get -1. */
export function numberIndeterminateKinds(task: Task): { numberOf: Int32Array; kinds: Int32Array } {
  if (!hasIndeterminate(task)) return { numberOf: EMPTY_ARRAY, kinds: EMPTY_ARRAY };
  const { n, kind, ret, moves } = task;
  const numberOf = new Int32Array(n).fill(-1);
  const number = new Map<number, number>();
  for (let i = 0; i < n; i++) {
    if (ret[i] !== NEVER) continue;
    const kindId = kind[i] as number;
    if (moves.pure[kindId] === 1) continue;
    if (!number.has(kindId)) number.set(kindId, number.size);
    numberOf[i] = number.get(kindId) as number;
  }
  return { numberOf, kinds: Int32Array.from(number.keys()) };
}

const NO_KINDS: readonly number[] = [];
const EMPTY_ARRAY = new Int32Array(0);
