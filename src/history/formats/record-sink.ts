import type { Value } from '../../base/operation.ts';

/** An event, or a row, whose fields have not been validated yet. */
export type Json = Record<string, unknown>;

/** How to order an operation that starts at the time at which another ends. */
export type Ties = 'overlap' | 'sequential';

/** The field of a row that holds what a read returned. */
export type ResponseField = 'result' | 'value';

/**
 * A question that a reader cannot decide, with the answers that are plausible for the file. `tick-order` asks whether
 * a client's rows within one clock tick are in the order in which it ran them.
 */
export type ReaderQuestion =
  | { readonly id: 'ties'; readonly answers: readonly Ties[] }
  | { readonly id: 'tick-order'; readonly answers: readonly ('rows' | 'any')[] }
  | {
      readonly id: 'read:response';
      readonly answers: readonly ResponseField[];
      readonly likely: ResponseField;
    };

export type ChooseReading = (question: ReaderQuestion) => string;

/** Relates the times of a history's events to those in its file. */
export interface FileClock {
  /** The time in the file at which the events' time is 0. */
  readonly originNs: bigint;
  /** The length of the file's time unit, unless the file states it. */
  readonly inferredUnitNs: number | undefined;
  /** The period after which times without a date wrap around, or 0. */
  readonly periodNs?: number;
}

/** Receives the event records, notes and errors that the parser of a history format produces. */
export interface RecordSink {
  /** Receives one event record. `text` is shown if the record is rejected. */
  record(record: Record<string, unknown>, text: string, line: number): void;
  /**
   * A shortcut for `record`, for a record whose fields all satisfy `isValue`. Unless the history has a header, these
   * must be among `index`, `process`, `type`, `f`, `key`, `value`, `result` and `time`. `mayBeAmbiguous` is false only
   * if none of its strings satisfies `isAmbiguousText`. Returns false, without any effect, if `record` must be called
   * instead.
   */
  recordIfRegular?(record: Record<string, unknown>, line: number, mayBeAmbiguous: boolean): boolean;
  /** Reports that the input ended inside an event that starts on this line. */
  truncated(line: number): void;
  /** Reports that reads in this file have results, so that a read without one means that the key was absent. */
  markReadsHaveResults(): void;
  /** Reports a field outside the operations, for which the check accounts. */
  outerField?(name: string, value: Value): void;
  /** Reports that the reader has converted the times. */
  setClock?(clock: FileClock): void;
  /** Decides what the file leaves open. Without it, operations with equal times overlap. */
  readonly chooseReading?: ChooseReading | undefined;
  /** Adds a note that tells the user how the input was interpreted. */
  note(what: string): void;
  /** Rejects the input by throwing a `UserError` with the file name and line number. */
  reject(why: string, text: string, line: number): never;
}
