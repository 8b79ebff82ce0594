/** Tests whether the results in a history fit a name that is proposed for one of its operations. */
import type { Value } from '../base/operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import { ValueIndex } from './value-index.ts';

/** Returns `proposed`, or `add` instead of `write`, if the operation `name` behaves like it. `proposed` is one of `pair`. */
export function findFittingName(
  events: readonly HistoryEvent[],
  name: string,
  proposed: string,
  pair: readonly [update: string, read: string],
): string | undefined {
  if (pair[0] === 'acquire') return proposed;
  const [update, read] = pair.map((f) => (f === proposed ? name : f));
  const written = new ValueIndex();
  const sums = new Set<Value>();
  let sum = 0;
  const fits = { values: true, collections: true, numbers: true };
  let hasSum = false;
  // A dequeue or a pop returns an element at most as often as it was inserted.
  const unread: number[] = [];
  for (const { f, type, value, result = value } of events) {
    if (f === update && type === 'invoke') changeCount(unread, written.add(value), 1);
    if (f === update && type === 'ok' && typeof value === 'number') sums.add((sum += value));
    if (f !== read || type !== 'ok' || isInitial(result)) continue;
    fits.values &&=
      written.has(result) &&
      (pair[1] === 'read' || changeCount(unread, written.find(result), -1) >= 0);
    fits.collections &&= Array.isArray(result) && result.every((each: Value) => written.has(each));
    fits.numbers &&= typeof result === 'number';
    // Concurrent adds leave many sums possible, so only the last read that is no written value must match one.
    if (!written.has(result)) hasSum = sums.has(result);
  }
  // Reads that show nothing fit any name, and would refute it.
  const reads = events.filter(({ f, type }) => f === read && type === 'ok');
  if (reads.length > 0 && reads.every(({ value, result = value }) => isInitial(result)))
    return undefined;
  if (fits.values) return proposed;
  return proposed === 'write' && (fits.collections || (fits.numbers && hasSum)) ? 'add' : undefined;
}

function changeCount(counts: number[], id: number, change: number): number {
  return (counts[id] = (counts[id] ?? 0) + change);
}

/** Returns whether a result may show an empty collection or an absent key, alone or in a `[key value]` pair. */
function isInitial(result: Value): boolean {
  return (
    result === null ||
    result === 0 ||
    (Array.isArray(result) && (result.length === 0 || result[1] === null))
  );
}
