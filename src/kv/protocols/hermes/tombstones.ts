/**
 * Tracks the *tombstones* of a key table, which are the rows of idle keys without a value. A sweep makes all of them *dead* at
 * once. A dead row counts as absent, and is deleted later, because deleting millions of rows in one step would outlast a lease.
 */
import type { KeyTable } from '../../table/key-table.ts';

/** These limits keep one call of `deleteSome` to about a millisecond on an idle replica. */
const MAX_SCANNED_ROWS = 8192;
const MAX_DELETED_BYTES = 64 * 1024;

export class Tombstones {
  /** The size of the tombstones that the next sweep would free. */
  bytes = 0;
  deadRows = 0;
  readonly #table: KeyTable;
  /** The offset of the field that holds the marks. They are negative, and all other rows must have no negative number there. */
  readonly #field: number;
  #count = 0;
  /** The mark of the tombstones since the last sweep. */
  #mark = -1;
  #nextRow = 0;
  /** The size of the tombstones that were added since the last call of `deleteSome` or `sweep`. */
  #addedBytes = 0;

  constructor(table: KeyTable, field: number) {
    this.#table = table;
    this.#field = field;
  }

  add(row: number): void {
    this.#table.setInt(row, this.#field, this.#mark);
    this.#count++;
    const bytes = this.#table.countKeyBytes(row);
    this.bytes += bytes;
    this.#addedBytes += bytes;
  }

  /** Stops counting a tombstone whose key is in use again. The caller must overwrite its mark. */
  remove(row: number): void {
    this.#count--;
    this.bytes -= this.#table.countKeyBytes(row);
  }

  /** Makes all tombstones dead, and returns their number. */
  sweep(): number {
    const count = this.#count;
    this.deadRows += count;
    this.#count = this.bytes = this.#addedBytes = 0;
    this.#mark--;
    return count;
  }

  isDead(row: number): boolean {
    if (this.deadRows === 0) return false;
    const mark = this.#table.int(row, this.#field);
    return mark < 0 && mark !== this.#mark && !this.#table.isFree(row);
  }

  deleteDead(row: number): void {
    this.#table.delete(row);
    this.deadRows--;
  }

  /** Continues a circular scan for dead rows. Its limit grows with the rate of deletions, so that it keeps up with them. */
  deleteSome(): void {
    const maxBytes = MAX_DELETED_BYTES + 2 * this.#addedBytes;
    this.#addedBytes = 0;
    let bytes = 0;
    for (let i = 0; i < MAX_SCANNED_ROWS && bytes < maxBytes && this.deadRows > 0; i++) {
      if (this.#nextRow === this.#table.rowCount) this.#nextRow = 0;
      const row = this.#nextRow++;
      if (!this.isDead(row)) continue;
      bytes += this.#table.countKeyBytes(row);
      this.deleteDead(row);
    }
  }
}
