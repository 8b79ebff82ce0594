/** Splits a large message into fragments, between which other frames can be sent, and reassembles it. */
import type { Reader, Writer } from '../../base/bytes.ts';
import { beginFrame, endFrame, LINK_KIND } from '../../cluster/wire/frames.ts';

export const FRAGMENT_BYTES = 64 * 1024;
/** The maximum size of a message. It leaves room for several keys and values of the largest size that clients may send. */
export const MAX_MESSAGE_BYTES = 64 * 1024 * 1024;

/** Writes the fragment of a message that starts at `offset`, and returns how many bytes of the message it holds. */
export function writeFragment(w: Writer, id: number, message: Uint8Array, offset: number): number {
  const part = message.subarray(offset, offset + FRAGMENT_BYTES);
  const start = beginFrame(w);
  w.uint(id);
  w.uint(message.length);
  w.uint(offset);
  w.bytes(part);
  endFrame(w, start, LINK_KIND.fragment);
  return part.length;
}

export class Reassembler {
  #partial: { readonly id: number; readonly bytes: Uint8Array; length: number } | undefined;

  /** Adds the payload of a fragment, and returns the message if that completes it. */
  add(r: Reader): Uint8Array | 'incomplete' | 'invalid' {
    const id = r.uint();
    const total = r.uint();
    const offset = r.uint();
    const part = r.bytes();
    if (!r.done() || total > MAX_MESSAGE_BYTES || offset + part.length > total) return 'invalid';
    if (offset === 0) this.#partial = { id, bytes: Buffer.allocUnsafe(total), length: 0 };
    const partial = this.#partial;
    // An injected partition drops frames without closing the connection, which loses the whole message.
    if (partial?.id !== id || partial.length !== offset) return 'incomplete';
    if (partial.bytes.length !== total) return 'invalid';
    partial.bytes.set(part, offset);
    partial.length += part.length;
    if (partial.length < total) return 'incomplete';
    this.#partial = undefined;
    return partial.bytes;
  }
}
