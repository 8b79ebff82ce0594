/**
 * Finds the frame boundaries in one direction of a connection.
 *
 * It has two modes. `track` follows the boundaries of bytes that are forwarded immediately, and `cut` emits complete
 * frames and buffers incomplete ones. The mode may change at any byte. A frame whose start was already forwarded is
 * first forwarded to its end.
 */
import type { FrameFormat } from '../wire/frames.ts';

export class FrameCutter {
  readonly #format: FrameFormat;
  /** The number of bytes that remain of a frame whose start was forwarded. */
  #tail = 0;
  /** The part of a header that has been forwarded so far. */
  readonly #head: Buffer;
  #headLength = 0;
  /** The buffered pieces of an incomplete frame, their total length, and the length needed to continue. */
  #pieces: Buffer[] = [];
  #held = 0;
  #needed: number;
  /** Whether a malformed frame was seen. The rest of the stream is then treated as opaque. */
  garbage = false;

  constructor(format: FrameFormat) {
    this.#format = format;
    this.#head = Buffer.alloc(format.headerBytes);
    this.#needed = format.headerBytes;
  }

  /** Tracks bytes that are forwarded unchanged. The buffer must be empty (see `release`). */
  track(chunk: Buffer): void {
    this.#follow(chunk, Number.POSITIVE_INFINITY);
  }

  /** Returns any buffered bytes, which must be forwarded before the next call to `track`. */
  release(): Buffer | undefined {
    if (this.#held === 0) return undefined;
    const bytes = Buffer.concat(this.#pieces, this.#held);
    this.#clearBuffer();
    this.track(bytes);
    return bytes;
  }

  /**
   * Calls `onFrame` with each complete frame, and `onRest` with malformed data or the remainder of a partly forwarded
   * frame. The buffers are views of `chunk` where possible.
   */
  cut(chunk: Buffer, onRest: (bytes: Buffer) => void, onFrame: (frame: Buffer) => void): void {
    const start = this.#held === 0 ? this.#follow(chunk, 0) : 0;
    if (start > 0) onRest(chunk.subarray(0, start));
    if (start < chunk.length)
      this.#frames(start === 0 ? chunk : chunk.subarray(start), onRest, onFrame);
  }

  #frames(chunk: Buffer, onRest: (b: Buffer) => void, onFrame: (b: Buffer) => void): void {
    let bytes = chunk;
    if (this.#held > 0) {
      this.#buffer(bytes);
      if (this.#held < this.#needed) return;
      bytes = Buffer.concat(this.#pieces, this.#held);
      this.#clearBuffer();
    }
    let at = 0;
    while (bytes.length - at >= this.#format.headerBytes) {
      const length = this.#format.frameBytes(bytes, at);
      if (length === undefined) {
        this.garbage = true;
        onRest(bytes.subarray(at));
        return;
      }
      if (bytes.length - at < length) {
        this.#needed = length;
        break;
      }
      onFrame(bytes.subarray(at, at + length));
      at += length;
    }
    if (at < bytes.length) this.#buffer(bytes.subarray(at));
  }

  #buffer(bytes: Buffer): void {
    this.#pieces.push(bytes);
    this.#held += bytes.length;
  }

  #clearBuffer(): void {
    this.#pieces = [];
    this.#held = 0;
    this.#needed = this.#format.headerBytes;
  }

  /** Tracks forwarded bytes up to the first frame boundary at or after `from`, and returns that offset. */
  #follow(chunk: Buffer, from: number): number {
    const { headerBytes } = this.#format;
    let at = 0;
    while (at < chunk.length) {
      if (this.garbage) return chunk.length;
      if (this.#tail > 0) {
        const step = Math.min(this.#tail, chunk.length - at);
        this.#tail -= step;
        at += step;
        continue;
      }
      if (this.#headLength === 0 && at >= from) return at;
      if (this.#headLength === 0 && chunk.length - at >= headerBytes) {
        this.#begin(this.#format.frameBytes(chunk, at), 0);
        continue;
      }
      const step = Math.min(headerBytes - this.#headLength, chunk.length - at);
      chunk.copy(this.#head, this.#headLength, at, at + step);
      this.#headLength += step;
      at += step;
      if (this.#headLength < headerBytes) break;
      this.#headLength = 0;
      this.#begin(this.#format.frameBytes(this.#head, 0), headerBytes);
    }
    return at;
  }

  #begin(length: number | undefined, seen: number): void {
    if (length === undefined) this.garbage = true;
    else this.#tail = length - seen;
  }
}
