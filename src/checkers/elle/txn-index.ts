/**
 * An index of the transactions that read or wrote selected keys, decoded directly from the columns. Evidence is
 * verified against it, because verification must not rely on inferred edges or version orders.
 */
import { firstWhere } from '../../base/first-where.ts';
import type { Value } from '../../base/operation.ts';
import { FAIL, OK, READ, type Txns, UNKNOWN, observedList } from '../../history/columnar/txns.ts';

export type Name = number | string;

/** A micro-operation in the form that histories use. Reads with an unknown result are omitted. */
export interface Micro {
  readonly read: boolean;
  readonly key: Name;
  /** The value that was read or written. For a list read, it is the whole list. */
  readonly value: Value;
}

export interface RecordedTxn {
  /** The event indices of the invocation and completion. `completed` is −1 if it never completed. */
  readonly invoked: number;
  readonly completed: number;
  readonly end: 'ok' | 'fail' | 'info';
  /** The ID of the transaction's process. */
  readonly lane: number;
  readonly micros: readonly Micro[];
}

/** Returns a canonical string for a value. */
export function valueKey(value: Value | undefined): string {
  return JSON.stringify(value ?? null);
}

export class TxnIndex {
  readonly kind: Txns['kind'];
  readonly #txns: Txns;
  readonly #decodedTxns = new Map<number, RecordedTxn>();
  readonly #touching = new Map<Name, RecordedTxn[]>();
  readonly #lists = new Map<Name, readonly (readonly Value[])[]>();
  readonly #longest = new Map<Name, readonly (readonly Value[])[]>();

  /** Builds the index in one pass over the history. `keys` lists the keys that will be queried. */
  constructor(txns: Txns, keys: Iterable<Name>) {
    this.kind = txns.kind;
    this.#txns = txns;
    const selectedKeys = new Set(keys);
    const touching = txns.keyNames.map((name) => (selectedKeys.has(name) ? [] : undefined)) as (
      | RecordedTxn[]
      | undefined
    )[];
    for (let m = 0; m < txns.f.length; m++) {
      const txnsOfKey = touching[txns.key[m] as number];
      const txn = txnsOfKey && this.#txn(txns.of[m] as number);
      if (txn !== undefined && txnsOfKey?.at(-1) !== txn) txnsOfKey?.push(txn);
    }
    for (const [k, txnsOfKey] of touching.entries())
      if (txnsOfKey !== undefined) this.#touching.set(txns.keyNames[k] as Name, txnsOfKey);
  }

  /** Returns the transaction whose invocation has the given event index. */
  at(event: number): RecordedTxn | undefined {
    const { invoked, n } = this.#txns;
    const t = firstWhere(n, (i) => (invoked[i] as number) >= event);
    return invoked[t] === event ? this.#txn(t) : undefined;
  }

  /** Returns all transactions that read or wrote the key. */
  touching(key: Name): readonly RecordedTxn[] {
    return this.#touching.get(key) ?? [];
  }

  /** Returns all reads of a list by committed transactions. */
  lists(key: Name): readonly (readonly Value[])[] {
    return this.#lists.getOrInsertComputed(key, () =>
      this.touching(key).flatMap((txn) => reads(txn, key).map(elements)),
    );
  }

  /**
   * Returns the longest lists read from the key. There are several only if lists of equal length contradict each other.
   */
  longest(key: Name): readonly (readonly Value[])[] {
    return this.#longest.getOrInsertComputed(key, () => {
      const lists = this.lists(key);
      const length = lists.reduce((most, list) => Math.max(most, list.length), 0);
      const longest = new Map(
        lists.filter((list) => list.length === length).map((list) => [valueKey(list), list]),
      );
      return [...longest.values()];
    });
  }

  #txn(t: number): RecordedTxn {
    return this.#decodedTxns.getOrInsertComputed(t, () => this.#decode(t));
  }

  #decode(t: number): RecordedTxn {
    const { type, invoked, completed, lane, first, end } = this.#txns;
    const micros: Micro[] = [];
    for (let m = first[t] as number; m < (end[t] as number); m++)
      if (this.#txns.v[m] !== UNKNOWN) micros.push(this.#micro(m));
    return {
      invoked: invoked[t] as number,
      completed: completed[t] as number,
      end: type[t] === OK ? 'ok' : type[t] === FAIL ? 'fail' : 'info',
      lane: lane[t] as number,
      micros,
    };
  }

  #micro(m: number): Micro {
    const txns = this.#txns;
    const read = txns.f[m] === READ;
    const list = read && txns.kind === 'list-append';
    return {
      read,
      key: txns.keyNames[txns.key[m] as number] as Name,
      value: list
        ? Array.from(observedList(txns, m), (id) => txns.nameOf(id))
        : txns.nameOf(txns.v[m] as number),
    };
  }
}

/** Returns the values that a committed transaction read from a key, in order. */
export function reads({ end, micros }: RecordedTxn, key: Name): Value[] {
  if (end !== 'ok') return [];
  return micros.filter((each) => each.read && each.key === key).map(({ value }) => value);
}

/** Returns the values that a transaction wrote or appended to a key, in order. */
export function writes({ micros }: RecordedTxn, key: Name): Value[] {
  return micros.filter((each) => !each.read && each.key === key).map(({ value }) => value);
}

/** Returns whether the transaction wrote the value to the key. */
export function wrote(txn: RecordedTxn, key: Name, value: Value | undefined): boolean {
  return writes(txn, key).some((each) => valueKey(each) === valueKey(value));
}

/** Returns the elements of a list that was read. */
export function elements(value: Value): readonly Value[] {
  return Array.isArray(value) ? (value as readonly Value[]) : [];
}

/** Returns the index of a value in a list, or −1. */
export function indexOfValue(list: readonly Value[], value: Value | undefined): number {
  return list.findIndex((each) => valueKey(each) === valueKey(value));
}

/** Returns whether `list` is a prefix of `of`. */
export function isPrefix(list: readonly Value[], of: readonly Value[]): boolean {
  return list.length <= of.length && list.every((each, i) => valueKey(each) === valueKey(of[i]));
}
