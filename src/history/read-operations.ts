/** Reads selected operations of a history file again as objects, after the file has been checked in columnar form. */
import type { HistoryEvent } from './event.ts';
import { fileChangedError, readEvents } from './read-columnar.ts';
import { type ReadOptions, readHistory } from './read.ts';

/**
 * Returns, in order, the operations whose invocations have the given event indices. `all` is the total number of
 * operations. A few operations are extracted selectively, but for a majority it is faster to parse the whole file.
 * Throws a `UserError` if the file has changed.
 */
export async function readOperations(
  path: string,
  wanted: ReadonlySet<number>,
  total: number,
  options: ReadOptions = {},
): Promise<readonly HistoryEvent[]> {
  if (2 * wanted.size < total) return readEvents(path, wanted, options);
  const { history } = await readHistory(path, options);
  const selectedProcesses = new Set<number | string>();
  let missing = wanted.size;
  const events = history.events.filter(({ type, process, index }) => {
    if (type !== 'invoke') return selectedProcesses.delete(process);
    if (!wanted.has(index)) return false;
    selectedProcesses.add(process);
    missing--;
    return true;
  });
  if (missing > 0) throw fileChangedError(path);
  return events;
}
