/**
 * A network that repeats a recorded one: nodes run anew and say what they say, but each message arrives where it
 * stood in the record, after the same messages as then. What clients ask is taken from the record, services answer
 * by the seed. So a node that follows its messages alone does the same again.
 */
import { within } from '../../base/within.ts';
import type { JournalEvent } from '../network/journal.ts';
import type { Delivered } from '../network/network.ts';
import { jsonKey } from '../../harness/wire/node-protocol/json.ts';
import { type Body, type Message, isClient } from '../../harness/wire/node-protocol/message.ts';

/** A recorded message and its counterpart; no `said`: none came. */
export interface Pair {
  readonly id: number;
  /** Microseconds since the recorded test began. */
  readonly at: number;
  readonly recorded: Message;
  readonly said: Body | undefined;
}

export interface RecordedOrderOptions {
  /** By name: turns a message into its answer. */
  readonly services: ReadonlyMap<string, (message: Message) => Message>;
  readonly signal: AbortSignal;
  readonly progress?: (share: number) => void;
}

/** A message that takes another form this time may still be on its way in its old one, ms. */
const GRACE_MS = 30;
/** How long a message is waited for: longer than it took then, within these bounds, ms. */
const PATIENCE_MS = [1000, 10_000] as const;
/** Of messages that no longer come, so many are waited for in full. */
const WAITS = 3;

export class RecordedOrder {
  readonly #o: RecordedOrderOptions;
  readonly #ends = new Map<string, (message: Delivered) => void>();
  /** By sender: said, and not yet found in the record. */
  readonly #said = new Map<string, Message[]>();
  readonly #missed = new Map<string, number>();
  #wake: () => void = () => {};
  /** Messages that did not come this time. */
  missing = 0;

  constructor(options: RecordedOrderOptions) {
    this.#o = options;
  }

  has(name: string): boolean {
    return this.#ends.has(name) || this.#o.services.has(name) || isClient(name);
  }

  join(name: string, take: (message: Delivered) => void): void {
    this.#ends.set(name, take);
  }

  leave(name: string): void {
    this.#ends.delete(name);
  }

  /** The record says when messages arrive. */
  hold(): void {}
  release(): void {}

  send(message: Message): void {
    within(this.#said, message.src, () => []).push(message);
    this.#wake();
  }

  /** Messages that nobody sent in the record: they were not delivered. */
  get surplus(): number {
    return [...this.#said.values()].reduce((sum, { length }) => sum + length, 0);
  }

  /** Goes through the record; yields what clients were told, then and now. */
  async *run(record: readonly JournalEvent[]): AsyncGenerator<Pair> {
    const sent = new Map<number, { message: Message; said: Body | undefined }>();
    let last = 0;
    for (const [i, { at, type, id, message }] of record.entries()) {
      if (this.#o.signal.aborted) return;
      if (i % 64 === 0) this.#o.progress?.(i / record.length);
      if (type === 'send' && message !== undefined) {
        const said = isClient(message.src)
          ? message.body
          : await this.#sayingOf(message, (at - last) / 1000);
        sent.set(id, { message, said });
      } else if (type === 'recv') {
        const { message: recorded, said } = sent.get(id) as { message: Message; said?: Body };
        sent.delete(id);
        const { src, dest } = recorded;
        if (isClient(dest)) yield { id, at, recorded, said };
        else if (said !== undefined) this.#deliver({ id, src, dest, body: said });
      }
      last = at;
    }
  }

  #deliver(message: Delivered): void {
    const service = this.#o.services.get(message.dest);
    if (service === undefined) this.#ends.get(message.dest)?.(message);
    else this.send(service(message));
  }

  /** What the sender says in the place of a recorded message. */
  async #sayingOf(recorded: Message, tookMs: number): Promise<Body | undefined> {
    const kind = `${recorded.src} ${recorded.dest} ${String(recorded.body.type)}`;
    const missed = this.#missed.get(kind) ?? 0;
    const [least, most] = PATIENCE_MS;
    const patience = missed >= WAITS ? 0 : Math.min(most, Math.max(least, 3 * tookMs));
    const until = performance.now() + patience;
    let otherSince: number | undefined;
    for (;;) {
      const found = this.#find(recorded);
      const now = performance.now();
      if (found !== undefined && !found.exact) otherSince ??= now;
      const settled = found?.exact === true || now - (otherSince ?? now) >= GRACE_MS;
      if (found !== undefined && (settled || patience === 0))
        return this.#take(recorded.src, found.at);
      if (now >= until || this.#o.signal.aborted) {
        this.#missed.set(kind, missed + 1);
        this.missing++;
        return undefined;
      }
      await this.#news(found === undefined ? until - now : GRACE_MS);
    }
  }

  #take(src: string, at: number): Body {
    const [message] = (this.#said.get(src) as Message[]).splice(at, 1);
    return (message as Message).body;
  }

  /** The same message, or else the first of its kind to the same place. */
  #find({ src, dest, body }: Message): { at: number; exact: boolean } | undefined {
    const said = this.#said.get(src) ?? [];
    const toClient = isClient(dest);
    let other: number | undefined;
    const text = contentOf(body);
    for (const [at, each] of said.entries()) {
      if (each.dest !== dest) continue;
      // A client has one request open, and its answer is its answer, whatever it says.
      if (toClient && each.body.in_reply_to === body.in_reply_to) return { at, exact: true };
      if (toClient || each.body.type !== body.type) continue;
      if (contentOf(each.body) === text) return { at, exact: true };
      other ??= at;
    }
    return other === undefined ? undefined : { at: other, exact: false };
  }

  #news(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

/** What a message says, without the numbers by which answers find their requests. */
export function contentOf({ msg_id: _, in_reply_to: __, ...content }: Body): string {
  return jsonKey(content);
}
