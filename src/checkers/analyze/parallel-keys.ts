/**
 * Checks the keys of one history that need a search, using several threads when that is worthwhile. The calling thread
 * starts alone, and shares the remaining keys once both the elapsed and the estimated remaining time exceed a
 * threshold. Keys are checked independently, so the verdict does not depend on the number of threads.
 */
import { capitalize } from '../../base/format.ts';
import { setImmediate } from 'node:timers/promises';
import type { ColumnarCheck } from '../check-columnar.ts';
import type { KeyOutcome } from '../check-key-columns.ts';
import { DEFAULT_BYTES } from '../linearizability/wgl.ts';
import type { ColumnarKey } from '../split-columns.ts';
import { keyName } from '../undecided.ts';
import { checkSharedKey } from './check-shared-key.ts';
import { type KeyQueue, publishPosition, readPosition, shareKeys, takeBatch } from './key-queue.ts';
import type { ModelHelpers } from './model-helpers.ts';

/** A message from a helper thread. */
export type HelperMessage =
  | {
      readonly type: 'outcomes';
      readonly outcomes: readonly { readonly task: number; readonly outcome: KeyOutcome }[];
    }
  /** The helper thread has finished, because no batches of keys remain. */
  | { readonly type: 'idle'; readonly thread: number }
  /** The thread crashed or ran out of memory while checking a key. */
  | {
      readonly type: 'lost';
      readonly thread: number;
      readonly reason: 'memory' | 'crashed-check';
      readonly why: string;
    };

export interface Helpers {
  /** The maximum number of threads that can be started. */
  readonly count: number;
  /** Starts `count` threads, numbered from 1. The last message from each is `idle` or `lost`. */
  start(queue: KeyQueue, count: number, onMessage: (message: HelperMessage) => void): void;
  /** Returns the threads for the custom model in a file. */
  forModel?(path: string): Promise<ModelHelpers>;
}

/**
 * Helper threads are started once the elapsed time and the estimated remaining time both exceed this many milliseconds.
 * Starting a thread takes about 50 ms.
 */
const SHARE_THRESHOLD_MS = 100;

/** Checks all keys, using zones where they apply and a search otherwise. Returns the number of threads used. */
export async function checkKeysInParallel(
  check: ColumnarCheck,
  helpers?: Helpers,
  thresholdMs = SHARE_THRESHOLD_MS,
): Promise<number> {
  const size = (key: number): number => (check.keys[key] as ColumnarKey).columns.n;
  const keys = check.checkZonesFirst().sort((x, y) => size(y) - size(x));
  if (helpers !== undefined && helpers.count > 0)
    return new ParallelKeyCheck(check, keys, helpers, thresholdMs).run();
  for (const key of keys) check.record(key, check.search(key));
  return 1;
}

class ParallelKeyCheck {
  readonly #check: ColumnarCheck;
  /**
   * The keys that need a search, in descending order of size. Those from index `#startedKeys` on become the tasks of
   * the shared queue.
   */
  readonly #keys: readonly number[];
  readonly #helpers: Helpers;
  readonly #thresholdMs: number;
  readonly #startTime = performance.now();
  /** The number of keys that the calling thread started before it shared the rest with the helper threads. */
  #startedKeys = 0;
  #startedOperations = 0;
  #remainingOperations: number;
  #queue: KeyQueue | undefined;
  readonly #unfinishedTasks = new Set<number>();
  readonly #activeThreads = new Set<number>();
  readonly #allIdle = Promise.withResolvers<void>();

  constructor(
    check: ColumnarCheck,
    keys: readonly number[],
    helpers: Helpers,
    thresholdMs: number,
  ) {
    this.#thresholdMs = thresholdMs;
    this.#check = check;
    this.#keys = keys;
    this.#helpers = helpers;
    this.#remainingOperations = keys.reduce((sum, key) => sum + this.#key(key).columns.n, 0);
  }

  async run(): Promise<number> {
    while (this.#queue === undefined && this.#startedKeys < this.#keys.length) {
      const key = this.#keys[this.#startedKeys++] as number;
      const { n } = this.#key(key).columns;
      this.#startedOperations += n;
      this.#remainingOperations -= n;
      this.#check.record(
        key,
        this.#check.search(key, () => this.#shareRest()),
      );
      this.#shareRest();
    }
    return this.#queue === undefined ? 1 : this.#checkShared(this.#queue);
  }

  /** Starts helper threads on the remaining keys if the check has taken long enough and enough work remains. */
  #shareRest(): void {
    const elapsedMs = performance.now() - this.#startTime;
    const remainingMs = (elapsedMs / this.#startedOperations) * this.#remainingOperations;
    const remainingKeys = this.#keys.slice(this.#startedKeys);
    if (this.#queue !== undefined || remainingKeys.length === 0) return;
    if (Math.min(elapsedMs, remainingMs) < this.#thresholdMs) return;
    const count = Math.min(this.#helpers.count, remainingKeys.length);
    const options = this.#check.optionsFor(remainingKeys[0] as number);
    const bytes = (options.limits.bytes ?? DEFAULT_BYTES) / (count + 1);
    const queue = shareKeys(
      remainingKeys.map((key) => ({
        ...this.#key(key),
        selfCheck: this.#check.optionsFor(key).selfCheck,
      })),
      this.#check.event,
      count + 1,
      {
        options: { ...options, limits: { ...options.limits, bytes } },
        of: this.#check.keys.length,
        done: this.#check.keys.length - remainingKeys.length,
      },
    );
    this.#queue = queue;
    for (const task of remainingKeys.keys()) this.#unfinishedTasks.add(task);
    for (let thread = 1; thread <= count; thread++) this.#activeThreads.add(thread);
    this.#helpers.start(queue, count, (message) => this.#onMessage(queue, message));
  }

  async #checkShared(queue: KeyQueue): Promise<number> {
    const threads = 1 + this.#activeThreads.size;
    for (let tasks = takeBatch(queue); tasks.length > 0; tasks = takeBatch(queue)) {
      for (const task of tasks) this.#record(queue, task, checkSharedKey(queue, task, 0));
      // Yield so that messages from the other threads are delivered.
      await setImmediate();
    }
    await this.#allIdle.promise;
    // Retry the keys that a crashed thread had claimed but not started, and those that ran out of memory while the
    // limit was divided among threads.
    for (const task of this.#unfinishedTasks) {
      const key = this.#keyForTask(task);
      this.#check.record(key, this.#check.search(key));
    }
    return threads;
  }

  #onMessage(queue: KeyQueue, message: HelperMessage): void {
    if (message.type === 'outcomes') {
      for (const { task, outcome } of message.outcomes) this.#record(queue, task, outcome);
      return;
    }
    if (message.type === 'lost') this.#onThreadLost(queue, message);
    this.#activeThreads.delete(message.thread);
    if (this.#activeThreads.size === 0) this.#allIdle.resolve();
  }

  #record(queue: KeyQueue, task: number, outcome: KeyOutcome): void {
    if (outcome.short === true) return;
    this.#unfinishedTasks.delete(task);
    this.#check.record(this.#keyForTask(task), outcome);
    if (outcome.result.type === 'invalid') queue.selfCheck.fill(0);
  }

  /** Records the key that a crashed thread was checking as unknown, without retrying it. */
  #onThreadLost(queue: KeyQueue, failure: Extract<HelperMessage, { readonly type: 'lost' }>): void {
    const position = readPosition(queue, failure.thread);
    if (position === undefined) return;
    const { task, reached } = position;
    const { key } = this.#key(this.#keyForTask(task));
    const why = `${capitalize(keyName(key))}: ${failure.why}`;
    const { reason } = failure;
    publishPosition(queue, failure.thread);
    this.#record(queue, task, {
      by: 'frontier',
      result: { type: 'lost', reason, why, ...(reached && { at: reached }) },
    });
  }

  #keyForTask(task: number): number {
    return this.#keys[this.#startedKeys + task] as number;
  }

  #key(key: number): ColumnarKey {
    return this.#check.keys[key] as ColumnarKey;
  }
}
