/** Splits a stream into messages whose header gives their length. */

const MAX_MESSAGE_BYTES = 16 * 2 ** 20;
const MAX_LINE_BYTES = 65_536;

/** Returns the length of the first line with its terminator, or undefined if it is incomplete. */
export function measureLine(start: Buffer): number | undefined {
  const end = start.subarray(0, MAX_LINE_BYTES).indexOf(10);
  if (end < 0 && start.length >= MAX_LINE_BYTES) throw new RangeError('the line is too long');
  return end < 0 ? undefined : end + 1;
}

export class MessageReader {
  #chunks: Buffer[] = [];
  #length = 0;
  #needed = 0;

  /**
   * Passes each message that a chunk completes to `take`, and joins the results. `measure` returns the length of the message
   * that starts its argument, or undefined if the header is incomplete. Throws if that length is impossible.
   */
  read<T>(
    chunk: Buffer,
    measure: (start: Buffer) => number | undefined,
    take: (message: Buffer) => T[],
  ): T[] {
    const results: T[] = [];
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    if (this.#length < this.#needed) return results;
    for (let rest = Buffer.concat(this.#chunks); ;) {
      this.#chunks = [rest];
      this.#length = rest.length;
      const length = rest.length === 0 ? undefined : measure(rest);
      this.#needed = length ?? 0;
      if (length === undefined) return results;
      if (!(length > 0 && length <= MAX_MESSAGE_BYTES)) throw new RangeError('invalid length');
      if (length > rest.length) return results;
      results.push(...take(rest.subarray(0, length)));
      rest = rest.subarray(length);
    }
  }
}
