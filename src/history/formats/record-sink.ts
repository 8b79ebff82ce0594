/** The destination for the records that a format's reader finds. */
export interface RecordSink {
  /** Receives one event record. `text` is shown if the record is rejected. */
  record(record: Record<string, unknown>, text: string, line: number): void;
  /** Reports that the input ended inside an event that starts on this line. */
  truncated(line: number): void;
  /** Reports that reads in this file have results, so that a read without one means that the key was absent. */
  markReadsHaveResults(): void;
  /** Reports an inference that the user should know about. */
  note(what: string): void;
  /** Throws a `UserError` with the file name and line number. */
  reject(why: string, text: string, line: number): never;
}
