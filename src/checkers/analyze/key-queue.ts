/**
 * A work queue of keys that need a search, held in shared memory to avoid copying. Threads claim batches with an atomic
 * counter. Each thread publishes its position, which stays readable after the thread is terminated.
 */
import { type Columns, type PerOperation, sliceColumns } from '../columns.ts';
import type { KeyCheckOptions } from '../check-key-columns.ts';
import type { CheckProgress } from '../linearizable.ts';
import type { SearchPosition } from '../linearizability/wgl.ts';
import type { ColumnarKey } from '../split-columns.ts';

/**
 * The queue contains only plain data and shared memory, so it can be posted to a thread. A task is one key, and the
 * columns of all tasks are concatenated.
 */
export interface KeyQueue extends PerOperation {
  /** The event index of each operation. */
  readonly event: Int32Array;
  /** Each task has an end offset (`ends`), a number of distinct values (`sizes`) and a self-check flag (`plant`). */
  readonly ends: Int32Array;
  readonly sizes: Int32Array;
  /** The self-check flags are all cleared once any key is found invalid. */
  readonly selfCheck: Uint8Array;
  readonly keys: readonly ColumnarKey['key'][];
  /** The end offset of each batch in the task list. */
  readonly batches: Int32Array;
  /** The index of the next batch, followed by the number of completed tasks. */
  readonly counters: Int32Array;
  /**
   * Three integers per thread: its task index plus one (0 if idle), the row that its search has reached, and the number
   * of concurrent operations there.
   */
  readonly positions: Int32Array;
  readonly options: KeyCheckOptions;
  /** The total number of keys, and the number checked before the rest were shared. */
  readonly of: number;
  readonly done: number;
}

export interface SharedKey extends Pick<ColumnarKey, 'key' | 'columns'> {
  readonly selfCheck: boolean;
}

/**
 * The number of operations per batch. Small histories use smaller batches, so that each thread gets
 * `MIN_BATCHES_PER_THREAD` of them.
 */
const BATCH_SIZE = 2000;
const MIN_BATCHES_PER_THREAD = 8;

/** Copies the keys into shared memory in the given order. */
export function shareKeys(
  keys: readonly SharedKey[],
  event: Int32Array,
  threads: number,
  context: Pick<KeyQueue, 'options' | 'of' | 'done'>,
): KeyQueue {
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
    selfCheck: new Uint8Array(new SharedArrayBuffer(keys.length)),
    keys: keys.map(({ key }) => key),
    batches: splitIntoBatches(keys, Math.min(BATCH_SIZE, n / (MIN_BATCHES_PER_THREAD * threads))),
    counters: numbers(2),
    positions: numbers(3 * threads),
    ...context,
  };
  let from = 0;
  for (const [task, { columns, selfCheck }] of keys.entries()) {
    for (const name of ['f', 'a', 'b', 'call', 'ret', 'row'] as const)
      share[name].set(columns[name].subarray(0, columns.n), from);
    for (const row of columns.row) share.event[from++] = event[row] as number;
    share.ends[task] = from;
    share.sizes[task] = columns.size;
    share.selfCheck[task] = selfCheck ? 1 : 0;
  }
  return share;
}

function splitIntoBatches(keys: readonly SharedKey[], size: number): Int32Array {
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
export function takeBatch({ counters, batches }: KeyQueue): number[] {
  const batch = Atomics.add(counters, 0, 1);
  const end = batches[batch];
  if (end === undefined) return [];
  const from = batch === 0 ? 0 : (batches[batch - 1] as number);
  return Array.from({ length: end - from }, (_, i) => from + i);
}

/** Returns a view of one task's columns. The view has value IDs but not the values themselves. */
export function taskColumns(share: KeyQueue, task: number): Columns {
  const [from, end] = [taskStart(share, task), share.ends[task] as number];
  return {
    n: end - from,
    ...sliceColumns(share, from, end),
    size: share.sizes[task] as number,
    values: [],
  };
}

function taskStart({ ends }: KeyQueue, task: number): number {
  return task === 0 ? 0 : (ends[task - 1] as number);
}

export function markTaskDone({ counters }: KeyQueue): void {
  Atomics.add(counters, 1, 1);
}

/** Publishes a thread's current task and position. Omitting `task` marks the thread as idle. */
export function publishPosition(
  { positions }: KeyQueue,
  thread: number,
  task = -1,
  { at, width }: SearchPosition = { at: -1, width: 0 },
): void {
  positions.set([task + 1, at, width], 3 * thread);
}

/** Returns the position that a thread last published, or undefined if it is idle. */
export function readPosition(
  { positions }: KeyQueue,
  thread: number,
): { readonly task: number; readonly reached: SearchPosition | undefined } | undefined {
  const [task = 0, at = -1, width = 0] = positions.subarray(3 * thread, 3 * thread + 3);
  if (task === 0) return undefined;
  return { task: task - 1, reached: at < 0 ? undefined : { at, width } };
}

/** Returns the overall progress, using the position of the thread with the earliest task. */
export function readProgress(share: KeyQueue): CheckProgress {
  const threads = [...Array(share.positions.length / 3).keys()];
  const [position] = threads
    .flatMap((thread) => readPosition(share, thread) ?? [])
    .filter(({ reached }) => reached !== undefined)
    .sort((x, y) => x.task - y.task);
  const common = { done: share.done + (share.counters[1] as number), of: share.of };
  if (position?.reached === undefined) return common;
  const { task, reached } = position;
  const rows = share.row.subarray(taskStart(share, task), share.ends[task]);
  const event = share.event[taskStart(share, task) + rows.indexOf(reached.at)] as number;
  return { ...common, key: share.keys[task], event, width: reached.width };
}
