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
import { sortByKey } from '../../base/sort-indices.ts';
import { firstWhere } from '../../base/first-where.ts';
import { IntList } from '../../base/int-list.ts';
import { NEVER } from '../calls.ts';
import { type SearchResult, type Conflict, notApplicable } from './conflict.ts';
import type { QueueItems } from './queue-items.ts';

export function checkFifo(items: QueueItems): SearchResult {
  const leftBehind = assignOvertaken(items);
  if (leftBehind !== undefined) return { type: 'invalid', conflict: leftBehind };
  const all = new Int32Array(items.elements.length + items.empties.length);
  all.set(items.elements);
  all.set(items.empties, items.elements.length);
  const returns = { put: sortByKey(all, items.putRet), take: sortByKey(all, items.takeRet) };
  const ordering = orderItems(items, all, returns);
  const order = ordering && interleave(items, ordering, returns);
  if (order !== undefined) return { type: 'valid', order };
  const conflict = findOvertaken(items);
  return conflict === undefined
    ? notApplicable('the queue algorithm found no valid order for the elements')
    : { type: 'invalid', conflict };
}

/** All items, sorted by the return of their enqueue and by the return of their dequeue. */
interface ReturnOrders {
  readonly put: Int32Array;
  readonly take: Int32Array;
}

/**
 * Assigns to indeterminate dequeues the elements that were overtaken, or that were enqueued before the queue was
 * observed to be empty.
 */
function assignOvertaken(items: QueueItems): Conflict | undefined {
  if (items.lost.length === 0) return undefined;
  const findOvertaker = indexOvertakers(items);
  const unassigned = items.assignToIndeterminate((item) =>
    Math.min(items.takeRet[findOvertaker(item)] ?? NEVER, items.emptyAfter(item)),
  );
  if (unassigned === undefined) return undefined;
  const op = items.take[findOvertaker(unassigned)];
  return op === undefined
    ? undefined
    : { kind: 'left-behind', first: items.put[unassigned] as number, op };
}

/** Returns a function that maps an element to the earliest dequeued element among those enqueued after it, or -1. */
function indexOvertakers({
  elements,
  putCall,
  putRet,
  takeRet,
}: QueueItems): (item: number) => number {
  const earliestDequeued = new Int32Array(elements.length + 1).fill(-1);
  for (let i = elements.length - 1, earliestReturn = NEVER; i >= 0; i--) {
    const item = elements[i] as number;
    const isEarlier = (takeRet[item] as number) < earliestReturn;
    earliestDequeued[i] = isEarlier ? item : (earliestDequeued[i + 1] as number);
    if (isEarlier) earliestReturn = takeRet[item] as number;
  }
  return (item) =>
    earliestDequeued[
      firstWhere(
        elements.length,
        (i) => (putCall[elements[i] as number] as number) > (putRet[item] as number),
      )
    ] as number;
}

/** Finds x and y such that x was enqueued before y, but y was dequeued before the dequeue of x was invoked. */
function findOvertaken(items: QueueItems): Conflict | undefined {
  const { elements, put, take, putCall, putRet, takeCall, takeRet } = items;
  const byEnqueueReturn = sortByKey(elements, putRet);
  let x = -1;
  let latestTakeCall = -1;
  let p = 0;
  for (let i = 0; i < elements.length; i++) {
    const y = elements[i] as number;
    for (; p < elements.length; p++) {
      const item = byEnqueueReturn[p] as number;
      if ((putRet[item] as number) > (putCall[y] as number)) break;
      if ((takeCall[item] as number) <= latestTakeCall) continue;
      x = item;
      latestTakeCall = takeCall[item] as number;
    }
    if ((takeRet[y] as number) < latestTakeCall)
      return {
        kind: 'overtaken',
        first: put[x] as number,
        second: put[y] as number,
        take: take[y] as number,
        left: take[x] as number,
      };
  }
  return undefined;
}

/** Sorts the items in an order that respects the precedence relation, or returns undefined if none exists. */
function orderItems(
  items: QueueItems,
  all: Int32Array,
  returns: ReturnOrders,
): Int32Array | undefined {
  const ordered = new Uint8Array(items.put.length);
  // An item is ready once both sweeps, over the enqueue and the dequeue invocations, have reached it.
  const reached = new Uint8Array(items.put.length);
  const ready = new IntList(all.length);
  const sweep = (sorted: Int32Array, time: Int32Array, from: number, limit: number): number => {
    let i = from;
    for (; i < sorted.length && (time[sorted[i] as number] as number) <= limit; i++)
      if ((reached[sorted[i] as number] as number)++ === 1) ready.push(sorted[i] as number);
    return i;
  };
  const byPutCall = sortByKey(all, items.putCall);
  const byTakeCall = sortByKey(all, items.takeCall);
  let p = 0;
  let t = 0;
  let putsReached = 0;
  let takesReached = 0;
  for (let at = 0; at < all.length; at++) {
    while (ordered[returns.put[p] as number] === 1) p++;
    while (ordered[returns.take[t] as number] === 1) t++;
    const putLimit = items.putRet[returns.put[p] as number] as number;
    const takeLimit = items.takeRet[returns.take[t] as number] as number;
    putsReached = sweep(byPutCall, items.putCall, putsReached, putLimit);
    takesReached = sweep(byTakeCall, items.takeCall, takesReached, takeLimit);
    if (at === ready.length) return undefined;
    ordered[ready.items[at] as number] = 1;
  }
  return ready.view();
}

/**
 * Interleaves the enqueues and dequeues, each in item order, so that real-time order is preserved. Returns undefined if
 * that is impossible.
 */
function interleave(
  items: QueueItems,
  ordering: Int32Array,
  returns: ReturnOrders,
): Int32Array | undefined {
  const { put, take, putCall, putRet, takeCall, takeRet } = items;
  const n = ordering.length;
  /** The number of each item's operations that are in the order: 1 after its enqueue and 2 after its dequeue. */
  const placed = new Uint8Array(put.length);
  const order = new IntList(put.length);
  for (let p = 0, t = 0, putAt = 0, takeAt = 0; ;) {
    while (t < n && take[ordering[t] as number] === -1) t++;
    if (p === n && t === n) return order.view();
    while (putAt < n && placed[returns.put[putAt] as number] !== 0) putAt++;
    while (takeAt < n && placed[returns.take[takeAt] as number] === 2) takeAt++;
    const earliestReturn = Math.min(
      putAt < n ? (putRet[returns.put[putAt] as number] as number) : NEVER,
      takeAt < n ? (takeRet[returns.take[takeAt] as number] as number) : NEVER,
    );
    if (t < p && (takeCall[ordering[t] as number] as number) <= earliestReturn) {
      const front = ordering[t++] as number;
      placed[front] = 2;
      order.push(take[front] as number);
      continue;
    }
    if (p === n) return undefined;
    const back = ordering[p] as number;
    // An observation of the empty queue is enqueued and dequeued at once, so all earlier items must have left.
    const isEmpty = put[back] === take[back];
    if ((putCall[back] as number) > earliestReturn || (isEmpty && t !== p)) return undefined;
    placed[back] = isEmpty ? 2 : 1;
    order.push(put[back] as number);
    p++;
    if (isEmpty) t++;
  }
}
