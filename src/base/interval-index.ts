/** Finds the intervals that overlap a period, in logarithmic time for each. It is an interval tree in a sorted array. */
export interface Interval {
  readonly fromNs: number;
  readonly toNs: number;
}

export class IntervalIndex<T extends Interval> {
  readonly #intervals: readonly T[];
  /** The latest end in each subtree. The root of a range of the array is its middle. */
  readonly #latestNs: Float64Array;

  constructor(intervals: readonly T[]) {
    this.#intervals = intervals.toSorted((a, b) => a.fromNs - b.fromNs);
    this.#latestNs = new Float64Array(intervals.length);
    this.#build(0, intervals.length);
  }

  /** Returns the intervals that share at least an instant with the period, in the order of their starts. */
  findOverlapping(period: Interval): T[] {
    const found: T[] = [];
    this.#search(0, this.#intervals.length, period, found);
    return found;
  }

  #build(low: number, high: number): number {
    if (low === high) return -Infinity;
    const root = (low + high) >>> 1;
    const { toNs } = this.#intervals[root] as T;
    const latestNs = Math.max(toNs, this.#build(low, root), this.#build(root + 1, high));
    this.#latestNs[root] = latestNs;
    return latestNs;
  }

  #search(low: number, high: number, period: Interval, found: T[]): void {
    const root = (low + high) >>> 1;
    if (low === high || (this.#latestNs[root] as number) < period.fromNs) return;
    this.#search(low, root, period, found);
    const interval = this.#intervals[root] as T;
    if (interval.fromNs > period.toNs) return;
    if (interval.toNs >= period.fromNs) found.push(interval);
    this.#search(root + 1, high, period, found);
  }
}
