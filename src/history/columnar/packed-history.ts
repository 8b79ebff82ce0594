/**
 * A history as columns, one entry per operation: some 30 bytes each, where objects take some hundred. For histories
 * of millions of operations.
 */
import type { FinalSample, HistoryHeader, NemesisEvent } from '../event.ts';
import type { Operations } from './operations.ts';
import type { Txns } from './txns.ts';
import type { Values } from './values.ts';

export interface PackedHistory {
  readonly header: HistoryHeader;
  /** It begins with a header of ours. Of the others, numbers that stand as text are kept as numbers. */
  readonly headed: boolean;
  /** Of these: every value stood there as text; events with a number as text. */
  readonly textsOnly: boolean;
  readonly numbersAsText: number;
  /** Written by another tool. */
  readonly foreign: boolean;
  /** Its operations can be read again only all together. */
  readonly reordered: boolean;
  /** What a read of nil says, where nobody tells. */
  readonly nilRead: 'any' | 'unset';
  /** The keys stood in the values (`[key value]`). */
  readonly split: boolean;
  /** What the reader had to say: a torn line, times that go back. */
  readonly notes: readonly string[];
  /** A history of transactions: these, and no operations. */
  readonly txns?: Txns;
  /** Operations. */
  readonly n: number;
  readonly operations: Operations;
  readonly words: readonly string[];
  readonly keys: readonly (number | string)[];
  /** It is a part of a history that has so many keys. */
  readonly allKeys?: number;
  /** Operations of each key, one place on; first those without a key. */
  readonly perKey: Int32Array;
  readonly values: Values;
  /** Reads that ended well, and those of them that saw nil. */
  readonly reads: number;
  readonly nils: number;
  /** What reads found may stand in another field than their value. */
  readonly answersElsewhere: boolean;
  readonly nemesis: readonly NemesisEvent[];
  readonly final: readonly FinalSample[];
}
