/**
 * Flow control for one connection between replicas. A heartbeat cannot overtake bytes that are already in the network, so
 * at most one tick's and one round trip's worth of them is sent ahead of the peer's acknowledgements. Other messages wait here, and large
 * ones are sent in fragments.
 */
import type { Writer } from '../../base/bytes.ts';
import { FRAGMENT_BYTES, writeFragment } from './fragments.ts';

/** The capacity of a queue, which a message occupies until it is acknowledged. Further messages are dropped. */
export const MAX_QUEUED_BYTES = 8 * 1024 * 1024;
/** A message counts as at most this many bytes, so that one of any size fits together with small ones. */
const MAX_CHARGED_BYTES = 5 * 1024 * 1024;
const MIN_WINDOW_BYTES = 4 * FRAGMENT_BYTES;
/** A full window takes 170 ms even if the bandwidth suddenly drops to 100 Mbit/s. */
const MAX_WINDOW_BYTES = 2 * 1024 * 1024;
const SMALL_MESSAGE_BYTES = 1024;

interface QueuedMessage {
  readonly id: number;
  readonly frames: Buffer;
  sentBytes: number;
}

/** The totals at the time of a PING, which its PONG acknowledges. */
interface Mark {
  readonly atUs: number;
  readonly sentBytes: number;
  readonly dequeuedCharge: number;
  /** Every message with a lower id has been sent in full. */
  readonly unsentId: number;
}

export class SendQueue {
  readonly #messages: QueuedMessage[] = [];
  #lastId = 0;
  #headAtTick: QueuedMessage | undefined;
  #sentBytes = 0;
  #queuedCharge = 0;
  #dequeuedCharge = 0;
  #acked: Mark = { atUs: 0, sentBytes: 0, dequeuedCharge: 0, unsentId: 0 };
  /** The PINGs that await their PONG, each with the mark that had been acknowledged when it was sent. */
  readonly #pings: { readonly mark: Mark; readonly since: Mark }[] = [];
  #windowBytes = MIN_WINDOW_BYTES;
  #tickUs = 0;
  /** The shortest round trip so far, which approximates that of an empty link. */
  #roundTripUs = Infinity;

  /** Whether enough has been sent to request an acknowledgement before the next tick. */
  get needsPing(): boolean {
    const last = this.#pings.at(-1)?.mark ?? this.#acked;
    return (
      this.#sentBytes - last.sentBytes >= this.#windowBytes / 4 ||
      this.#dequeuedCharge - last.dequeuedCharge >= this.#windowBytes
    );
  }

  /** Whether any message is unacknowledged, other than those that have bypassed the queue since the last PING. */
  get hasBacklog(): boolean {
    const last = this.#pings.at(-1)?.mark ?? this.#acked;
    return (
      this.#queuedCharge > this.#acked.dequeuedCharge || last.sentBytes > this.#acked.sentBytes
    );
  }

  /** Returns a position behind all messages so far, including those that bypassed the queue. */
  markEnd(): number {
    return ++this.#lastId;
  }

  /** Reports whether a message before this position may still be queued or unacknowledged. */
  holds(position: number): boolean {
    return this.#acked.unsentId <= position;
  }

  get #spareBytes(): number {
    return this.#windowBytes - (this.#sentBytes - this.#acked.sentBytes);
  }

  /** Reports whether a message may bypass the queue, in which case the caller must send it. */
  tryReserve(length: number): boolean {
    if (this.#messages.length > 0 || length > this.#spareBytes) return false;
    this.#sentBytes += length;
    return true;
  }

  /** Queues a copy of a message. Returns false if the queue is full or already holds it. */
  push(frames: Uint8Array): boolean {
    // A large message may take longer than the protocol's retransmission timeout.
    if (frames.length > FRAGMENT_BYTES && this.#messages.some((m) => m.frames.equals(frames)))
      return false;
    if (this.#queuedCharge - this.#acked.dequeuedCharge + charge(frames) > MAX_QUEUED_BYTES)
      return false;
    this.#queuedCharge += charge(frames);
    this.#messages.push({ id: ++this.#lastId, frames: Buffer.from(frames), sentBytes: 0 });
    return true;
  }

  /** Moves messages to `w` until the window is full or a PING is needed. */
  drain(w: Writer): void {
    let completed = 0;
    while (completed < this.#messages.length && this.#spareBytes > 0 && !this.needsPing) {
      const message = this.#messages[completed] as QueuedMessage;
      const { id, frames, sentBytes } = message;
      let { length } = frames;
      if (length > FRAGMENT_BYTES) length = writeFragment(w, id, frames, sentBytes);
      else w.raw(frames);
      this.#sentBytes += length;
      message.sentBytes += length;
      if (message.sentBytes < frames.length) continue;
      this.#dequeuedCharge += charge(frames);
      completed++;
    }
    if (completed > 0) this.#messages.splice(0, completed);
  }

  onPing(atUs: number): void {
    // The first message need not have the lowest id, because small messages overtake large ones.
    const unsentId = this.#messages.reduce((min, { id }) => Math.min(min, id), this.#lastId + 1);
    const mark = {
      atUs,
      sentBytes: this.#sentBytes,
      dequeuedCharge: this.#dequeuedCharge,
      unsentId,
    };
    this.#pings.push({ mark, since: this.#acked });
  }

  /** Acknowledges everything before the PING of `sentUs`, even if earlier PONGs were lost, and adapts the window. */
  onPong(sentUs: number, nowUs: number): void {
    const count = this.#pings.findLastIndex(({ mark }) => mark.atUs <= sentUs) + 1;
    const ping = this.#pings.splice(0, count).at(-1);
    if (ping === undefined) return;
    const { mark, since } = ping;
    this.#acked = mark;
    this.#roundTripUs = Math.min(this.#roundTripUs, nowUs - mark.atUs);
    // These bytes were both sent and received within the interval, so the bandwidth is never overestimated.
    const bytesPerUs = (mark.sentBytes - since.sentBytes) / (nowUs - since.atUs + 1);
    // The interval spans two round trips of a full window, so the window must cover both to keep its size.
    this.#windowBytes = Math.min(
      MIN_WINDOW_BYTES + Math.floor(bytesPerUs * (this.#tickUs + 2 * this.#roundTripUs)),
      MAX_WINDOW_BYTES,
    );
  }

  /**
   * Lets small messages overtake one that has blocked the queue for a whole tick. They keep their
   * order otherwise, because a leader resends its entries whenever a heartbeat overtakes them.
   */
  tick(intervalUs: number): void {
    this.#tickUs = intervalUs;
    const [head] = this.#messages;
    if (head === this.#headAtTick)
      this.#messages.sort((a, b) => Number(isSmall(b)) - Number(isSmall(a)));
    this.#headAtTick = head;
  }
}

function charge({ length }: Uint8Array): number {
  return Math.min(length, MAX_CHARGED_BYTES);
}

function isSmall({ frames }: QueuedMessage): boolean {
  return frames.length <= SMALL_MESSAGE_BYTES;
}
