/**
 * Tracks the keys in use. A run has `keys` slots, each holding one key. A key is retired and replaced by a fresh one
 * when it reaches its quota of operations or has too many indeterminate ones.
 */
import type { Random } from '../../base/random.ts';
import { zipf } from './zipf.ts';

/** A key is retired after this many `info` operations, because each one enlarges the checker's search. */
export const MAX_INFO_PER_KEY = 8;

export interface KeyPoolOptions {
  /** The number of slots, and thus of keys in use at a time. It must be at least 1. */
  readonly keys: number;
  /** The number of operations after which a key is retired, or 0 for no limit. */
  readonly opsPerKey: number;
  readonly distribution: 'uniform' | { readonly zipf: number };
}

interface KeyCounts {
  ops: number;
  infos: number;
  /** The slot from which the key was retired for reaching its quota. */
  filledSlot?: number;
}

export class KeyPool {
  readonly #options: KeyPoolOptions;
  readonly #slots: number[];
  /** Picks a random slot according to the key distribution. */
  readonly pickSlot: (random: Random) => number;
  readonly #used = new Map<number, KeyCounts>();
  #next: number;

  constructor(options: KeyPoolOptions) {
    this.#options = options;
    this.#slots = Array.from({ length: options.keys }, (_, i) => i);
    this.#next = options.keys;
    this.pickSlot =
      options.distribution === 'uniform'
        ? (random) => random.below(options.keys)
        : zipf(options.keys, options.distribution.zipf);
  }

  /** All keys that were ever used, in ascending order. */
  get used(): readonly number[] {
    return [...this.#used.keys()].sort((a, b) => a - b);
  }

  /** Returns the key in a slot. */
  at(slot: number): number {
    return this.#slots[slot] as number;
  }

  /** Returns an unused key that occupies no slot, and so is retired from the start. */
  takeFresh(): number {
    return this.#next++;
  }

  /** Replaces the key in a slot with a fresh one, unless keys have no quota. */
  renew(slot: number): void {
    if (this.#options.opsPerKey > 0) this.#retire(this.at(slot));
  }

  renewIfHalfUsed(slot: number): void {
    if (2 * this.remaining(this.at(slot)) < this.#options.opsPerKey) this.renew(slot);
  }

  /** Records an invocation on the key. */
  recordInvocation(key: number): void {
    const count = this.#count(key);
    count.ops += 1;
    if (this.#options.opsPerKey === 0 || count.ops < this.#options.opsPerKey) return;
    if (this.#slots.includes(key)) count.filledSlot = this.#slots.indexOf(key);
    this.#retire(key);
  }

  /** Takes an invocation off the key's quota. A key that the quota has retired returns to its slot. */
  refund(key: number): void {
    const count = this.#count(key);
    count.ops -= 1;
    if (count.filledSlot === undefined || count.ops >= this.#options.opsPerKey) return;
    this.#slots[count.filledSlot] = key;
    delete count.filledSlot;
  }

  /** Returns the number of operations that the key may still get, which is 0 once it is retired. */
  remaining(key: number): number {
    if (!this.#slots.includes(key)) return 0;
    return (this.#options.opsPerKey || Infinity) - (this.#used.get(key)?.ops ?? 0);
  }

  /** Replaces a key for good. */
  retire(key: number): void {
    delete this.#count(key).filledSlot;
    this.#retire(key);
  }

  /** Records an indeterminate result on the key. */
  unknown(key: number): void {
    const count = this.#count(key);
    count.infos += 1;
    if (count.infos >= MAX_INFO_PER_KEY) this.retire(key);
  }

  #count(key: number): KeyCounts {
    return this.#used.getOrInsertComputed(key, () => ({ ops: 0, infos: 0 }));
  }

  #retire(key: number): void {
    const slot = this.#slots.indexOf(key);
    if (slot >= 0) this.#slots[slot] = this.#next++;
  }
}
