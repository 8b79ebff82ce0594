/**
 * Frames between replicas: `u32 length | u8 kind | payload`, little-endian, length counts kind and
 * payload. Kinds below 16 are link control (`link-control.ts`), from 16 on one protocol message
 * each. No sequence number and no MAC per frame: they would hide the faults that the link proxy
 * makes on purpose.
 */
import { readU32, type Writer, writeU32 } from '../../base/bytes.ts';
import { joined } from '../../base/memory.ts';

export const PROTOCOL_KIND = 16;

/** Largest frame that is accepted, in bytes, kind and payload together. */
export const MAX_FRAME_BYTES = 16 * 1024 * 1024;

/** Bytes before the payload: length and kind. */
export const HEADER_BYTES = 5;

/** Kinds of link control. */
export const LINK_KIND = { hello: 1, auth: 2, ping: 3, pong: 4 } as const;

/** What the link proxy must know to find frames in a stream of bytes. */
export interface FrameFormat {
  readonly headerBytes: number;
  /** Whole length of the frame that starts at `at`, header included; undefined: garbage. */
  frameBytes(header: Uint8Array, at: number): number | undefined;
  /** True: part of the protocol; false: link control, which message faults let pass. */
  isProtocol(frame: Uint8Array, at: number): boolean;
  /** For reports: `INV`, `ACK`, … */
  name(frame: Uint8Array, at: number): string;
}

const LINK_NAMES = new Map<number, string>(
  Object.entries(LINK_KIND).map(([name, kind]) => [kind, name.toUpperCase()]),
);

/** Our frames. The messages of a protocol are called by their kind. */
export const FRAME_FORMAT: FrameFormat = {
  headerBytes: HEADER_BYTES,
  frameBytes,
  isProtocol: (frame, at) => (frame[at + 4] as number) >= PROTOCOL_KIND,
  name(frame, at) {
    const kind = frame[at + 4] as number;
    return LINK_NAMES.get(kind) ?? `kind ${kind}`;
  },
};

/** Starts a frame and returns where it starts; the payload is then written behind it. */
export function beginFrame(w: Writer): number {
  return w.reserve(HEADER_BYTES);
}

/** Ends the frame begun at `start`: fills in length and kind. */
export function endFrame(w: Writer, start: number, kind: number): void {
  writeU32(w.buffer, start, w.length - start - 4);
  w.buffer[start + 4] = kind;
}

/** Called for each frame: the payload is `bytes[start … end)`, valid only during the call. */
export type OnFrame = (kind: number, bytes: Uint8Array, start: number, end: number) => void;

/**
 * Cuts a stream of bytes into frames. An incomplete frame is kept until the rest arrives; the pieces of one frame are
 * joined only once.
 */
export class FrameReader {
  readonly #onFrame: OnFrame;
  #maxBytes: number;
  #pieces: Uint8Array[] = [];
  #have = 0;
  #want = HEADER_BYTES;
  #stopped = false;

  constructor(onFrame: OnFrame, maxBytes = MAX_FRAME_BYTES) {
    this.#onFrame = onFrame;
    this.#maxBytes = maxBytes;
  }

  /** Passes on no more frames, not even those of the piece being read. */
  stop(): void {
    this.#stopped = true;
    this.#pieces = [];
    this.#have = 0;
  }

  /** Sets the maximum length of frames: it is lower before the other side has proved itself. */
  limit(maxBytes: number): void {
    this.#maxBytes = maxBytes;
  }

  /** Takes the next piece of the stream. Returns false for invalid data: the stream cannot be read any further. */
  push(piece: Uint8Array): boolean {
    if (this.#stopped) return true;
    this.#have += piece.length;
    this.#pieces.push(piece);
    if (this.#have < this.#want) return true;
    const bytes = this.#pieces.length === 1 ? piece : joined(this.#pieces);
    this.#pieces = [];
    return this.#cut(bytes);
  }

  #cut(bytes: Uint8Array): boolean {
    let at = 0;
    this.#want = HEADER_BYTES;
    while (bytes.length - at >= HEADER_BYTES) {
      const whole = frameBytes(bytes, at, this.#maxBytes);
      if (whole === undefined) return false;
      if (bytes.length - at < whole) {
        this.#want = whole;
        break;
      }
      this.#onFrame(bytes[at + 4] as number, bytes, at + HEADER_BYTES, at + whole);
      if (this.#stopped) return true;
      at += whole;
    }
    this.#have = bytes.length - at;
    if (this.#have > 0) this.#pieces.push(bytes.subarray(at));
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
