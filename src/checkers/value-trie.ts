/** Numbers the distinct lists of values in a history, one element at a time. */
import { IntList } from '../base/int-list.ts';
import type { Value } from '../base/operation.ts';
import { ValueIndex } from './value-index.ts';

export class ValueTrie {
  /**
   * Maps a value and a scope to a node. A value usually occurs after only one prefix of each length, so its first node at
   * a depth has the scope `2 * depth`, which puts consecutive values in neighboring buckets. Its nodes after other
   * prefixes of that length have the scope `2 * parent + 1`, which is odd and therefore cannot collide with a depth.
   */
  readonly #nodes: ValueIndex;
  readonly #parents: IntList;

  /** `capacity` is the expected number of nodes. */
  constructor(capacity: number) {
    this.#nodes = new ValueIndex(capacity);
    this.#parents = new IntList(capacity);
  }

  /** Returns the ID of the list that appends a value to `parent`, a list of `length` values. The empty list is `NONE`. */
  extend(parent: number, length: number, value: Value): number {
    const first = this.#addNode(parent, value, 2 * length);
    return this.#parents.items[first] === parent
      ? first
      : this.#addNode(parent, value, 2 * parent + 1);
  }

  #addNode(parent: number, value: Value, scope: number): number {
    const node = this.#nodes.add(value, scope);
    if (node === this.#parents.length) this.#parents.push(parent);
    return node;
  }
}
