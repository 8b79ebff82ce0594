/**
 * The row and a copy of the key of each loaded record, by slot. When the ACKs or the VAL of a key arrive, its row has left
 * the processor's cache, whereas these entries are compact and are read in sequence.
 */
import { Writer } from '../../../base/bytes.ts';
import { type KeyLike, KeyView } from '../../../base/key-view.ts';
import { copyRange } from '../../../base/memory.ts';
import { NO_ROW } from '../../table/key-table.ts';

/** An entry is the key's length in one byte, followed by the key. */
const ENTRY_BYTES = 40;
const NO_COPY = 255;

export class LoadedKeys {
  /** The row in each slot, or `NO_ROW`. */
  readonly rows: number[] = [];
  readonly #entries = new Writer(2 * ENTRY_BYTES);
  readonly #view = new KeyView();

  /** Records what a slot holds. A string or a long key is not copied. */
  set(slot: number, row: number, key: KeyLike): void {
    while (this.rows.length <= slot) {
      this.rows.push(NO_ROW);
      this.#entries.reserve(ENTRY_BYTES);
    }
    this.rows[slot] = row;
    const data = this.#entries.dataView;
    const at = slot * ENTRY_BYTES;
    if (typeof key === 'string' || key.length >= ENTRY_BYTES) return data.setUint8(at, NO_COPY);
    data.setUint8(at, key.length);
    copyRange(data, at + 1, key.data, key.start, key.length);
  }

  /** Returns the key in a slot that is set, unless it was not copied. The view is valid only until the next call. */
  borrowKey(slot: number): KeyView | undefined {
    const data = this.#entries.dataView;
    const at = slot * ENTRY_BYTES;
    const length = data.getUint8(at);
    return length === NO_COPY ? undefined : this.#view.moveTo(data, at + 1, length);
  }
}
