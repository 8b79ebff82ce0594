/**
 * A network that replays a recorded delivery order. The nodes run again and produce their own messages, but each
 * message is delivered at its recorded position. Client requests come from the recording, and services use the recorded
 * seed. A node that depends only on its messages therefore behaves identically.
 */
import type { JournalEvent } from '../network/journal.ts';
import type { Delivered } from '../network/network.ts';
import { jsonKey } from '../../cluster/wire/node-protocol/json.ts';
import { type Body, type Message, isClient } from '../../cluster/wire/node-protocol/message.ts';

/** A recorded message and the body sent in its place during the replay, if any. */
export interface ReplayedMessage {
  readonly id: number;
  /** The time at which the message was delivered, in µs since the recorded test began. */
  readonly at: number;
  readonly recorded: Message;
  readonly actual: Body | undefined;
}

export interface RecordedOrderOptions {
  /** The services by name, each a function from a request to its response. */
  readonly services: ReadonlyMap<string, (message: Message) => Message>;
  readonly signal: AbortSignal;
  readonly progress?: (fraction: number) => void;
}

/**
 * How long the replay waits for a message identical to the recorded one after the node has sent a similar one, in ms.
 */
const GRACE_MS = 30;
/**
 * The minimum and maximum time to wait for a node to send a recorded message, in ms. Within these bounds, the timeout
 * is three times the recorded delay.
 */
const TIMEOUT_BOUNDS_MS = [1000, 10_000] as const;
/** After this many timeouts for one link and message type, the replay stops waiting for such messages. */
const MAX_TIMEOUTS = 3;

export class RecordedOrder {
  readonly #options: RecordedOrderOptions;
  readonly #endpoints = new Map<string, (message: Delivered) => void>();
  /** The messages of each sender that have not yet been matched with the recording. */
  readonly #unmatched = new Map<string, Message[]>();
  readonly #missed = new Map<string, number>();
  #wake: () => void = () => {};
  /** The number of recorded messages that were not sent during the replay. */
  missing = 0;

  constructor(options: RecordedOrderOptions) {
    this.#options = options;
  }

  has(name: string): boolean {
    return this.#endpoints.has(name) || this.#options.services.has(name) || isClient(name);
  }

  join(name: string, receive: (message: Delivered) => void): void {
    this.#endpoints.set(name, receive);
  }

  leave(name: string): void {
    this.#endpoints.delete(name);
  }

  /** A replay never holds back messages, because the recording determines when they arrive. */
  hold(): void {}
  release(): void {}

  send(message: Message): void {
    this.#unmatched.getOrInsertComputed(message.src, () => []).push(message);
    this.#wake();
  }

  /** The number of messages that were withheld because they are not in the recording. */
  get surplus(): number {
    return [...this.#unmatched.values()].reduce((sum, { length }) => sum + length, 0);
  }

  /** Replays the recording and yields each client response, as recorded and as replayed. */
  async *run(record: readonly JournalEvent[]): AsyncGenerator<ReplayedMessage> {
    const sent = new Map<number, { message: Message; actual: Body | undefined }>();
    let last = 0;
    for (const [i, { at, type, id, message }] of record.entries()) {
      if (this.#options.signal.aborted) return;
      if (i % 64 === 0) this.#options.progress?.(i / record.length);
      if (type === 'send' && message !== undefined) {
        const actual = isClient(message.src)
          ? message.body
          : await this.#awaitCounterpart(message, (at - last) / 1000);
        sent.set(id, { message, actual });
      } else if (type === 'recv') {
        const { message: recorded, actual } = sent.get(id) as {
          message: Message;
          actual?: Body;
        };
        sent.delete(id);
        const { src, dest } = recorded;
        if (isClient(dest)) yield { id, at, recorded, actual };
        else if (actual !== undefined) this.#deliver({ id, src, dest, body: actual });
      }
      last = at;
    }
  }

  #deliver(message: Delivered): void {
    const service = this.#options.services.get(message.dest);
    if (service === undefined) this.#endpoints.get(message.dest)?.(message);
    else this.send(service(message));
  }

  /** Waits for the message that the sender produces in place of a recorded one. */
  async #awaitCounterpart(recorded: Message, tookMs: number): Promise<Body | undefined> {
    const kind = `${recorded.src} ${recorded.dest} ${String(recorded.body.type)}`;
    const missed = this.#missed.get(kind) ?? 0;
    const [min, max] = TIMEOUT_BOUNDS_MS;
    // The first response also waits for the process to start, which depends on the load of the machine.
    const expectedMs = recorded.body.type === 'init_ok' ? max : 3 * tookMs;
    const timeoutMs = missed >= MAX_TIMEOUTS ? 0 : Math.min(max, Math.max(min, expectedMs));
    const until = performance.now() + timeoutMs;
    let similarSince: number | undefined;
    for (;;) {
      const found = this.#find(recorded);
      const now = performance.now();
      if (found !== undefined && !found.exact) similarSince ??= now;
      const settled = found?.exact === true || now - (similarSince ?? now) >= GRACE_MS;
      if (found !== undefined && (settled || timeoutMs === 0))
        return this.#take(recorded.src, found.at);
      if (now >= until || this.#options.signal.aborted) {
        this.#missed.set(kind, missed + 1);
        this.missing++;
        return undefined;
      }
      await this.#nextMessage(found === undefined ? until - now : GRACE_MS);
    }
  }

  #take(src: string, at: number): Body {
    const [message] = (this.#unmatched.get(src) as Message[]).splice(at, 1);
    return (message as Message).body;
  }

  /**
   * Finds the replayed message that corresponds to a recorded one: an identical message, or else the first with the
   * same type and destination.
   */
  #find({ src, dest, body }: Message): { at: number; exact: boolean } | undefined {
    const actual = this.#unmatched.get(src) ?? [];
    const toClient = isClient(dest);
    let other: number | undefined;
    const text = contentKey(body);
    for (const [at, each] of actual.entries()) {
      if (each.dest !== dest) continue;
      // A response to a client is matched by its request ID alone, whatever its content.
      if (toClient && each.body.in_reply_to === body.in_reply_to) return { at, exact: true };
      if (toClient || each.body.type !== body.type) continue;
      if (contentKey(each.body) === text) return { at, exact: true };
      other ??= at;
    }
    return other === undefined ? undefined : { at: other, exact: false };
  }

  #nextMessage(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

/** Serializes a message body without its `msg_id` and `in_reply_to`. */
export function contentKey({ msg_id: _, in_reply_to: __, ...content }: Body): string {
  return jsonKey(content);
}
