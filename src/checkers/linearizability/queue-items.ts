/**
 * Stores when each element of a queue or stack was inserted and removed (`queue-analysis.ts`).
 *
 * Indeterminate dequeues may have removed elements that no other dequeue returned. Some elements must be gone by a
 * deadline, because the queue was observed to be empty or a later element was dequeued first. They are assigned to
 * indeterminate dequeues by matching the earliest deadline with the earliest invocation. If that assignment fails, so
 * does every other.
 */
import { indices, indicesWhere, sortByKey } from '../../base/sort-indices.ts';
import { firstWhere } from '../../base/first-where.ts';
import { type Call, NEVER } from '../calls.ts';
import { type Ranks, collectRanks } from './ranks.ts';

/** The return time of an indeterminate operation. It precedes `NEVER`, the time of a dequeue that does not exist. */
export const UNRETURNED = NEVER - 1;

/**
 * The items of a queue, as parallel arrays. An item is an element, or an empty dequeue treated as an element that is
 * inserted and removed at the same instant. A time is twice an event's rank, so odd times lie between events.
 */
export class QueueItems {
  /** The rows of each item's enqueue and dequeue. `take` is -1 if the element was never dequeued. */
  readonly put: Int32Array;
  readonly take: Int32Array;
  /** The times at which the enqueue and the dequeue were invoked and returned. */
  readonly putCall: Int32Array;
  readonly putRet: Int32Array;
  readonly takeCall: Int32Array;
  readonly takeRet: Int32Array;
  /** The elements that were definitely enqueued or dequeued, in the order in which their enqueues were invoked. */
  elements: Int32Array = new Int32Array(0);
  readonly empties: number[] = [];
  /** The rows of the indeterminate dequeues, in invocation order. */
  readonly lost: number[] = [];
  readonly ranks: Ranks;
  #count = 0;

  constructor(calls: readonly Call[]) {
    const column = (): Int32Array => new Int32Array(calls.length);
    [this.put, this.take, this.putCall] = [column(), column(), column()];
    [this.putRet, this.takeCall, this.takeRet] = [column(), column(), column()];
    this.ranks = collectRanks(calls);
  }

  callTime(row: number): number {
    return 2 * (this.ranks.call[row] as number);
  }

  returnTime(row: number): number {
    return this.ranks.ret[row] === NEVER ? UNRETURNED : 2 * (this.ranks.ret[row] as number);
  }

  addElement(row: number): void {
    const item = this.#count++;
    this.put[item] = row;
    this.take[item] = -1;
    this.putCall[item] = this.callTime(row);
    this.putRet[item] = this.returnTime(row);
    this.takeCall[item] = this.takeRet[item] = NEVER;
  }

  addEmpty(row: number, time: number): void {
    const item = this.#count++;
    this.put[item] = this.take[item] = row;
    this.putCall[item] = this.putRet[item] = this.takeCall[item] = this.takeRet[item] = time;
    this.empties.push(item);
  }

  /** Records the dequeue of an element. The enqueue must take effect first, which narrows both time intervals. */
  recordTake(item: number, row: number): void {
    this.take[item] = row;
    this.takeCall[item] = Math.max(this.callTime(row), this.putCall[item] as number);
    this.takeRet[item] = this.returnTime(row);
    this.putRet[item] = Math.min(this.putRet[item] as number, this.returnTime(row));
  }

  /** Sets `elements`. It must be called after the completed dequeues are recorded and before any `addEmpty`. */
  selectElements(): void {
    this.elements = indicesWhere(this.#count, (item) => this.putRet[item] !== UNRETURNED);
  }

  /** Returns the rows of the enqueues and dequeues of the given elements. */
  rows(elements: Iterable<number>): number[] {
    return [...elements]
      .flatMap((item) => [this.put[item] as number, this.take[item] as number])
      .filter((row) => row !== -1);
  }

  /**
   * Returns the fewest elements of which one is definitely present at every time from `from` to `to`, or undefined if
   * there is a gap. `sorted` holds the candidates, sorted by `putRet`.
   */
  cover(sorted: Int32Array, from: number, to: number): number[] | undefined {
    const chosen: number[] = [];
    for (let at = from, i = 0; at < to;) {
      let best = -1;
      let reach = at;
      for (; i < sorted.length && (this.putRet[sorted[i] as number] as number) <= at; i++) {
        const item = sorted[i] as number;
        if ((this.takeCall[item] as number) > reach)
          [best, reach] = [item, this.takeCall[item] as number];
      }
      if (best === -1) return undefined;
      chosen.push(best);
      at = reach;
    }
    return chosen;
  }

  /**
   * Assigns elements that must have been removed to indeterminate dequeues. `deadline` gives the time by which an
   * element must be gone, or `NEVER`. Returns the first element for which no dequeue remains.
   */
  assignToIndeterminate(deadline: (item: number) => number): number | undefined {
    const remaining = this.elements.filter((item) => this.take[item] === -1);
    const deadlines = remaining.map(deadline);
    const byDeadline = sortByKey(indices(remaining.length), deadlines);
    for (let i = 0; i < byDeadline.length; i++) {
      const index = byDeadline[i] as number;
      const dequeue = this.lost[i];
      const item = remaining[index] as number;
      const by = deadlines[index] as number;
      if (by === NEVER) break;
      if (dequeue === undefined || this.callTime(dequeue) > by) return item;
      this.recordTake(item, dequeue);
    }
    return undefined;
  }

  /** Returns the first time after an element's enqueue at which the queue was observed to be empty, or `NEVER`. */
  emptyAfter(item: number): number {
    // The earliest possible time of an empty dequeue increases with its invocation, so `empties` is sorted by time.
    const { empties, putRet } = this;
    const first = firstWhere(
      empties.length,
      (i) => (putRet[empties[i] as number] as number) > (putRet[item] as number),
    );
    return first === empties.length ? NEVER : (putRet[empties[first] as number] as number);
  }
}
