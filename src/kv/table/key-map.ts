/** A `KeyTable` with the interface of a `Map`, for protocols whose stored entries are immutable. */
import type { Key } from '../../base/operation.ts';
import { KeyTable, NO_ROW, toView } from './key-table.ts';

/** Describes how an entry is kept in a row. */
export interface RowLayout<V> {
  readonly fieldBytes: number;
  read(table: KeyTable, row: number): V;
  write(table: KeyTable, row: number, entry: V): void;
}

/** Each lookup returns a new object. A new key takes the place of a deleted one in the order of iteration. */
export class KeyMap<V> {
  readonly #layout: RowLayout<V>;
  #table: KeyTable;

  constructor(layout: RowLayout<V>, entries: Iterable<readonly [Key, V]> = []) {
    this.#layout = layout;
    this.#table = new KeyTable(layout.fieldBytes);
    for (const [key, entry] of entries) this.set(key, entry);
  }

  get size(): number {
    return this.#table.size;
  }

  has(key: Key): boolean {
    return this.#table.find(key) !== NO_ROW;
  }

  get(key: Key): V | undefined {
    const row = this.#table.find(key);
    return row === NO_ROW ? undefined : this.#layout.read(this.#table, row);
  }

  set(key: Key, entry: V): void {
    const view = toView(key);
    const row = this.#table.find(view);
    this.#layout.write(this.#table, row === NO_ROW ? this.#table.add(view) : row, entry);
  }

  delete(key: Key): void {
    const row = this.#table.find(key);
    if (row !== NO_ROW) this.#table.delete(row);
  }

  clear(): void {
    this.#table = new KeyTable(this.#layout.fieldBytes);
  }

  keys(): Iterable<Key> {
    return this.#table.keys();
  }

  *[Symbol.iterator](): Generator<[Key, V], void> {
    const table = this.#table;
    for (const row of table.rows()) yield [String(table.key(row)), this.#layout.read(table, row)];
  }

  /** A saved state holds the entries as a `Map`. */
  toJSON(): Map<Key, V> {
    return new Map(this);
  }
}
