/** The protocol for feeding a history's bytes to a reader in blocks, in which unconsumed bytes are offered again. */

/**
 * Consumes bytes and returns how many it used, or −1 to stop. The rest is offered again before the next block. It must
 * not retain the buffer. `last` means that no more input follows.
 */
export type BlockConsumer = (bytes: Buffer, last: boolean) => number;

/** Called after each block with the number of bytes read so far and the size of the file. */
export type ReadProgress = (read: number, of: number) => void;

/**
 * Returns a function that feeds blocks to `take`, prepending any unconsumed bytes. It returns false once `take` stops.
 */
export function createFeeder(take: BlockConsumer): (block: Buffer, last: boolean) => boolean {
  let rest: Buffer = EMPTY;
  return (block, last) => {
    const bytes = rest.length === 0 ? block : Buffer.concat([rest, block]);
    const taken = take(bytes, last);
    rest = bytes.subarray(Math.max(0, taken));
    return taken >= 0;
  };
}

export const EMPTY = Buffer.alloc(0);
