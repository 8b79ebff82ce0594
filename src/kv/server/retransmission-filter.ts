/**
 * Drops a retransmission while one connection still holds an earlier copy, queued or unacknowledged. Otherwise, the copies
 * would lengthen the queue that delayed the original, until nothing else crosses a narrow link.
 *
 * Originals are not recorded, so that they cost nothing. Instead, the first retransmission assumes that any backlog
 * includes its original, and later ones wait only for that backlog. New traffic thus cannot postpone them indefinitely.
 */
import type { SendQueue } from './send-queue.ts';

/** A name is forgotten after at least this many ticks without use, which exceeds every retransmission interval. */
const RETENTION_TICKS = 30;

export class RetransmissionFilter {
  readonly #queue: SendQueue;
  /** For each name, a position in the queue that is behind every copy of the message. */
  #positions = new Map<string, number>();
  #olderPositions = new Map<string, number>();
  #ticks = 0;

  constructor(queue: SendQueue) {
    this.#queue = queue;
  }

  /** Calls `send` unless an earlier copy may be in transit. See `Effects.sendUnlessInTransit`. */
  offer(name: string, isRetransmission: boolean, send: () => void): void {
    const queue = this.#queue;
    const position = this.#positions.get(name) ?? this.#olderPositions.get(name);
    const isInTransit =
      position === undefined ? isRetransmission && queue.hasBacklog : queue.holds(position);
    if (!isInTransit) send();
    this.#positions.set(name, (isInTransit ? position : undefined) ?? queue.markEnd());
  }

  tick(): void {
    if (++this.#ticks % RETENTION_TICKS !== 0) return;
    this.#olderPositions = this.#positions;
    this.#positions = new Map();
  }
}
