/**
 * Determines when each element of a queue or stack was inserted and removed, and when each empty dequeue could have
 * taken effect.
 *
 * *Empty dequeues*: an element is definitely present from the return of its enqueue to the invocation of its dequeue.
 * An empty dequeue is legal if no element is definitely present at some instant between its invocation and its return.
 */
import { sortByKey } from '../../base/sort-indices.ts';
import { IntList } from '../../base/int-list.ts';
import type { Value } from '../../base/operation.ts';
import { type Call, NEVER, isIndeterminate, isPut } from '../calls.ts';
import type { Inapplicable } from '../columns.ts';
import type { Conflict } from './conflict.ts';
import { ValueIndex } from '../value-index.ts';
import { QueueItems } from './queue-items.ts';

/**
 * Returns the queue's elements and empty dequeues, a conflict that holds for any order of the elements, or the reason
 * why the queue algorithm does not apply.
 */
export function analyzeQueue(
  calls: readonly Call[],
): QueueItems | { readonly conflict: Conflict } | Inapplicable {
  const items = new QueueItems(calls);
  const ids = new ValueIndex(calls.length);
  const dequeues: Dequeues = { rows: new IntList(calls.length), values: [] };
  const emptyDequeues: number[] = [];
  for (let row = 0; row < calls.length; row++) {
    const call = calls[row] as Call;
    if (call.end?.type === 'fail') continue;
    if (isPut(call)) {
      const count = ids.size;
      if (ids.add(call.invoke.value) < count)
        return { unsupported: 'an element is inserted twice' };
      items.addElement(row);
    } else if (isIndeterminate(call)) items.lost.push(row);
    else if (call.end?.value === null) emptyDequeues.push(row);
    else dequeues.values[dequeues.rows.push(row)] = call.end?.value as Value;
  }
  const conflict = matchDequeues(items, dequeues, ids) ?? placeEmpties(items, emptyDequeues);
  return conflict === undefined ? items : { conflict };
}

/** The dequeues that returned an element, and these elements. */
interface Dequeues {
  readonly rows: IntList;
  readonly values: Value[];
}

/** Checks that every dequeued element was enqueued early enough and is dequeued only once. */
function matchDequeues(
  items: QueueItems,
  { rows, values }: Dequeues,
  ids: ValueIndex,
): Conflict | undefined {
  for (let i = 0; i < rows.length; i++) {
    const row = rows.items[i] as number;
    const item = ids.find(values[i] as Value);
    if (item === -1) return { kind: 'phantom', op: row };
    const first = items.take[item] as number;
    if (first !== -1) return { kind: 'taken-twice', first, second: row };
    if (items.returnTime(row) < (items.putCall[item] as number))
      return { kind: 'inverted', before: items.put[item] as number, after: row, links: [] };
    items.recordTake(item, row);
  }
  items.selectElements();
  return undefined;
}

/**
 * Finds, for each empty dequeue, the earliest instant at which the queue could have been empty under any outcome of
 * the indeterminate dequeues.
 */
function placeEmpties(items: QueueItems, rows: readonly number[]): Conflict | undefined {
  if (rows.length === 0) return undefined;
  const isOccupied = findOccupiedRanks(items);
  const { call, ret } = items.ranks;
  let rank = 0;
  for (const row of rows) {
    rank = Math.max(rank, call[row] as number);
    while (isOccupied[rank] === 1) rank++;
    if (rank >= (ret[row] as number))
      return { kind: 'not-empty', op: row, held: rowsKeepingNonEmpty(items, row) };
    items.addEmpty(row, 2 * rank + 1);
  }
  return undefined;
}

/** Flags each event after which the queue cannot be empty. */
function findOccupiedRanks({
  elements,
  lost,
  take,
  putRet,
  takeCall,
  ranks,
}: QueueItems): Uint8Array {
  // The change in the element count at each event is computed separately for elements that are dequeued later and for
  // those with no known dequeue.
  const dequeuedLater = new Int32Array(ranks.events);
  const neverDequeued = new Int32Array(ranks.events);
  for (let i = 0; i < elements.length; i++) {
    const item = elements[i] as number;
    const from = (putRet[item] as number) >> 1;
    const to = (takeCall[item] as number) >> 1;
    if (take[item] === -1) (neverDequeued[from] as number)++;
    else if (from < to) {
      (dequeuedLater[from] as number)++;
      (dequeuedLater[to] as number)--;
    }
  }
  for (const row of lost) (neverDequeued[ranks.call[row] as number] as number)--;
  const isOccupied = new Uint8Array(ranks.events);
  for (let rank = 0, later = 0, never = 0; rank < ranks.events; rank++) {
    later += dequeuedLater[rank] as number;
    never += neverDequeued[rank] as number;
    if (later > 0 || never > 0) isOccupied[rank] = 1;
  }
  return isOccupied;
}

/** Returns the enqueues and dequeues of elements that together keep the queue non-empty throughout an operation. */
function rowsKeepingNonEmpty(items: QueueItems, row: number): number[] {
  const { putRet, takeCall } = items;
  const from = items.callTime(row);
  const to = items.returnTime(row);
  const overlaps = (item: number): boolean =>
    (putRet[item] as number) < Math.min(takeCall[item] as number, to) &&
    (takeCall[item] as number) > from;
  const overlapping = sortByKey(items.elements.filter(overlaps), putRet);
  const cover = items.cover(overlapping, from, to);
  // If indeterminate dequeues may have removed some elements, only the full set proves that the queue was non-empty.
  const mayBeGone = (item: number): boolean => takeCall[item] === NEVER && items.lost.length > 0;
  return items.rows(cover === undefined || cover.some(mayBeGone) ? overlapping : cover);
}
