/**
 * Flow control for one connection between replicas. A heartbeat cannot overtake bytes that are already in the network, so
 * only about one tick's worth of them is sent ahead of the peer's acknowledgements. Other messages wait here, and large
 * ones are sent in fragments.
 */
import type { Writer } from '../../base/bytes.ts';
import { FRAGMENT_BYTES, writeFragment } from './fragments.ts';

/** The capacity of a queue. Further messages are dropped, and the protocol retransmits them. */
export const MAX_QUEUED_BYTES = 8 * 1024 * 1024;
/** A message counts as at most this many bytes, so that one of any size fits together with small ones. */
const MAX_CHARGED_BYTES = 5 * 1024 * 1024;
const MIN_WINDOW_BYTES = 4 * FRAGMENT_BYTES;
const MAX_WINDOW_BYTES = 8 * 1024 * 1024;
const SMALL_MESSAGE_BYTES = 1024;

interface QueuedMessage {
  readonly id: number;
  readonly frames: Buffer;
  sentBytes: number;
}

export class SendQueue {
  /** Whether the peer can reassemble fragments, which older builds cannot. */
  canFragment = false;
  readonly #messages: QueuedMessage[] = [];
  #chargedBytes = 0;
  #lastId = 0;
  #headAtTick: QueuedMessage | undefined;
  #bytesInFlight = 0;
  #bytesSincePing = 0;
  /** Each PING that awaits its PONG, with the number of bytes between it and the previous one. */
  readonly #pings: { readonly stamp: number; readonly bytes: number }[] = [];
  #ackedInTick = 0;
  #ackedInLastTick = 0;

  /** Whether enough has been sent to request an acknowledgement before the next tick. */
  get needsPing(): boolean {
    return this.#bytesSincePing >= Math.max(FRAGMENT_BYTES, this.#windowBytes / 8);
  }

  get #windowBytes(): number {
    const perTick = Math.max(this.#ackedInTick, this.#ackedInLastTick);
    return Math.min(MIN_WINDOW_BYTES + perTick, MAX_WINDOW_BYTES);
  }

  /** Reports whether a message may bypass the queue, in which case the caller must send it. */
  tryReserve(length: number): boolean {
    if (this.#messages.length > 0 || this.#bytesInFlight + length > this.#windowBytes) return false;
    this.#countSent(length);
    return true;
  }

  /** Queues a copy of a message. Returns false if the queue is full or already holds it. */
  push(frames: Uint8Array): boolean {
    // A large message may take longer than the protocol's retransmission timeout.
    if (frames.length > FRAGMENT_BYTES && this.#messages.some((m) => m.frames.equals(frames)))
      return false;
    if (this.#chargedBytes + charge(frames) > MAX_QUEUED_BYTES) return false;
    this.#chargedBytes += charge(frames);
    this.#messages.push({ id: ++this.#lastId, frames: Buffer.from(frames), sentBytes: 0 });
    return true;
  }

  /** Moves as much of the queue to `w` as the window allows. */
  drain(w: Writer): void {
    let completed = 0;
    while (completed < this.#messages.length && this.#bytesInFlight < this.#windowBytes) {
      const message = this.#messages[completed] as QueuedMessage;
      const { id, frames, sentBytes } = message;
      let { length } = frames;
      if (this.canFragment && length > FRAGMENT_BYTES)
        length = writeFragment(w, id, frames, sentBytes);
      else w.raw(frames);
      this.#countSent(length);
      message.sentBytes += length;
      if (message.sentBytes < frames.length) continue;
      this.#chargedBytes -= charge(frames);
      completed++;
    }
    if (completed > 0) this.#messages.splice(0, completed);
  }

  onPing(stamp: number): void {
    this.#pings.push({ stamp, bytes: this.#bytesSincePing });
    this.#bytesSincePing = 0;
  }

  /** A PONG acknowledges everything before its PING, even if earlier PONGs were lost. */
  onPong(stamp: number): void {
    const count = this.#pings.findLastIndex((ping) => ping.stamp <= stamp) + 1;
    for (const { bytes } of this.#pings.splice(0, count)) {
      this.#bytesInFlight -= bytes;
      this.#ackedInTick += bytes;
    }
  }

  /**
   * Adapts the window, and lets small messages overtake one that has blocked the queue for a whole tick. They keep their
   * order otherwise, because a leader resends its entries whenever a heartbeat overtakes them.
   */
  tick(): void {
    this.#ackedInLastTick = this.#ackedInTick;
    this.#ackedInTick = 0;
    const [head] = this.#messages;
    if (head === this.#headAtTick)
      this.#messages.sort((a, b) => Number(isSmall(b)) - Number(isSmall(a)));
    this.#headAtTick = head;
  }

  #countSent(length: number): void {
    this.#bytesInFlight += length;
    this.#bytesSincePing += length;
  }
}

function charge({ length }: Uint8Array): number {
  return Math.min(length, MAX_CHARGED_BYTES);
}

function isSmall({ frames }: QueuedMessage): boolean {
  return frames.length <= SMALL_MESSAGE_BYTES;
}
