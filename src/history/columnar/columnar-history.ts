/**
 * A history stored in typed arrays, for histories with millions of operations. This form takes about 30 bytes per
 * operation, whereas event objects take several hundred.
 */
import type { FinalSample, HistoryHeader, NemesisEvent } from '../event.ts';
import type { Operations } from './operations.ts';
import type { Txns } from './txns.ts';
import type { Values } from './values.ts';

export interface ColumnarHistory {
  readonly header: HistoryHeader;
  /** Whether the file starts with a hermes header. In other files, numeric strings are converted to numbers. */
  readonly hasHeader: boolean;
  /**
   * For a file without a hermes header, these fields record whether every value was a string and how many events
   * contained a number written as a string.
   */
  readonly stringsOnly: boolean;
  readonly numbersAsText: number;
  /** Whether the history file was written by a tool other than hermes. */
  readonly external: boolean;
  /**
   * Whether the operations were sorted out of file order, so that evidence can be retrieved only by parsing the whole
   * file again.
   */
  readonly reordered: boolean;
  /**
   * The default meaning of a read that returns nil: `any` matches every value, and `unset` means that the key was
   * absent.
   */
  readonly nilRead: 'any' | 'unset';
  /** Whether the history has a more lenient reading, which the general checker has to try if this one is invalid. */
  readonly mayBeMisread: boolean;
  /** Whether the keys were extracted from `[key value]` tuples. */
  readonly split: boolean;
  /** The reader's notes, for example about a truncated line or decreasing times. */
  readonly notes: readonly string[];
  /** The transactions, if the history is transactional. `operations` is then empty. */
  readonly txns?: Txns;
  /** The number of operations in the history. */
  readonly n: number;
  readonly operations: Operations;
  readonly operationNames: readonly string[];
  readonly keys: readonly (number | string)[];
  /** If this object holds only some of a history's keys, the number of keys in the whole history. */
  readonly allKeys?: number;
  /** The operation count of each key, indexed by key ID plus one. Index 0 counts the operations without a key. */
  readonly perKey: Int32Array;
  readonly values: Values;
  /** The number of successful reads, and how many of them returned nil. */
  readonly reads: number;
  readonly nils: number;
  /** Whether the results of reads may be stored in a field other than `value`. */
  readonly resultsElsewhere: boolean;
  readonly nemesis: readonly NemesisEvent[];
  readonly final: readonly FinalSample[];
}
