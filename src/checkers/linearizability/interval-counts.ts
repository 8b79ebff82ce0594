/**
 * Counts the intervals that cover each event, and finds the first event that none covers. Removals and queries take
 * logarithmic time. Times are twice the event ranks, as in `queue-items.ts`, and intervals exclude their end.
 */
import { NEVER } from '../calls.ts';

export class IntervalCounts {
  readonly #leaves: number;
  /**
   * A segment tree in heap order. Each node holds the minimum count in its range minus the minimum in its parent's
   * range, so changing one node changes all counts below it.
   */
  readonly #tree: Int32Array;

  /** Each of `items` contributes the interval from `from[item]` to `to[item]`, which may be `NEVER`. */
  constructor(events: number, items: Int32Array, from: Int32Array, to: Int32Array) {
    const leaves = (this.#leaves = 1 << (32 - Math.clz32(events)));
    const tree = (this.#tree = new Int32Array(2 * leaves));
    for (let i = 0; i < items.length; i++) {
      const item = items[i] as number;
      (tree[this.#leaf(from[item] as number)] as number)++;
      if (to[item] !== NEVER) (tree[this.#leaf(to[item] as number)] as number)--;
    }
    for (let node = leaves + 1; node < 2 * leaves; node++)
      (tree[node] as number) += tree[node - 1] as number;
    for (let node = leaves - 1; node >= 1; node--) this.#normalize(node);
  }

  remove(from: number, to: number): void {
    const tree = this.#tree;
    let left = this.#leaf(from);
    let right = to === NEVER ? tree.length - 1 : this.#leaf(to) - 1;
    (tree[left] as number)--;
    if (right !== left) (tree[right] as number)--;
    while (left > 1) {
      if (left >> 1 !== right >> 1) {
        if ((left & 1) === 0) (tree[left + 1] as number)--;
        if ((right & 1) === 1) (tree[right - 1] as number)--;
        this.#normalize(right >> 1);
      }
      left >>= 1;
      right >>= 1;
      if (this.#normalize(left) === 0 && left === right) return;
    }
  }

  /** Returns the first time at or after `from` that no interval covers, or `NEVER`. */
  firstGap(from: number): number {
    const tree = this.#tree;
    let node = this.#leaf(from);
    let minimum = 0;
    for (let ancestor = node; ancestor >= 1; ancestor >>= 1) minimum += tree[ancestor] as number;
    while (minimum > 0) {
      for (; (node & 1) === 1; node >>= 1) minimum -= tree[node] as number;
      if (node === 0) return NEVER;
      minimum += (tree[node + 1] as number) - (tree[node] as number);
      node++;
    }
    while (node < this.#leaves) node = tree[2 * node] === 0 ? 2 * node : 2 * node + 1;
    return 2 * (node - this.#leaves);
  }

  #leaf(time: number): number {
    return this.#leaves + (time >> 1);
  }

  /** Moves the minimum of a node's children into the node, and returns it. */
  #normalize(node: number): number {
    const tree = this.#tree;
    const minimum = Math.min(tree[2 * node] as number, tree[2 * node + 1] as number);
    (tree[2 * node] as number) -= minimum;
    (tree[2 * node + 1] as number) -= minimum;
    (tree[node] as number) += minimum;
    return minimum;
  }
}
