/**
 * Messages and replies that are deferred until the log is durable up to a given position. Deferred messages on one link
 * keep their order, but messages that need not wait overtake them.
 */
import type { NodeId, Result } from '../../base/operation.ts';

interface DeferredFrame {
  readonly after: number;
  readonly frame: Uint8Array;
}

interface DeferredReply {
  readonly after: number;
  readonly id: number;
  readonly result: Result;
}

export class DeferredEffects {
  readonly #frames = new Map<NodeId, DeferredFrame[]>();
  #replies: DeferredReply[] = [];

  get size(): number {
    let size = this.#replies.length;
    for (const queue of this.#frames.values()) size += queue.length;
    return size;
  }

  /** Defers a frame for a peer. */
  deferFrame(to: NodeId, after: number, frame: Uint8Array): void {
    this.#frames.getOrInsertComputed(to, (): DeferredFrame[] => []).push({ after, frame });
  }

  deferReply(id: number, after: number, result: Result): void {
    this.#replies.push({ after, id, result });
  }

  /** Sends the effects whose positions are at or below `durable`. */
  release(
    durable: number,
    send: (to: NodeId, frame: Uint8Array) => void,
    reply: (id: number, result: Result) => void,
  ): void {
    for (const [to, queue] of this.#frames) {
      const firstBlocked = queue.findIndex((deferred) => deferred.after > durable);
      const releasedFrames = queue.splice(0, firstBlocked < 0 ? queue.length : firstBlocked);
      for (const deferred of releasedFrames) send(to, deferred.frame);
      if (queue.length === 0) this.#frames.delete(to);
    }
    const readyReplies = this.#replies.filter((deferred) => deferred.after <= durable);
    if (readyReplies.length === 0) return;
    this.#replies = this.#replies.filter((deferred) => deferred.after > durable);
    for (const deferred of readyReplies) reply(deferred.id, deferred.result);
  }

  /** Discards all deferred frames after the links have been closed. */
  dropFrames(): void {
    this.#frames.clear();
  }
}
