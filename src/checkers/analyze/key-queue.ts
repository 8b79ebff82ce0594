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
 * A queue of keys to check, with one task per key and the columns of all keys concatenated. It contains only plain data
 * and shared memory, so it can be posted to another thread.
 */
export interface KeyQueue extends PerOperation {
  /** The event index of each operation. */
  readonly event: Int32Array;
  /**
   * For each key, `ends` holds the offset at which its operations end, and `sizes` holds its number of distinct values.
   */
  readonly ends: Int32Array;
  readonly sizes: Int32Array;
  /** Whether to run the self-check on each key. All flags are cleared once any key is found invalid. */
  readonly selfCheck: Uint8Array;
  readonly keys: readonly ColumnarKey['key'][];
  /** The end offset of each batch in the task list. */
  readonly batches: Int32Array;
  /** Two atomic counters: the index of the next unclaimed batch, and the number of keys that have been checked. */
  readonly counters: Int32Array;
  /**
   * Three integers per thread: its task index plus one (0 if idle), the row that its search has reached, and the number
   * of concurrent operations there.
   */
  readonly positions: Int32Array;
  readonly options: KeyCheckOptions;
  /** `of` is the number of keys in the history, and `done` is the number that were not placed in the queue. */
  readonly of: number;
  readonly done: number;
}

export interface SharedKey extends Pick<ColumnarKey, 'key' | 'columns'> {
  readonly selfCheck: boolean;
}

/**
 * The number of operations in each batch of keys that a thread claims. Small histories use smaller batches, so that
 * each thread gets at least `MIN_BATCHES_PER_THREAD` of them.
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
  const sharedInts = (length: number): Int32Array =>
    new Int32Array(new SharedArrayBuffer(4 * length));
  const queue = {
    f: new Uint8Array(new SharedArrayBuffer(n)),
    operand: sharedInts(n),
    newValue: sharedInts(n),
    call: sharedInts(n),
    ret: sharedInts(n),
    row: sharedInts(n),
    event: sharedInts(n),
    ends: sharedInts(keys.length),
    sizes: sharedInts(keys.length),
    selfCheck: new Uint8Array(new SharedArrayBuffer(keys.length)),
    keys: keys.map(({ key }) => key),
    batches: splitIntoBatches(keys, Math.min(BATCH_SIZE, n / (MIN_BATCHES_PER_THREAD * threads))),
    counters: sharedInts(2),
    positions: sharedInts(3 * threads),
    ...context,
  };
  let from = 0;
  for (const [task, { columns, selfCheck }] of keys.entries()) {
    for (const name of ['f', 'operand', 'newValue', 'call', 'ret', 'row'] as const)
      queue[name].set(columns[name].subarray(0, columns.n), from);
    for (const row of columns.row) queue.event[from++] = event[row] as number;
    queue.ends[task] = from;
    queue.sizes[task] = columns.size;
    queue.selfCheck[task] = selfCheck ? 1 : 0;
  }
  return queue;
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
export function taskColumns(queue: KeyQueue, task: number): Columns {
  const from = taskStart(queue, task);
  const end = queue.ends[task] as number;
  return {
    n: end - from,
    ...sliceColumns(queue, from, end),
    size: queue.sizes[task] as number,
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
export function readProgress(queue: KeyQueue): CheckProgress {
  const threads = [...Array(queue.positions.length / 3).keys()];
  const [position] = threads
    .flatMap((thread) => readPosition(queue, thread) ?? [])
    .filter(({ reached }) => reached !== undefined)
    .sort((x, y) => x.task - y.task);
  const keyCounts = { done: queue.done + (queue.counters[1] as number), of: queue.of };
  if (position?.reached === undefined) return keyCounts;
  const { task, reached } = position;
  const rows = queue.row.subarray(taskStart(queue, task), queue.ends[task]);
  const event = queue.event[taskStart(queue, task) + rows.indexOf(reached.at)] as number;
  return { ...keyCounts, key: queue.keys[task], event, width: reached.width };
}
