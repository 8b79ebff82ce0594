/**
 * Forwards one direction of a proxied connection and applies the link's active effects.
 *
 * Without effects, chunks pass through untouched. Frame boundaries are still tracked, so that an effect can start at
 * any byte. Buffered bytes are lost if the connection closes.
 */
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import type { FrameFormat } from '../wire/frames.ts';
import { sampleDelayMs } from '../../nemesis/distribution.ts';
import { type ActiveEffect, count } from '../../nemesis/link-effects.ts';
import { FrameCutter } from './frame-cutter.ts';

/** The high and low watermarks of buffered bytes, at which reading from the sender pauses and resumes. */
const HIGH_WATERMARK = 8 * 1024 * 1024;
const LOW_WATERMARK = HIGH_WATERMARK / 2;

interface QueuedChunk {
  readonly bytes: Buffer;
  /**
   * Whether `bytes` is a complete frame, which a partition may drop. A partial frame must be delivered, or the stream
   * would be corrupted.
   */
  readonly whole: boolean;
  readonly dueMs: number;
}

export class Direction {
  readonly #in: Socket;
  readonly #out: Socket;
  /** The link's active effects. The list is shared by all of the link's connections. */
  readonly #effects: readonly ActiveEffect[];
  readonly #format: FrameFormat | undefined;
  readonly #cutter: FrameCutter | undefined;
  /** The frames that are held by a delay or rate limit, in order. */
  readonly #queue: QueuedChunk[] = [];
  #queueTimer: NodeJS.Timeout | undefined;
  #heldBytes = 0;
  #freeAtMs = 0;
  /** The timers of individually delayed frames. */
  readonly #delayTimers = new Set<NodeJS.Timeout>();
  #backpressured = false;
  #ending = false;
  /** The unframed bytes that arrived while the link was cut. TCP would deliver them after it heals. */
  #stalled: Buffer[] | undefined;

  constructor(
    input: Socket,
    output: Socket,
    effects: readonly ActiveEffect[],
    format: FrameFormat | undefined,
  ) {
    this.#in = input;
    this.#out = output;
    this.#effects = effects;
    this.#format = format;
    this.#cutter = format === undefined ? undefined : new FrameCutter(format);
    input.on('data', (chunk: Buffer) => this.#push(chunk));
    output.on('drain', () => {
      this.#backpressured = false;
      this.#updateFlow();
    });
    this.refresh();
  }

  /**
   * Applies a change in the link's effects. On a link without framing, a partition buffers all bytes until it heals.
   */
  refresh(): void {
    const stalls = this.#format === undefined && this.#cut() !== undefined;
    if (stalls) this.#stalled ??= [];
    else this.#releaseStalled();
    this.#updateFlow();
  }

  #cut(): ActiveEffect | undefined {
    return this.#effects.find(({ effect }) => effect.kind === 'cut' || effect.kind === 'mute');
  }

  #releaseStalled(): void {
    const stalledChunks = this.#stalled ?? [];
    this.#stalled = undefined;
    for (const bytes of stalledChunks) {
      this.#hold(-bytes.length);
      this.#enqueue(bytes, false);
    }
  }

  /** Closes the output once the delayed bytes have been delivered. */
  end(): void {
    this.#ending = true;
    if (this.#queue.length === 0) this.#out.destroySoon();
  }

  /** Discards all buffered data after the connection has closed. */
  close(): void {
    clearTimeout(this.#queueTimer);
    for (const timer of this.#delayTimers) clearTimeout(timer);
    this.#queue.length = 0;
  }

  #push(chunk: Buffer): void {
    if (this.#stalled !== undefined) {
      this.#stalled.push(chunk);
      this.#hold(chunk.length);
      for (const active of this.#effects) count(active, 'bytesHeld', chunk.length);
      return;
    }
    if (this.#idle()) {
      const before = this.#cutter?.release();
      if (before !== undefined) this.#write(before);
      this.#cutter?.track(chunk);
      this.#write(chunk);
      return;
    }
    this.#out.cork();
    if (this.#cutter === undefined) this.#enqueue(chunk, false);
    else this.#cutter.cut(chunk, this.#onPartial, this.#onFrame);
    this.#out.uncork();
  }

  /** Returns whether there are no effects and no buffered bytes that could later be sent in the middle of a frame. */
  #idle(): boolean {
    return this.#effects.length === 0 && this.#queue.length === 0 && this.#delayTimers.size === 0;
  }

  /**
   * Handles bytes that are not a complete frame. They keep their position in the stream. A partition drops them only if
   * the stream has lost its framing (`garbage`).
   */
  readonly #onPartial = (bytes: Buffer): void => {
    if (this.#cutter?.garbage === true && this.#dropIfPartitioned(undefined)) return;
    this.#enqueue(bytes, false);
  };

  readonly #onFrame = (frame: Buffer): void => {
    if (this.#dropIfPartitioned(frame)) return;
    if (this.#format?.isProtocol(frame, 0) !== true) {
      this.#enqueue(frame, true);
      return;
    }
    for (const active of this.#effects) {
      const { effect } = active;
      if (!('percent' in effect) || !active.random.chance(effect.percent * 100, 10_000)) continue;
      if (effect.kind === 'lose') {
        count(active, 'messagesLost');
        return;
      }
      if (effect.kind === 'repeat') {
        count(active, 'messagesRepeated');
        this.#delayFrame(frame, active.random.below(effect.delayMs + 1));
      } else {
        count(active, effect.counter);
        this.#delayFrame(frame, sampleDelayMs(active.random, effect));
        return;
      }
    }
    this.#enqueue(frame, true);
  };

  /** Returns whether a partition drops the frame, and counts it if so. */
  #dropIfPartitioned(frame: Buffer | undefined): boolean {
    for (const active of this.#effects) {
      const { kind } = active.effect;
      const drops =
        kind === 'cut' ||
        (kind === 'mute' && (frame === undefined || this.#format?.isProtocol(frame, 0) === true));
      if (!drops) continue;
      count(active, 'framesLost');
      return true;
    }
    return false;
  }

  /** Sends bytes in order, subject to the link's delay and rate limit. */
  #enqueue(bytes: Buffer, whole: boolean): void {
    const now = performance.now();
    let due = now;
    for (const active of this.#effects) {
      const { effect } = active;
      if (effect.kind === 'delay') {
        due += sampleDelayMs(active.random, effect);
        count(active, 'framesDelayed');
      } else if (effect.kind === 'rate') {
        this.#freeAtMs = Math.max(this.#freeAtMs, now) + bytes.length / effect.bytesPerMs;
        due = Math.max(due, this.#freeAtMs);
        count(active, 'framesDelayed');
      }
    }
    const last = this.#queue.at(-1);
    if (last === undefined && due === now) {
      this.#write(bytes);
      return;
    }
    this.#queue.push({ bytes, whole, dueMs: Math.max(due, last?.dueMs ?? 0) });
    this.#hold(bytes.length);
    this.#queueTimer ??= setTimeout(this.#deliver, Math.max(0, due - now));
  }

  readonly #deliver = (): void => {
    this.#queueTimer = undefined;
    const now = performance.now();
    this.#out.cork();
    let sent = 0;
    for (const { bytes, whole, dueMs } of this.#queue) {
      // A timer may fire a fraction of a millisecond early.
      if (dueMs > now + 0.5) break;
      sent++;
      this.#hold(-bytes.length);
      if (!whole || !this.#dropIfPartitioned(bytes)) this.#write(bytes);
    }
    this.#queue.splice(0, sent);
    this.#out.uncork();
    const next = this.#queue[0];
    if (next !== undefined) this.#queueTimer = setTimeout(this.#deliver, next.dueMs - now);
    else if (this.#ending) this.#out.destroySoon();
  };

  #delayFrame(frame: Buffer, delayMs: number): void {
    this.#hold(frame.length);
    const timer = setTimeout(() => {
      this.#delayTimers.delete(timer);
      this.#hold(-frame.length);
      if (!this.#dropIfPartitioned(frame)) this.#enqueue(frame, true);
    }, delayMs);
    this.#delayTimers.add(timer);
  }

  #write(bytes: Buffer): void {
    if (this.#out.destroyed || this.#out.write(bytes)) return;
    this.#backpressured = true;
    this.#updateFlow();
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    this.#updateFlow();
  }

  /** Pauses reading while the receiver is slow or too much is buffered, and resumes it otherwise. */
  #updateFlow(): void {
    const high = this.#in.isPaused() ? LOW_WATERMARK : HIGH_WATERMARK;
    const stop = this.#backpressured || this.#heldBytes > high;
    if (stop && !this.#in.isPaused()) this.#in.pause();
    else if (!stop && this.#in.isPaused()) this.#in.resume();
  }
}
