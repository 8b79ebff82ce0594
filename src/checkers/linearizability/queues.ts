/**
 * Checks unordered queues, FIFO queues (`fifo.ts`) and stacks (`lifo.ts`) in O(n log n), provided that each element is
 * inserted once. `queue-analysis.ts` collects the facts about each element.
 *
 * In an unordered queue the elements are independent, so each one is kept in the queue for as short a time as possible.
 */
import type { Value } from '../../base/operation.ts';
import type { Call } from '../calls.ts';
import { isEmptyList } from '../models/append-list.ts';
import { type SearchResult, notApplicable } from './conflict.ts';
import { checkFifo } from './fifo.ts';
import { checkLifo } from './lifo.ts';
import { analyzeQueue } from './queue-analysis.ts';
import type { QueueItems } from './queue-items.ts';
import { LinearizationPoints } from './ranks.ts';

/** Checks an initially empty queue or stack and builds a linearization. `bag` is an unordered queue. */
export function checkQueue(
  calls: readonly Call[],
  initial: Value,
  kind: 'queue' | 'bag' | 'stack',
): SearchResult {
  const objectName = kind === 'stack' ? 'the stack' : 'the queue';
  if (!isEmptyList(initial)) return notApplicable(`${objectName} is not initially empty`);
  const items = analyzeQueue(calls);
  if ('unsupported' in items) return notApplicable(items.unsupported);
  if ('conflict' in items) return { type: 'invalid', conflict: items.conflict };
  if (kind === 'stack') return checkLifo(items);
  return kind === 'queue' ? checkFifo(items) : checkBag(items);
}

/** Linearizes each enqueue as late as possible and each dequeue as early as possible. */
function checkBag(items: QueueItems): SearchResult {
  const { elements, empties, put, take, putRet, takeCall } = items;
  if (items.assignToIndeterminate((item) => items.emptyAfter(item)) !== undefined)
    return notApplicable('the queue algorithm found no valid order for the elements');
  const points = new LinearizationPoints(put.length);
  for (let i = 0; i < elements.length; i++) {
    const item = elements[i] as number;
    points.add(put[item] as number, Math.min(putRet[item] as number, takeCall[item] as number));
    if (take[item] !== -1) points.add(take[item] as number, takeCall[item] as number);
  }
  for (const item of empties) points.add(take[item] as number, takeCall[item] as number);
  return { type: 'valid', order: points.order() };
}
