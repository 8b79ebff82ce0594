/**
 * The network between nodes, services and clients. Each message between servers waits for a latency of its
 * own, so messages overtake each other. A partition swallows, silently, what would arrive while it lasts;
 * clients are never cut off.
 */
import { type Random, random } from '../../base/random.ts';
import { within } from '../../base/within.ts';
import { type Message, isOfClient } from '../../harness/wire/node-protocol/message.ts';
import type { Journal } from './journal.ts';
import type { Grudge } from './partitions.ts';

/** How long messages between servers take. */
export interface Latency {
  /** Milliseconds. */
  readonly mean: number;
  readonly distribution: 'constant' | 'uniform' | 'exponential';
}

export interface Delivered extends Message {
  readonly id: number;
}

export interface NetworkOptions {
  readonly seed: string;
  readonly latency: Latency;
  readonly journal: Journal;
  /** Microseconds since the test began. */
  readonly nowUs: () => number;
  /** Told of each message as it leaves and as it arrives. */
  readonly watch?: {
    readonly send?: (m: Delivered) => void;
    readonly recv?: (m: Delivered) => void;
  };
}

/** Where messages are handed in, and from where they come. */
export interface Post {
  has(name: string): boolean;
  join(name: string, take: (message: Delivered) => void): void;
  leave(name: string): void;
  /** `dest` must be known. */
  send(message: Message): void;
  /** From now on servers do not reach this node: it does not know its name before it says something. */
  hold(name: string): void;
  /** What was held back arrives. */
  release(name: string): void;
}

export class Network implements Post {
  readonly #o: NetworkOptions;
  readonly #ends = new Map<string, (message: Delivered) => void>();
  /** A generator for each link: the k-th message on it takes as long in every run of the seed. */
  readonly #chance = new Map<string, Random>();
  #cut: ReadonlyMap<string, readonly string[]> = new Map();
  readonly #held = new Map<string, Delivered[]>();
  #next = 0;
  #open = true;
  /** How late messages were delivered because this process was busy, ms. */
  worstDelayMs = 0;

  constructor(options: NetworkOptions) {
    this.#o = options;
  }

  has(name: string): boolean {
    return this.#ends.has(name);
  }

  join(name: string, take: (message: Delivered) => void): void {
    this.#ends.set(name, take);
  }

  leave(name: string): void {
    this.#ends.delete(name);
  }

  send({ src, dest, body }: Message): void {
    const message: Delivered = { id: this.#next++, src, dest, body };
    const { journal, nowUs, watch } = this.#o;
    journal.add(nowUs(), 'send', message.id, message);
    watch?.send?.(message);
    const delay = isOfClient(message) ? 0 : drawLatency(this.#chanceOf(src, dest), this.#o.latency);
    if (delay === 0) this.#arrive(message);
    else {
      const due = performance.now() + delay;
      setTimeout(() => {
        this.worstDelayMs = Math.max(this.worstDelayMs, performance.now() - due);
        this.#arrive(message);
      }, delay);
    }
  }

  hold(name: string): void {
    if (!this.#held.has(name)) this.#held.set(name, []);
  }

  release(name: string): void {
    const held = this.#held.get(name) ?? [];
    this.#held.delete(name);
    for (const message of held) this.#arrive(message);
  }

  cut(links: Grudge): void {
    this.#cut = new Map(Object.entries(links));
  }

  heal(): void {
    this.#cut = new Map();
  }

  /** From now on nothing arrives any more. */
  close(): void {
    this.#open = false;
  }

  #arrive(message: Delivered): void {
    if (!this.#open) return;
    const { src, dest } = message;
    const held = isOfClient(message) ? undefined : this.#held.get(dest);
    if (held !== undefined) return void held.push(message);
    const { journal, nowUs, watch } = this.#o;
    const lost = this.#cut.get(dest)?.includes(src) === true;
    const take = this.#ends.get(dest);
    // A client that has gone takes no more answers.
    if (take === undefined) return;
    journal.add(nowUs(), lost ? 'lost' : 'recv', message.id, message);
    if (lost) return;
    watch?.recv?.(message);
    take(message);
  }

  #chanceOf(src: string, dest: string): Random {
    const link = `${src}>${dest}`;
    return within(this.#chance, link, () => random(`${this.#o.seed}/${link}`));
  }
}

/** Milliseconds for one message. */
function drawLatency(chance: Random, { mean, distribution }: Latency): number {
  if (mean === 0 || distribution === 'constant') return mean;
  if (distribution === 'uniform') return chance.below(2 * mean + 1);
  return Math.floor(-mean * Math.log((chance.next() + 1) / 2 ** 32));
}
