/** Decodes the keys of a snapshot as its chunks arrive, so that installing it takes no time per key. */
import { Reader, Writer } from '../../../base/bytes.ts';
import { concatBytes, copyBytes } from '../../../base/memory.ts';
import { CLIENT_TABLE_MARKER } from './store.ts';
import { Values } from './values.ts';

/** The encoded number of keys of an empty store. */
const NO_KEYS = Uint8Array.of(0);

export class SnapshotDecoder {
  readonly values = new Values();
  /** The number of keys in the snapshot. */
  keyCount = 0;
  /** The number of chunks that have been added. */
  chunkCount = 0;
  #remainingKeys = 0;
  #head: readonly Uint8Array[] = [];
  /** The bytes of an incomplete key or value, or those that follow the last one. */
  readonly #pending = new Writer();

  /** `readHead` consumes the fields that the protocol stores before the store. */
  add(chunk: Uint8Array, readHead?: (r: Reader) => unknown): void {
    const pending = this.#pending;
    pending.raw(this.chunkCount++ === 0 ? this.#takeHead(chunk, readHead) : chunk);
    const r = new Reader(pending.view());
    let decodedBytes = 0;
    for (; this.#remainingKeys > 0; this.#remainingKeys--) {
      const key = r.latin1();
      const value = r.copiedBytes();
      if (r.failed) break;
      this.values.set(key, value);
      decodedBytes = r.at;
    }
    if (decodedBytes === 0) return;
    pending.buffer.copyWithin(0, decodedBytes, pending.length);
    pending.length -= decodedBytes;
  }

  /** Returns the snapshot without the keys that are in `values`, or undefined if some are missing. */
  finish(): Uint8Array | undefined {
    if (this.#remainingKeys > 0) return undefined;
    return concatBytes([...this.#head, this.#pending.view()]);
  }

  /** A saved state omits the decoder, which is rebuilt from the chunks. */
  toJSON(): undefined {
    return undefined;
  }

  #takeHead(chunk: Uint8Array, readHead?: (r: Reader) => unknown): Uint8Array {
    const r = new Reader(chunk);
    readHead?.(r);
    const headBytes = r.at;
    const keyCount = r.uint();
    // Only a user's state machine has a client table, and it has no keys.
    if (r.failed || keyCount === CLIENT_TABLE_MARKER) return chunk;
    this.keyCount = this.#remainingKeys = keyCount;
    this.#head = [copyBytes(chunk, 0, headBytes), NO_KEYS];
    return chunk.subarray(r.at);
  }
}
