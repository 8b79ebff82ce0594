/**
 * Checks FIFO queues, following Henzinger, Sezgin and Vafeiadis (2013). Element x precedes y if the enqueue of x
 * returned before the enqueue of y was invoked, if the same holds for their dequeues, or if only x was dequeued. A
 * linearization exists if and only if the elements have an order that respects this relation. The order is built from
 * front to back by choosing any element that no remaining element must precede. That depends only on the earliest
 * returns among the remaining elements, which only increase, so each element becomes ready once.
 *
 * A dequeue that found the queue empty is treated as an element that is enqueued and dequeued at the same instant.
 * Earlier elements have left by then, and later ones have not yet entered.
 */
import { firstWhere } from '../../base/first-where.ts';
import { type Answer, type Conflict, notApplicable } from './conflict.ts';
import { type Item, type Items, emptyAfter, handToLost } from './queue-items.ts';

export function judgeFifo(items: Items): Answer {
  const conflict = handOver(items) ?? overtaken(items.elements);
  if (conflict !== undefined) return { type: 'invalid', conflict };
  const all = [...items.elements, ...items.empties];
  const rows = all.reduce((n, { put, take }) => Math.max(n, put + 1, take + 1), 0);
  const line = lineUp(all, rows);
  const order = line && weave(line, rows);
  return order
    ? { type: 'valid', order }
    : notApplicable('the queue rule found no order for the elements');
}

/**
 * Assigns to indeterminate dequeues the elements that were overtaken, or that were enqueued before the queue was
 * observed to be empty.
 */
function handOver(items: Items): Conflict | undefined {
  const { elements, lost } = items;
  if (lost.length === 0) return undefined;
  const overtakes = overtakers(elements);
  const empty = emptyAfter(items.empties);
  const stuck = handToLost(items, (item) =>
    Math.min(overtakes(item)?.takeRet ?? Infinity, empty(item)),
  );
  if (stuck === undefined) return undefined;
  const by = overtakes(stuck);
  return by === undefined ? undefined : { kind: 'left-behind', first: stuck.put, op: by.take };
}

/** Returns a function that maps an element to the earliest dequeued element among those enqueued after it. */
function overtakers(elements: readonly Item[]): (item: Item) => Item | undefined {
  const taken = elements.filter(({ take }) => take !== -1);
  const byPut = sortedBy(taken, ({ putCall }) => -putCall);
  const best: Item[] = [];
  for (const item of byPut) {
    const before = best.at(-1);
    best.push(before !== undefined && before.takeRet < item.takeRet ? before : item);
  }
  return ({ putRet }) =>
    best[firstWhere(byPut.length, (i) => (byPut[i] as Item).putCall <= putRet) - 1];
}

/** Finds x and y such that x was enqueued before y, but y was dequeued before the dequeue of x was invoked. */
function overtaken(elements: readonly Item[]): Conflict | undefined {
  const byRet = sortedBy(elements, ({ putRet }) => putRet);
  let late: Item | undefined;
  let p = 0;
  for (const y of sortedBy(elements, ({ putCall }) => putCall)) {
    for (; p < byRet.length; p++) {
      const x = byRet[p] as Item;
      if (x.putRet > y.putCall) break;
      if (late === undefined || x.takeCall > late.takeCall) late = x;
    }
    if (late !== undefined && y.takeRet < late.takeCall)
      return { kind: 'overtaken', first: late.put, second: y.put, take: y.take, left: late.take };
  }
  return undefined;
}

/** Sorts the items in an order that respects the precedence relation, or returns undefined if none exists. */
function lineUp(items: readonly Item[], rows: number): Item[] | undefined {
  const putCall = new Sweep(items, (item) => item.putCall);
  const takeCall = new Sweep(items, (item) => item.takeCall);
  const putRets = sortedBy(items, (item) => item.putRet);
  const takeRets = sortedBy(items, (item) => item.takeRet);
  // For each enqueue row, track whether it has been ordered and how many of the two sweeps have passed it.
  const [gone, passed] = [new Uint8Array(rows), new Uint8Array(rows)];
  const ready: Item[] = [];
  const pass = (item: Item): void => {
    if ((passed[item.put] as number)++ === 1) ready.push(item);
  };
  let [p, t] = [0, 0];
  for (let at = 0; at < items.length; at++) {
    while (gone[(putRets[p] as Item).put] === 1) p++;
    while (gone[(takeRets[t] as Item).put] === 1) t++;
    putCall.until((putRets[p] as Item).putRet, pass);
    takeCall.until((takeRets[t] as Item).takeRet, pass);
    const next = ready[at];
    if (next === undefined) return undefined;
    gone[next.put] = 1;
  }
  return ready;
}

/**
 * Interleaves the enqueues and dequeues, each in item order, so that real-time order is preserved. Returns undefined if
 * that is impossible.
 */
function weave(line: readonly Item[], rows: number): number[] | undefined {
  const takes = line.filter(({ take }) => take !== -1);
  const putRets = sortedBy(line, (item) => item.putRet);
  const takeRets = sortedBy(takes, (item) => item.takeRet);
  const placed = new Uint8Array(rows);
  const order: number[] = [];
  const place = (row: number): void => {
    placed[row] = 1;
    order.push(row);
  };
  let [p, t, putAt, takeAt] = [0, 0, 0, 0];
  while (p < line.length || t < takes.length) {
    while (placed[putRets[putAt]?.put ?? -1] === 1) putAt++;
    while (placed[takeRets[takeAt]?.take ?? -1] === 1) takeAt++;
    const before = Math.min(
      putRets[putAt]?.putRet ?? Infinity,
      takeRets[takeAt]?.takeRet ?? Infinity,
    );
    const take = takes[t];
    const put = line[p];
    if (take !== undefined && placed[take.put] === 1 && take.takeCall <= before) {
      place(take.take);
      t++;
    } else if (
      put !== undefined &&
      put.putCall <= before &&
      (put.put !== put.take || take === put)
    ) {
      place(put.put);
      p++;
      // This item represents an observation of the empty queue, so it is enqueued and dequeued at once.
      if (put.put === put.take) t++;
    } else return undefined;
  }
  return order;
}

function sortedBy(items: readonly Item[], rank: (item: Item) => number): Item[] {
  // Compare for equality first, because Infinity - Infinity is NaN.
  return items.toSorted((x, y) => (rank(x) === rank(y) ? 0 : rank(x) - rank(y)));
}

/** Visits each item once, in rank order, as the limit increases. */
class Sweep {
  readonly #sorted: readonly Item[];
  readonly #rank: (item: Item) => number;
  #at = 0;

  constructor(items: readonly Item[], rank: (item: Item) => number) {
    this.#sorted = sortedBy(items, rank);
    this.#rank = rank;
  }

  until(limit: number, pass: (item: Item) => void): void {
    for (; this.#at < this.#sorted.length; this.#at++) {
      const next = this.#sorted[this.#at] as Item;
      if (this.#rank(next) > limit) return;
      pass(next);
    }
  }
}
