/**
 * A history in columnar form, for histories with millions of operations. It takes about 30 bytes per operation, whereas
 * objects take several hundred.
 */
import type { FinalSample, HistoryHeader, NemesisEvent } from '../event.ts';
import type { Operations } from './operations.ts';
import type { Txns } from './txns.ts';
import type { Values } from './values.ts';

export interface ColumnarHistory {
  readonly header: HistoryHeader;
  /** Whether the file starts with a hermes header. In other files, numeric strings are converted to numbers. */
  readonly hasHeader: boolean;
  /** For files without a header, whether every value was a string, and how many events contained a numeric string. */
  readonly stringsOnly: boolean;
  readonly numbersAsText: number;
  /** Whether the file was written by another tool. */
  readonly external: boolean;
  /** Whether the operations were reordered, so that they can only be reread all at once. */
  readonly reordered: boolean;
  /** The default meaning of a read of nil. */
  readonly nilRead: 'any' | 'unset';
  /** Whether the keys were extracted from `[key value]` tuples. */
  readonly split: boolean;
  /** The reader's notes, for example about a truncated line or decreasing times. */
  readonly notes: readonly string[];
  /** The transactions of a transactional history, which has no `operations`. */
  readonly txns?: Txns;
  /** The number of operations. */
  readonly n: number;
  readonly operations: Operations;
  readonly operationNames: readonly string[];
  readonly keys: readonly (number | string)[];
  /** If this is a part of a history, the number of keys in the whole history. */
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
