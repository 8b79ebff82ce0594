/** Implements `enqueue` and `dequeue` on one queue. Every element is sent as JSON. */
import {
  type Client,
  Definite,
  type Op,
  Unavailable,
  type Value,
} from '../../../src/cluster/target-api.ts';
import { asDefinite } from '../../shared/as-definite.ts';
import { decodeValue } from '../../shared/decode-value.ts';
import type { Connection } from './connection.ts';

/** The state that all clients of a run share. */
export interface Queue {
  readonly persistent: boolean;
  /** The elements that are confirmed or in flight, and that no client has received. */
  readonly outstanding: Set<string>;
  /** The time at which the drain last began to find the queue empty. */
  emptySince?: number | undefined;
}

/** This is less than the runner's shortest timeout, which would leave the dequeue indeterminate and so excuse a loss. */
const DEQUEUE_TIMEOUT_MS = 1_200;
/** How long the drain waits for the broker to requeue the deliveries of closed channels. */
const REQUEUE_MS = 5_000;

export class QueueClient implements Client {
  readonly closed: Promise<void>;
  readonly #connection: Connection;
  readonly #name: string;
  readonly #queue: Queue;
  #isReturned = false;

  constructor(connection: Connection, name: string, queue: Queue) {
    this.#connection = connection;
    this.#name = name;
    this.#queue = queue;
    this.closed = connection.closed;
    connection.channel.on('return', () => (this.#isReturned = true));
  }

  async invoke({ f, value, final }: Op, signal: AbortSignal): Promise<Value | void> {
    if (f === 'enqueue') return this.#enqueue(JSON.stringify(value));
    if (f === 'dequeue') return this.#dequeue(final === true, signal).catch(asDefinite);
    throw new Definite(`AMQP does not support ${f}`);
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  /** A negative acknowledgement is indeterminate, because the broker then makes no guarantee about the message. */
  async #enqueue(text: string): Promise<void> {
    const { persistent, outstanding } = this.#queue;
    const options = { persistent, mandatory: true };
    this.#isReturned = false;
    outstanding.add(text);
    try {
      await new Promise<void>((resolve, reject) =>
        this.#connection.channel.sendToQueue(
          this.#name,
          Buffer.from(text),
          options,
          (error: Error | null) => (error ? reject(error) : resolve()),
        ),
      );
      // The broker also confirms a message that it could not route, after returning it.
      if (this.#isReturned) throw new Unavailable('the message was returned as unroutable');
    } catch (error) {
      outstanding.delete(text);
      throw error;
    }
  }

  /** Acknowledges an element only if it is about to be recorded, so a dequeue that fails removes nothing. */
  async #dequeue(isFinal: boolean, signal: AbortSignal): Promise<Value> {
    const { channel } = this.#connection;
    const queue = this.#queue;
    const timer = isFinal ? undefined : setTimeout(() => void this.close(), DEQUEUE_TIMEOUT_MS);
    const message = await channel.get(this.#name).finally(() => clearTimeout(timer));
    if (message !== false) {
      signal.throwIfAborted();
      channel.ack(message);
      const text = message.content.toString();
      if (queue.outstanding.delete(text)) queue.emptySince = undefined;
      return decodeValue(text);
    }
    if (!isFinal || queue.outstanding.size === 0) return null;
    // AMQP cannot count unacknowledged deliveries, so an empty queue does not prove yet that an element is lost.
    queue.emptySince ??= performance.now();
    if (performance.now() - queue.emptySince > REQUEUE_MS) return null;
    throw new Unavailable('a confirmed element may still be requeued');
  }
}
