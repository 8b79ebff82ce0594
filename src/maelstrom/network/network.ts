/**
 * The network between nodes, services and clients. Each message between servers gets its own latency, so messages can
 * be reordered. A partition silently drops the messages that would arrive while it is active. Clients are never
 * partitioned.
 */
import { type Random, random } from '../../base/random.ts';
import { within } from '../../base/within.ts';
import { type Message, isOfClient } from '../../harness/wire/node-protocol/message.ts';
import type { Journal } from './journal.ts';
import type { Grudge } from './partitions.ts';

/** The latency distribution for messages between servers. */
export interface Latency {
  /** The mean latency in ms. */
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
  /** Returns the time in µs since the test began. */
  readonly nowUs: () => number;
  /** Callbacks for each message as it is sent and received. */
  readonly watch?: {
    readonly send?: (m: Delivered) => void;
    readonly recv?: (m: Delivered) => void;
  };
}

/** A message transport with named endpoints. */
export interface Post {
  has(name: string): boolean;
  join(name: string, take: (message: Delivered) => void): void;
  leave(name: string): void;
  /** Sends a message. Its `dest` must be a known endpoint. */
  send(message: Message): void;
  /** Queues server messages for a node, which does not know its own name until it has been initialized. */
  hold(name: string): void;
  /** Delivers the queued messages. */
  release(name: string): void;
}

export class Network implements Post {
  readonly #o: NetworkOptions;
  readonly #ends = new Map<string, (message: Delivered) => void>();
  /** One PRNG per link, so that the k-th message on a link has the same latency in every run with this seed. */
  readonly #chance = new Map<string, Random>();
  #cut: ReadonlyMap<string, readonly string[]> = new Map();
  readonly #held = new Map<string, Delivered[]>();
  #next = 0;
  #open = true;
  /** The longest delivery delay caused by this process being busy, in ms. */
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

  /** Stops all further deliveries. */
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
    // Responses to a closed client are discarded.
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

/** Draws the latency of one message, in ms. */
function drawLatency(chance: Random, { mean, distribution }: Latency): number {
  if (mean === 0 || distribution === 'constant') return mean;
  if (distribution === 'uniform') return chance.below(2 * mean + 1);
  return Math.floor(-mean * Math.log((chance.next() + 1) / 2 ** 32));
}
