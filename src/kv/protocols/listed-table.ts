import type { Key } from '../../base/operation.ts';

/** A table in which each key keeps its position, which is its row, until the epoch ends. */
export interface ListedTable {
  readonly size: number;
  readonly rowCount: number;
  /** Returns undefined for a row without a key. */
  keyAt(row: number): Key | undefined;
}
