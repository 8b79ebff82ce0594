/**
 * Checks the keys of one history that need a search, using several threads when that is worthwhile. The calling thread
 * starts alone, and shares the remaining keys once both the elapsed and the estimated remaining time exceed a
 * threshold. Keys are checked independently, so the verdict does not depend on the number of threads.
 */
import { capital } from '../../base/figures.ts';
import { setImmediate } from 'node:timers/promises';
import type { PackedCheck } from '../check-packed.ts';
import type { KeyOutcome } from '../judge-columns.ts';
import { DEFAULT_BYTES } from '../linearizability/wgl.ts';
import type { PackedKey } from '../packed-columns.ts';
import { keyName } from '../undecided.ts';
import { judgeShared } from './judge-shared.ts';
import { type KeyShare, leaveWord, placeOf, shareKeys, takeBatch } from './key-share.ts';

/** A message from a helper thread. */
export type TeamNews =
  | {
      readonly type: 'outcomes';
      readonly outcomes: readonly { readonly task: number; readonly outcome: KeyOutcome }[];
    }
  /** The thread found no more batches. */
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
  start(share: KeyShare, count: number, onNews: (news: TeamNews) => void): void;
}

/**
 * Keys are shared once the elapsed and the estimated remaining time both exceed this many milliseconds. Starting a
 * thread takes about 50 ms.
 */
const WORTH_MS = 100;

/** Checks all keys, using zones where they apply and a search otherwise. Returns the number of threads used. */
export async function judgeKeys(
  check: PackedCheck,
  helpers?: Helpers,
  worthMs = WORTH_MS,
): Promise<number> {
  const size = (key: number): number => (check.keys[key] as PackedKey).columns.n;
  const keys = check.searches().sort((x, y) => size(y) - size(x));
  if (helpers !== undefined && helpers.count > 0)
    return new KeyTeam(check, keys, helpers, worthMs).judge();
  for (const key of keys) check.take(key, check.search(key));
  return 1;
}

class KeyTeam {
  readonly #check: PackedCheck;
  /** The keys in descending order of size. Task 0 is the first key that was shared. */
  readonly #keys: readonly number[];
  readonly #helpers: Helpers;
  readonly #worthMs: number;
  readonly #began = performance.now();
  /**
   * The number of keys started before sharing, followed by the operation counts of the started and the remaining keys.
   */
  #begun = 0;
  #behind = 0;
  #before: number;
  #share: KeyShare | undefined;
  readonly #missing = new Set<number>();
  readonly #working = new Set<number>();
  readonly #allIdle = Promise.withResolvers<void>();

  constructor(check: PackedCheck, keys: readonly number[], helpers: Helpers, worthMs: number) {
    this.#worthMs = worthMs;
    this.#check = check;
    this.#keys = keys;
    this.#helpers = helpers;
    this.#before = keys.reduce((sum, key) => sum + this.#key(key).columns.n, 0);
  }

  async judge(): Promise<number> {
    while (this.#share === undefined && this.#begun < this.#keys.length) {
      const key = this.#keys[this.#begun++] as number;
      const { n } = this.#key(key).columns;
      this.#behind += n;
      this.#before -= n;
      this.#check.take(
        key,
        this.#check.search(key, () => this.#shareRest()),
      );
      this.#shareRest();
    }
    return this.#share === undefined ? 1 : this.#judgeShared(this.#share);
  }

  /** Shares the remaining keys if that is worthwhile. */
  #shareRest(): void {
    const took = performance.now() - this.#began;
    const left = (took / this.#behind) * this.#before;
    const rest = this.#keys.slice(this.#begun);
    if (this.#share !== undefined || rest.length === 0) return;
    if (Math.min(took, left) < this.#worthMs) return;
    const count = Math.min(this.#helpers.count, rest.length);
    const ask = this.#check.asks(rest[0] as number);
    const bytes = (ask.limits.bytes ?? DEFAULT_BYTES) / (count + 1);
    const share = shareKeys(
      rest.map((key) => ({ ...this.#key(key), plant: this.#check.asks(key).plant })),
      this.#check.event,
      count + 1,
      {
        ask: { ...ask, limits: { ...ask.limits, bytes } },
        of: this.#check.keys.length,
        done: this.#check.keys.length - rest.length,
      },
    );
    this.#share = share;
    for (const task of rest.keys()) this.#missing.add(task);
    for (let thread = 1; thread <= count; thread++) this.#working.add(thread);
    this.#helpers.start(share, count, (news) => this.#hear(share, news));
  }

  async #judgeShared(share: KeyShare): Promise<number> {
    const threads = 1 + this.#working.size;
    for (let tasks = takeBatch(share); tasks.length > 0; tasks = takeBatch(share)) {
      for (const task of tasks) this.#take(share, task, judgeShared(share, task, 0));
      // Yield so that messages from the other threads are delivered.
      await setImmediate();
    }
    await this.#allIdle.promise;
    // Retry the keys that a crashed thread had claimed but not started, and those that ran out of memory while the
    // limit was divided among threads.
    for (const task of this.#missing) {
      const key = this.#keyOf(task);
      this.#check.take(key, this.#check.search(key));
    }
    return threads;
  }

  #hear(share: KeyShare, news: TeamNews): void {
    if (news.type === 'outcomes') {
      for (const { task, outcome } of news.outcomes) this.#take(share, task, outcome);
      return;
    }
    if (news.type === 'lost') this.#lose(share, news);
    this.#working.delete(news.thread);
    if (this.#working.size === 0) this.#allIdle.resolve();
  }

  #take(share: KeyShare, task: number, outcome: KeyOutcome): void {
    if (outcome.short === true) return;
    this.#missing.delete(task);
    this.#check.take(this.#keyOf(task), outcome);
    if (outcome.answer.type === 'invalid') share.plant.fill(0);
  }

  /** Records the key that a crashed thread was checking as unknown, without retrying it. */
  #lose(share: KeyShare, lost: Extract<TeamNews, { readonly type: 'lost' }>): void {
    const place = placeOf(share, lost.thread);
    if (place === undefined) return;
    const { task, reached } = place;
    const { key } = this.#key(this.#keyOf(task));
    const why = `${capital(keyName(key))}: ${lost.why}`;
    const { reason } = lost;
    leaveWord(share, lost.thread);
    this.#take(share, task, {
      by: 'frontier',
      answer: { type: 'lost', reason, why, ...(reached && { at: reached }) },
    });
  }

  #keyOf(task: number): number {
    return this.#keys[this.#begun + task] as number;
  }

  #key(key: number): PackedKey {
    return this.#check.keys[key] as PackedKey;
  }
}
