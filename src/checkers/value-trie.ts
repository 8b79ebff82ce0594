/** Numbers the distinct lists of values in a history, one element at a time. */
import { IntList } from '../base/int-list.ts';
import type { Value } from '../base/operation.ts';
import { ValueIndex } from './value-index.ts';

export class ValueTrie {
  /**
   * The first node of each value at each depth has an even scope, and any other has an odd one that names its parent.
   * Most values have only one node per depth, so consecutive values get neighboring buckets.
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
    return this.#parents.a[first] === parent ? first : this.#addNode(parent, value, 2 * parent + 1);
  }

  #addNode(parent: number, value: Value, scope: number): number {
    const node = this.#nodes.add(value, scope);
    if (node === this.#parents.n) this.#parents.push(parent);
    return node;
  }
}
