/**
 * Messages and replies that are deferred until their `after` position is durable. Messages on one link keep their
 * order, but effects that need not wait overtake them.
 */
import type { NodeId, Result } from '../../base/operation.ts';
import { within } from '../../base/within.ts';

interface HeldFrame {
  readonly after: number;
  readonly frame: Uint8Array;
}

interface HeldReply {
  readonly after: number;
  readonly id: number;
  readonly result: Result;
}

export class HeldEffects {
  readonly #frames = new Map<NodeId, HeldFrame[]>();
  #replies: HeldReply[] = [];

  get size(): number {
    let size = this.#replies.length;
    for (const queue of this.#frames.values()) size += queue.length;
    return size;
  }

  /** Defers a frame for a peer. */
  holdFrame(to: NodeId, after: number, frame: Uint8Array): void {
    within(this.#frames, to, (): HeldFrame[] => []).push({ after, frame });
  }

  holdReply(id: number, after: number, result: Result): void {
    this.#replies.push({ after, id, result });
  }

  /** Sends the effects whose positions are at or below `durable`. */
  release(
    durable: number,
    send: (to: NodeId, frame: Uint8Array) => void,
    reply: (id: number, result: Result) => void,
  ): void {
    for (const [to, queue] of this.#frames) {
      const waits = queue.findIndex((held) => held.after > durable);
      const free = queue.splice(0, waits < 0 ? queue.length : waits);
      for (const held of free) send(to, held.frame);
      if (queue.length === 0) this.#frames.delete(to);
    }
    const ready = this.#replies.filter((held) => held.after <= durable);
    if (ready.length === 0) return;
    this.#replies = this.#replies.filter((held) => held.after > durable);
    for (const held of ready) reply(held.id, held.result);
  }

  /** Discards all deferred frames after the links have been closed. */
  dropFrames(): void {
    this.#frames.clear();
  }
}
