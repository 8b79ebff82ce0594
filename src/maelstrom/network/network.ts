/**
 * The network between nodes, services and clients. Each message between servers gets its own latency, so messages can
 * be reordered. A partition silently drops the messages that would arrive while it is active. Clients are never
 * partitioned.
 */
import { type Random, random } from '../../base/random.ts';
import { type Message, involvesClient } from '../../cluster/wire/node-protocol/message.ts';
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
  /** The callbacks that observe each message when it is sent and when it is received. */
  readonly watch?: {
    readonly send?: (m: Delivered) => void;
    readonly recv?: (m: Delivered) => void;
  };
}

/** A message transport with named endpoints. */
export interface Transport {
  has(name: string): boolean;
  join(name: string, receive: (message: Delivered) => void): void;
  leave(name: string): void;
  /** Sends a message. Its `dest` must be a known endpoint. */
  send(message: Message): void;
  /**
   * Starts queueing the messages from other servers to a node, which cannot handle them until it has received its
   * name in the `init` message.
   */
  hold(name: string): void;
  /** Delivers the messages that `hold` queued for a node, and stops queueing. */
  release(name: string): void;
}

export class Network implements Transport {
  readonly #options: NetworkOptions;
  readonly #endpoints = new Map<string, (message: Delivered) => void>();
  /** One PRNG per link, so that the k-th message on a link has the same latency in every run with this seed. */
  readonly #linkRandoms = new Map<string, Random>();
  #grudge: ReadonlyMap<string, readonly string[]> = new Map();
  readonly #held = new Map<string, Delivered[]>();
  #next = 0;
  #open = true;
  /** The longest time in ms by which a message was delivered late because the hermes process was busy. */
  worstDelayMs = 0;

  constructor(options: NetworkOptions) {
    this.#options = options;
  }

  has(name: string): boolean {
    return this.#endpoints.has(name);
  }

  join(name: string, receive: (message: Delivered) => void): void {
    this.#endpoints.set(name, receive);
  }

  leave(name: string): void {
    this.#endpoints.delete(name);
  }

  send({ src, dest, body }: Message): void {
    const message: Delivered = { id: this.#next++, src, dest, body };
    const { journal, nowUs, watch } = this.#options;
    journal.add(nowUs(), 'send', message.id, message);
    watch?.send?.(message);
    const delay = involvesClient(message)
      ? 0
      : drawLatency(this.#linkRandom(src, dest), this.#options.latency);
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
    this.#grudge = new Map(Object.entries(links));
  }

  heal(): void {
    this.#grudge = new Map();
  }

  /** Shuts down the network, so that messages still in flight are never delivered. */
  close(): void {
    this.#open = false;
  }

  #arrive(message: Delivered): void {
    if (!this.#open) return;
    const { src, dest } = message;
    const held = involvesClient(message) ? undefined : this.#held.get(dest);
    if (held !== undefined) return void held.push(message);
    const { journal, nowUs, watch } = this.#options;
    const lost = this.#grudge.get(dest)?.includes(src) === true;
    const receive = this.#endpoints.get(dest);
    // Responses to a closed client are discarded.
    if (receive === undefined) return;
    journal.add(nowUs(), lost ? 'lost' : 'recv', message.id, message);
    if (lost) return;
    watch?.recv?.(message);
    receive(message);
  }

  #linkRandom(src: string, dest: string): Random {
    const link = `${src}>${dest}`;
    return this.#linkRandoms.getOrInsertComputed(link, () =>
      random(`${this.#options.seed}/${link}`),
    );
  }
}

/** Samples the latency of one message from the configured distribution, in ms. */
function drawLatency(rng: Random, { mean, distribution }: Latency): number {
  if (mean === 0 || distribution === 'constant') return mean;
  if (distribution === 'uniform') return rng.below(2 * mean + 1);
  return Math.floor(-mean * Math.log((rng.next() + 1) / 2 ** 32));
}
