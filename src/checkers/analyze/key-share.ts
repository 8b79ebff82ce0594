/**
 * A work queue of keys that need a search, held in shared memory to avoid copying. Threads claim batches with an atomic
 * counter. Each thread publishes its position, which stays readable after the thread is terminated.
 */
import { type Columns, type PerOperation, partOf } from '../columns.ts';
import type { ColumnsAsk } from '../judge-columns.ts';
import type { CheckProgress } from '../linearizable.ts';
import type { Reached } from '../linearizability/wgl.ts';
import type { PackedKey } from '../packed-columns.ts';

/**
 * The queue contains only plain data and shared memory, so it can be posted to a thread. A task is one key, and the
 * columns of all tasks are concatenated.
 */
export interface KeyShare extends PerOperation {
  /** The event index of each operation. */
  readonly event: Int32Array;
  /** Each task has an end offset (`ends`), a number of distinct values (`sizes`) and a self-check flag (`plant`). */
  readonly ends: Int32Array;
  readonly sizes: Int32Array;
  /** The self-check flags are all cleared once any key is found invalid. */
  readonly plant: Uint8Array;
  readonly keys: readonly PackedKey['key'][];
  /** The end offset of each batch in the task list. */
  readonly batches: Int32Array;
  /** The index of the next batch, followed by the number of completed tasks. */
  readonly counters: Int32Array;
  /**
   * Three integers per thread: its task index plus one (0 if idle), the row that its search has reached, and the number
   * of concurrent operations there.
   */
  readonly places: Int32Array;
  readonly ask: ColumnsAsk;
  /** The total number of keys, and the number checked before the rest were shared. */
  readonly of: number;
  readonly done: number;
}

export interface SharedKey extends Pick<PackedKey, 'key' | 'columns'> {
  readonly plant: boolean;
}

/**
 * The number of operations per batch. Small histories use smaller batches, so that each thread gets
 * `MIN_BATCHES_PER_THREAD` of them.
 */
const BATCH = 2000;
const BATCHES = 8;

/** Copies the keys into shared memory in the given order. */
export function shareKeys(
  keys: readonly SharedKey[],
  event: Int32Array,
  threads: number,
  told: Pick<KeyShare, 'ask' | 'of' | 'done'>,
): KeyShare {
  const n = keys.reduce((sum, { columns }) => sum + columns.n, 0);
  const numbers = (length: number): Int32Array => new Int32Array(new SharedArrayBuffer(4 * length));
  const share = {
    f: new Uint8Array(new SharedArrayBuffer(n)),
    a: numbers(n),
    b: numbers(n),
    call: numbers(n),
    ret: numbers(n),
    row: numbers(n),
    event: numbers(n),
    ends: numbers(keys.length),
    sizes: numbers(keys.length),
    plant: new Uint8Array(new SharedArrayBuffer(keys.length)),
    keys: keys.map(({ key }) => key),
    batches: batchesOf(keys, Math.min(BATCH, n / (BATCHES * threads))),
    counters: numbers(2),
    places: numbers(3 * threads),
    ...told,
  };
  let from = 0;
  for (const [task, { columns, plant }] of keys.entries()) {
    for (const name of ['f', 'a', 'b', 'call', 'ret', 'row'] as const)
      share[name].set(columns[name].subarray(0, columns.n), from);
    for (const row of columns.row) share.event[from++] = event[row] as number;
    share.ends[task] = from;
    share.sizes[task] = columns.size;
    share.plant[task] = plant ? 1 : 0;
  }
  return share;
}

function batchesOf(keys: readonly SharedKey[], size: number): Int32Array {
  const ends: number[] = [];
  let operations = 0;
  for (const [task, { columns }] of keys.entries()) {
    operations += columns.n;
    if (operations < size && task < keys.length - 1) continue;
    ends.push(task + 1);
    operations = 0;
  }
  return Int32Array.from(ends);
}

/** Atomically claims the next batch and returns its tasks, or an empty array if none remain. */
export function takeBatch({ counters, batches }: KeyShare): number[] {
  const batch = Atomics.add(counters, 0, 1);
  const end = batches[batch];
  if (end === undefined) return [];
  const from = batch === 0 ? 0 : (batches[batch - 1] as number);
  return Array.from({ length: end - from }, (_, i) => from + i);
}

/** Returns a view of one task's columns. The view has value IDs but not the values themselves. */
export function columnsOf(share: KeyShare, task: number): Columns {
  const [from, end] = [startOf(share, task), share.ends[task] as number];
  return {
    n: end - from,
    ...partOf(share, from, end),
    size: share.sizes[task] as number,
    values: [],
  };
}

function startOf({ ends }: KeyShare, task: number): number {
  return task === 0 ? 0 : (ends[task - 1] as number);
}

export function countJudged({ counters }: KeyShare): void {
  Atomics.add(counters, 1, 1);
}

/** Publishes a thread's current task and position. Omitting `task` marks the thread as idle. */
export function leaveWord(
  { places }: KeyShare,
  thread: number,
  task = -1,
  { at, width }: Reached = { at: -1, width: 0 },
): void {
  places.set([task + 1, at, width], 3 * thread);
}

/** Returns the position that a thread last published, or undefined if it is idle. */
export function placeOf(
  { places }: KeyShare,
  thread: number,
): { readonly task: number; readonly reached: Reached | undefined } | undefined {
  const [task = 0, at = -1, width = 0] = places.subarray(3 * thread, 3 * thread + 3);
  if (task === 0) return undefined;
  return { task: task - 1, reached: at < 0 ? undefined : { at, width } };
}

/** Returns the overall progress, using the position of the thread with the earliest task. */
export function progressOf(share: KeyShare): CheckProgress {
  const threads = [...Array(share.places.length / 3).keys()];
  const [place] = threads
    .flatMap((thread) => placeOf(share, thread) ?? [])
    .filter(({ reached }) => reached !== undefined)
    .sort((x, y) => x.task - y.task);
  const common = { done: share.done + (share.counters[1] as number), of: share.of };
  if (place?.reached === undefined) return common;
  const { task, reached } = place;
  const rows = share.row.subarray(startOf(share, task), share.ends[task]);
  const event = share.event[startOf(share, task) + rows.indexOf(reached.at)] as number;
  return { ...common, key: share.keys[task], event, width: reached.width };
}
