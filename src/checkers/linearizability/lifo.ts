/**
 * Checks stacks in which each element is pushed once.
 *
 * An element is definitely present from the return of its push to the invocation of its pop. Overlapping intervals
 * merge into *periods* in which the stack is never empty, so one element must stay at the bottom throughout each period:
 * its push must be invoked before the period starts, and its pop must return after the period ends. Any such element
 * will do, because it can enclose every linearization of the others. Removing it splits the period into shorter ones,
 * which are checked in the same way. The history is linearizable if and only if every period has a bottom element.
 *
 * Indeterminate pops are assigned greedily to the elements that must have been removed. The assignment may be wrong, so
 * the history is reported as invalid only if the elements that completed pops returned have no order on their own.
 * Otherwise, the algorithm does not apply.
 */
import { sortByKey } from '../../base/sort-indices.ts';
import { Heap } from '../../base/heap.ts';
import { IntList } from '../../base/int-list.ts';
import { NEVER } from '../calls.ts';
import { type SearchResult, notApplicable } from './conflict.ts';
import { IntervalCounts } from './interval-counts.ts';
import { type QueueItems, UNRETURNED } from './queue-items.ts';
import { LinearizationPoints } from './ranks.ts';

export function checkLifo(items: QueueItems): SearchResult {
  if (items.lost.length === 0) return linearize(items, items.elements);
  const popped = items.elements.filter((item) => items.take[item] !== -1);
  const deadlines = findDeadlines(items, popped);
  const isAssigned = items.assignToIndeterminate((item) => deadlines[item] as number) === undefined;
  const result = isAssigned ? linearize(items, items.elements) : undefined;
  if (result?.type === 'valid') return result;
  const relaxed = linearize(items, popped);
  return relaxed.type === 'invalid'
    ? relaxed
    : notApplicable('the effects of the indeterminate pops require a search');
}

/**
 * Returns the time by which each element without a known pop must be gone: when the stack is observed to be empty, or
 * when an element that is definitely below it has been popped.
 */
function findDeadlines(items: QueueItems, popped: Int32Array): Int32Array {
  const { putCall, putRet, takeCall, takeRet } = items;
  const deadlines = new Int32Array(putCall.length);
  const byReturn = sortByKey(popped, putRet);
  const below = new Heap(takeRet);
  let next = 0;
  for (const item of items.elements.filter((each) => items.take[each] === -1)) {
    const invoked = putCall[item] as number;
    const returned = putRet[item] as number;
    for (; next < byReturn.length && (putRet[byReturn[next] as number] as number) < invoked; next++)
      if ((takeCall[byReturn[next] as number] as number) > invoked)
        below.push(byReturn[next] as number);
    let deadline = NEVER;
    const retained: number[] = [];
    while (below.size > 0 && deadline === NEVER) {
      const other = below.pop();
      if ((takeCall[other] as number) > invoked) retained.push(other);
      if ((takeCall[other] as number) > returned) deadline = takeRet[other] as number;
    }
    for (const other of retained) below.push(other);
    deadlines[item] = Math.min(deadline, items.emptyAfter(item));
  }
  return deadlines;
}

function linearize(items: QueueItems, elements: Int32Array): SearchResult {
  const { empties, put, take, putRet, takeCall } = items;
  const points = new LinearizationPoints(put.length);
  const stored = new IntList(elements.length);
  for (let i = 0; i < elements.length; i++) {
    const item = elements[i] as number;
    if ((putRet[item] as number) < (takeCall[item] as number)) stored.push(item);
    else {
      // An element whose push and pop overlap can be popped immediately, whatever the stack holds.
      points.add(put[item] as number, takeCall[item] as number);
      points.add(take[item] as number, takeCall[item] as number);
    }
  }
  for (const item of empties) points.add(take[item] as number, takeCall[item] as number);
  return nestElements(items, stored.view(), points) ?? { type: 'valid', order: points.order() };
}

/** Adds the pushes and pops of `stored` to `points`, or returns the result for a period that has no bottom element. */
function nestElements(
  items: QueueItems,
  stored: Int32Array,
  points: LinearizationPoints,
): SearchResult | undefined {
  const { put, take, putCall, putRet, takeCall, takeRet } = items;
  const counts = new IntervalCounts(items.ranks.events, stored, putRet, takeCall);
  const byReturn = sortByKey(stored, putRet);
  /** The time at which each element is popped. It is 0 until the element has been pushed. */
  const popTime = new Int32Array(put.length);
  const pushed = new IntList(stored.length);
  const pending = new IntList();
  for (let first = 0, invoked = 0; pushed.length < stored.length;) {
    while (popTime[byReturn[first] as number] !== 0) first++;
    const start = putRet[byReturn[first] as number] as number;
    const end = counts.firstGap(start);
    while (invoked < stored.length && (putCall[stored[invoked] as number] as number) < start)
      pending.push(stored[invoked++] as number);
    let kept = 0;
    for (let i = 0; i < pending.length; i++) {
      const item = pending.items[i] as number;
      if ((putRet[item] as number) > end || (takeRet[item] as number) < Math.min(end, UNRETURNED))
        pending.items[kept++] = item;
      else {
        counts.remove(putRet[item] as number, takeCall[item] as number);
        points.add(put[item] as number, start);
        popTime[item] = end;
        pushed.push(item);
      }
    }
    if (kept === pending.length)
      return reportPeriod(
        items,
        byReturn.filter((item) => popTime[item] === 0),
        start,
        end,
      );
    pending.length = kept;
  }
  for (let i = pushed.length - 1; i >= 0; i--) {
    const item = pushed.items[i] as number;
    if (popTime[item] !== NEVER) points.add(take[item] as number, popTime[item] as number);
  }
  return undefined;
}

/** Returns the result for a period without a bottom element. The fewest elements that span it have none either. */
function reportPeriod(
  items: QueueItems,
  remaining: Int32Array,
  start: number,
  end: number,
): SearchResult {
  const [put, op, ...others] = items.rows(items.cover(remaining, start, end) ?? []) as [
    number,
    number,
    ...number[],
  ];
  return { type: 'invalid', conflict: { kind: 'buried', op, held: [put, ...others] } };
}
