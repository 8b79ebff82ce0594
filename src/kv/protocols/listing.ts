/**
 * Sorts a replica's keys incrementally for a state transfer. Sorting a million keys at once would block the replica,
 * including its lease renewal, for seconds. Keys are sorted in batches (runs), and each chunk merges only as much as it
 * needs. A run holds positions instead of keys, so that even a full replica has the memory for a transfer.
 *
 * A key that is first written later in the epoch is not listed; it reaches the joining node through normal replication.
 */
import type { Key } from '../../base/operation.ts';

/** The number of keys sorted in one step, which takes about two milliseconds. */
export const RUN_KEYS = 4096;

/** A table in which each key keeps its position, which is its row, until the epoch ends. */
export interface ListedTable {
  readonly size: number;
  readonly rowCount: number;
  /** Returns undefined for a row without a key. */
  keyAt(row: number): Key | undefined;
}

export interface Listing {
  readonly epoch: number;
  readonly table: ListedTable;
  readonly runs: Run[];
  isComplete: boolean;
}

/** A sorted batch of keys. It remembers where the last merge stopped, because the next one usually continues there. */
interface Run {
  /** The positions of the keys in the table, in byte order of the keys. */
  readonly indexes: Uint32Array;
  at: number;
  /** The keys at `at` and before it, if they exist. */
  key: Key | undefined;
  previous: Key | undefined;
}

export function newListing(epoch: number, table: ListedTable): Listing {
  return { epoch, table, runs: [], isComplete: false };
}

/** Sorts the next batch of keys. Returns true if all keys have been sorted. */
export function extendListing(listing: Listing, runKeys = RUN_KEYS): boolean {
  const { table, runs } = listing;
  if (listing.isComplete) return true;
  const start = runs.length * runKeys;
  const length = Math.min(runKeys, table.rowCount - start);
  const sorted: { row: number; key: Key }[] = [];
  for (let row = start; row < start + length; row++) {
    const key = table.keyAt(row);
    if (key !== undefined) sorted.push({ row, key });
  }
  sorted.sort((a, b) => compareKeys(a.key, b.key));
  const indexes = Uint32Array.from(sorted, ({ row }) => row);
  runs.push({ indexes, at: 0, key: sorted[0]?.key, previous: undefined });
  listing.isComplete = length < runKeys;
  return listing.isComplete;
}

/** Merges the sorted batches lazily, yielding the keys that follow `cursor`, or all keys if it is null. */
export function* keysAfter({ table, runs }: Listing, cursor: Key | null): Generator<Key, void> {
  for (const run of runs) seek(table, run, cursor);
  const heap = runs
    .filter(({ key }) => key !== undefined)
    .sort((a, b) => compareKeys(currentKey(a), currentKey(b)));
  for (let head = heap[0]; head !== undefined; head = heap[0]) {
    yield currentKey(head);
    head.previous = head.key;
    head.key = readKey(table, head, ++head.at);
    if (head.key === undefined) {
      const last = heap.pop() as Run;
      if (heap.length > 0) heap[0] = last;
    }
    siftDown(heap);
  }
}

function currentKey({ key }: Run): Key {
  return key as Key;
}

function readKey(table: ListedTable, { indexes }: Run, at: number): Key | undefined {
  const index = indexes[at];
  return index === undefined ? undefined : table.keyAt(index);
}

/** Restores the min-heap property by sifting the root down. */
function siftDown(heap: Run[]): void {
  for (let at = 0; ;) {
    let smallestIndex = at;
    for (const child of [2 * at + 1, 2 * at + 2]) {
      const head = heap[child];
      if (head !== undefined && currentKey(head) < currentKey(heap[smallestIndex] as Run))
        smallestIndex = child;
    }
    if (smallestIndex === at) return;
    [heap[at], heap[smallestIndex]] = [heap[smallestIndex] as Run, heap[at] as Run];
    at = smallestIndex;
  }
}

/** Compares two keys in byte order. Keys are Latin-1 strings, so comparing code units compares bytes. */
function compareKeys(a: Key, b: Key): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Moves a run to its first key that follows `cursor`. */
function seek(table: ListedTable, run: Run, cursor: Key | null): void {
  const follows = (key: Key | undefined): boolean =>
    key === undefined || cursor === null || key > cursor;
  if (follows(run.key) && (run.at === 0 || !follows(run.previous))) return;
  let low = 0;
  let high = run.indexes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (follows(readKey(table, run, middle))) high = middle;
    else low = middle + 1;
  }
  run.at = low;
  run.key = readKey(table, run, low);
  run.previous = readKey(table, run, low - 1);
}
