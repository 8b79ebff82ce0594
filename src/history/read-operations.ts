/** Reads some or all operations of a columnar history again, as objects. */
import type { HistoryEvent } from './event.ts';
import { fileChangedError, readEvents } from './columnar/read-columnar.ts';
import { type ReadOptions, readHistory } from './read.ts';

/**
 * Returns, in order, the operations whose invocations have the given event indices. `all` is the total number of
 * operations. A few operations are extracted selectively, but for a majority it is faster to parse the whole file.
 * Throws a `UserError` if the file has changed.
 */
export async function readOperations(
  path: string,
  wanted: ReadonlySet<number>,
  all: number,
  options: ReadOptions = {},
): Promise<readonly HistoryEvent[]> {
  if (2 * wanted.size < all) return readEvents(path, wanted, options);
  const { history } = await readHistory(path, options);
  const open = new Set<number | string>();
  let missing = wanted.size;
  const events = history.events.filter(({ type, process, index }) => {
    if (type !== 'invoke') return open.delete(process);
    if (!wanted.has(index)) return false;
    open.add(process);
    missing--;
    return true;
  });
  if (missing > 0) throw fileChangedError(path);
  return events;
}
