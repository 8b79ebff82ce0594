/** Chooses how much of a reply is delivered before its connection is closed. It is pure. */

/** The decoders report no offsets, so this many bytes are decoded one at a time. */
const MAX_INSPECTED_BYTES = 4096;

export class Truncation {
  /** The offsets at which the decoder has completed a reply. For HTTP, that is the end of the headers. */
  readonly #ends: number[] = [];
  #length = 0;

  /** The middle of the body if there is one, and otherwise of the middle reply, so that a pipeline is answered only in part. */
  get offset(): number {
    const bounds = [0, ...this.#ends];
    const last = bounds.at(-1) as number;
    const middle = Math.floor(this.#ends.length / 2);
    const [start = 0, end = 0] = last < this.#length ? [last, this.#length] : bounds.slice(middle);
    return Math.floor((start + end) / 2);
  }

  /** Passes a chunk to `decode` in pieces, and joins the results. */
  read<T>(chunk: Buffer, decode: (bytes: Buffer) => T[]): T[] {
    const results: T[] = [];
    for (let at = 0; at < chunk.length;) {
      const size = this.#length < MAX_INSPECTED_BYTES ? 1 : chunk.length - at;
      const replies = decode(chunk.subarray(at, at + size));
      at += size;
      this.#length += size;
      if (replies.length > 0) this.#ends.push(this.#length);
      results.push(...replies);
    }
    return results;
  }
}
