/**
 * The transactions that touched a few keys, decoded from the columns again. The code that checks evidence uses this,
 * since it must not rely on inferred edges or orders.
 */
import { firstWhere } from '../../base/first-where.ts';
import type { Value } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import { FAIL, OK, READ, type Txns, UNKNOWN, listOf } from '../../history/columnar/txns.ts';

export type Name = number | string;

/** A micro-operation as histories write it; reads without a known answer are left out. */
export interface Micro {
  readonly read: boolean;
  readonly key: Name;
  /** Read of a list: the list. */
  readonly value: Value;
}

export interface Recorded {
  /** Event numbers; −1: never completed. */
  readonly invoked: number;
  readonly completed: number;
  readonly end: 'ok' | 'fail' | 'info';
  /** Number of its process. */
  readonly lane: number;
  readonly micros: readonly Micro[];
}

/** Equal values have equal texts. */
export function text(value: Value | undefined): string {
  return JSON.stringify(value ?? null);
}

export class Book {
  readonly kind: Txns['kind'];
  readonly #txns: Txns;
  readonly #known = new Map<number, Recorded>();
  readonly #touching = new Map<Name, Recorded[]>();
  readonly #lists = new Map<Name, readonly (readonly Value[])[]>();
  readonly #longest = new Map<Name, readonly (readonly Value[])[]>();

  /** Takes one pass over the history. `keys`: the keys that will be asked about. */
  constructor(txns: Txns, keys: Iterable<Name>) {
    this.kind = txns.kind;
    this.#txns = txns;
    const wanted = new Set(keys);
    const touching = txns.keyNames.map((name) => (wanted.has(name) ? [] : undefined)) as (
      | Recorded[]
      | undefined
    )[];
    for (let m = 0; m < txns.f.length; m++) {
      const those = touching[txns.key[m] as number];
      const txn = those && this.#txn(txns.of[m] as number);
      if (txn !== undefined && those?.at(-1) !== txn) those?.push(txn);
    }
    for (const [k, those] of touching.entries())
      if (those !== undefined) this.#touching.set(txns.keyNames[k] as Name, those);
  }

  /** The transaction that was invoked with that event. */
  at(event: number): Recorded | undefined {
    const { invoked, n } = this.#txns;
    const t = firstWhere(n, (i) => (invoked[i] as number) >= event);
    return invoked[t] === event ? this.#txn(t) : undefined;
  }

  /** All transactions that touched the key, in the order of completion. */
  touching(key: Name): readonly Recorded[] {
    return this.#touching.get(key) ?? [];
  }

  /** All reads of a list by committed transactions. */
  lists(key: Name): readonly (readonly Value[])[] {
    return within(this.#lists, key, () =>
      this.touching(key).flatMap((txn) => reads(txn, key).map(elements)),
    );
  }

  /** The longest of these lists; more than one where lists of the same length contradict each other. */
  longest(key: Name): readonly (readonly Value[])[] {
    return within(this.#longest, key, () => {
      const lists = this.lists(key);
      const length = lists.reduce((most, list) => Math.max(most, list.length), 0);
      const longest = new Map(
        lists.filter((list) => list.length === length).map((list) => [text(list), list]),
      );
      return [...longest.values()];
    });
  }

  #txn(t: number): Recorded {
    return within(this.#known, t, () => this.#decoded(t));
  }

  #decoded(t: number): Recorded {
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
        ? Array.from(listOf(txns, m), (id) => txns.nameOf(id))
        : txns.nameOf(txns.v[m] as number),
    };
  }
}

/** What a committed transaction read of a key, in order. */
export function reads({ end, micros }: Recorded, key: Name): Value[] {
  if (end !== 'ok') return [];
  return micros.filter((each) => each.read && each.key === key).map(({ value }) => value);
}

/** What a transaction wrote or appended to a key, in order. */
export function writes({ micros }: Recorded, key: Name): Value[] {
  return micros.filter((each) => !each.read && each.key === key).map(({ value }) => value);
}

/** Did it write the value to the key? */
export function wrote(txn: Recorded, key: Name, value: Value | undefined): boolean {
  return writes(txn, key).some((each) => text(each) === text(value));
}

/** The elements of a list that was read. */
export function elements(value: Value): readonly Value[] {
  return Array.isArray(value) ? (value as readonly Value[]) : [];
}

/** Index of a value in a list, or −1. */
export function placeOf(list: readonly Value[], value: Value | undefined): number {
  return list.findIndex((each) => text(each) === text(value));
}

/** Is `list` a prefix of `of`? */
export function begins(list: readonly Value[], of: readonly Value[]): boolean {
  return list.length <= of.length && list.every((each, i) => text(each) === text(of[i]));
}
