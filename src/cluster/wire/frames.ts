/**
 * Frames between replicas are `u32 length | u8 kind | payload`, little-endian, where the length covers the kind and the
 * payload. Kinds below 16 are link control (`link-control.ts`), and the rest carry one protocol message each. Frames
 * have no sequence number or MAC, because those would mask the faults that the link proxy injects.
 */
import { readU32, type Writer } from '../../base/bytes.ts';
import { concatBytes } from '../../base/memory.ts';

export const PROTOCOL_KIND = 16;

/** The maximum length of a frame's kind and payload. */
export const MAX_FRAME_BYTES = 16 * 1024 * 1024;

/** The size of the length and kind fields. */
export const HEADER_BYTES = 5;

/** The kinds of link control frames. */
export const LINK_KIND = { hello: 1, auth: 2, ping: 3, pong: 4, fragment: 5, intro: 6 } as const;

/** Describes a system's message framing, so that the link proxy can find messages in a byte stream. */
export interface FrameFormat {
  readonly headerBytes: number;
  /**
   * Returns the total length of the frame that starts at `at`, including its header, or undefined if the header is
   * invalid.
   */
  frameBytes(header: Uint8Array, at: number): number | undefined;
  /** Returns true for a protocol message, and false for a link control frame, which message faults leave alone. */
  isProtocol(frame: Uint8Array, at: number): boolean;
  /** Returns the frame's name for reports, such as `INV` or `ACK`. */
  name(frame: Uint8Array, at: number): string;
}

const LINK_NAMES = new Map<number, string>(
  Object.entries(LINK_KIND).map(([name, kind]) => [kind, name.toUpperCase()]),
);

/** The frame format of the built-in store. Protocol messages are named by their kind number. */
export const FRAME_FORMAT: FrameFormat = {
  headerBytes: HEADER_BYTES,
  frameBytes,
  isProtocol(frame, at) {
    const kind = frame[at + 4] as number;
    // A large message would otherwise escape the message faults.
    return kind >= PROTOCOL_KIND || kind === LINK_KIND.fragment;
  },
  name(frame, at) {
    const kind = frame[at + 4] as number;
    return LINK_NAMES.get(kind) ?? `kind ${kind}`;
  },
};

/** Reserves a frame's header and returns its offset. The payload is written next. */
export function beginFrame(w: Writer): number {
  return w.reserve(HEADER_BYTES);
}

/** Completes the frame at `start` by filling in its length and kind. */
export function endFrame(w: Writer, start: number, kind: number): void {
  const { dataView } = w;
  dataView.setUint32(start, w.length - start - 4, true);
  dataView.setUint8(start + 4, kind);
}

/** Called for each frame. The payload is `bytes[start … end)`, within a pushed chunk or a copy of several. */
export type OnFrame = (kind: number, bytes: Uint8Array, start: number, end: number) => void;

/** Consumes any number of complete frames from offset `at`, and returns the offset after them. */
export type OnFrames = (bytes: Uint8Array, at: number) => number;

/**
 * Splits a byte stream into frames. An incomplete frame is buffered until the rest arrives, and its pieces are
 * concatenated only once.
 */
export class FrameReader {
  readonly #onFrame: OnFrame;
  #maxBytes: number;
  /** If it is set, it is offered the frames first, which saves it several calls for each. */
  onFrames: OnFrames | undefined = undefined;
  #pieces: Uint8Array[] = [];
  #buffered = 0;
  #needed = HEADER_BYTES;
  #stopped = false;

  constructor(onFrame: OnFrame, maxBytes = MAX_FRAME_BYTES) {
    this.#onFrame = onFrame;
    this.#maxBytes = maxBytes;
  }

  /** Stops emitting frames, including any that remain in the current chunk. */
  stop(): void {
    this.#stopped = true;
    this.#pieces = [];
    this.#buffered = 0;
  }

  /** Sets the maximum frame length, which is kept low until the peer has authenticated. */
  limit(maxBytes: number): void {
    this.#maxBytes = maxBytes;
  }

  /** Consumes the next chunk. Returns false on invalid data, after which the stream is unreadable. */
  push(piece: Uint8Array): boolean {
    if (this.#stopped) return true;
    this.#buffered += piece.length;
    this.#pieces.push(piece);
    if (this.#buffered < this.#needed) return true;
    const bytes = this.#pieces.length === 1 ? piece : concatBytes(this.#pieces);
    this.#pieces = [];
    return this.#cut(bytes);
  }

  #cut(bytes: Uint8Array): boolean {
    let at = 0;
    this.#needed = HEADER_BYTES;
    while (bytes.length - (at = this.onFrames?.(bytes, at) ?? at) >= HEADER_BYTES) {
      const length = frameBytes(bytes, at, this.#maxBytes);
      if (length === undefined) return false;
      if (bytes.length - at < length) {
        this.#needed = length;
        break;
      }
      this.#onFrame(bytes[at + 4] as number, bytes, at + HEADER_BYTES, at + length);
      if (this.#stopped) return true;
      at += length;
    }
    this.#buffered = bytes.length - at;
    if (this.#buffered > 0) this.#pieces.push(bytes.subarray(at));
    return true;
  }
}

function frameBytes(
  header: Uint8Array,
  at: number,
  maxBytes = MAX_FRAME_BYTES,
): number | undefined {
  const length = readU32(header, at);
  return length >= 1 && length <= maxBytes ? 4 + length : undefined;
}
