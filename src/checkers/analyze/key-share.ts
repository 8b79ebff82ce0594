/**
 * Keys that still have to be searched, in memory that threads share, so that nothing is copied. A counter gives each
 * thread its next batch. Each thread writes down its place, which others can read even after it was ended.
 */
import { type Columns, type PerOperation, partOf } from '../columns.ts';
import type { ColumnsAsk } from '../judge-columns.ts';
import type { CheckProgress } from '../linearizable.ts';
import type { Reached } from '../linearizability/wgl.ts';
import type { PackedKey } from '../packed-columns.ts';

/**
 * Plain data and shared memory: a message carries it to a thread. It holds the columns of all tasks (a task is one
 * key), one after the other.
 */
export interface KeyShare extends PerOperation {
  /** Event number of each operation. */
  readonly event: Int32Array;
  /** For each task: the end of its operations, the number of its values, and whether to plant violations. */
  readonly ends: Int32Array;
  readonly sizes: Int32Array;
  /** 0 for all once a key was found invalid. */
  readonly plant: Uint8Array;
  readonly keys: readonly PackedKey['key'][];
  /** For each batch: the end of its tasks. */
  readonly batches: Int32Array;
  /** Number of the next batch, and number of tasks judged. */
  readonly counters: Int32Array;
  /** For each thread: its task + 1 (0: none), the row that its search is at, and the operations open there. */
  readonly places: Int32Array;
  readonly ask: ColumnsAsk;
  /** Number of keys in the history, and of those judged before the rest was shared. */
  readonly of: number;
  readonly done: number;
}

export interface SharedKey extends Pick<PackedKey, 'key' | 'columns'> {
  readonly plant: boolean;
}

/** Operations in a batch. Small histories have smaller batches, so that each thread gets this many. */
const BATCH = 2000;
const BATCHES = 8;

/** Lays out the keys in the order given. */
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

/** The tasks of the next batch, which nobody else gets; none: all are taken. */
export function takeBatch({ counters, batches }: KeyShare): number[] {
  const batch = Atomics.add(counters, 0, 1);
  const end = batches[batch];
  if (end === undefined) return [];
  const from = batch === 0 ? 0 : (batches[batch - 1] as number);
  return Array.from({ length: end - from }, (_, i) => from + i);
}

/** One task's columns, without a copy. Values have no names here. */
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

/** Writes down which task a thread is at, and how far it has come; without a task: that it has none. */
export function leaveWord(
  { places }: KeyShare,
  thread: number,
  task = -1,
  { at, width }: Reached = { at: -1, width: 0 },
): void {
  places.set([task + 1, at, width], 3 * thread);
}

/** The place that a thread wrote down last; undefined: it has no task. */
export function placeOf(
  { places }: KeyShare,
  thread: number,
): { readonly task: number; readonly reached: Reached | undefined } | undefined {
  const [task = 0, at = -1, width = 0] = places.subarray(3 * thread, 3 * thread + 3);
  if (task === 0) return undefined;
  return { task: task - 1, reached: at < 0 ? undefined : { at, width } };
}

/** Progress of the whole check. Its place is that of the thread with the earliest task. */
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
