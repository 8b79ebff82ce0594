/** The interface of the readers on the general path, which represents every event as an object. */
import type { ReadHistory } from '../history-parser.ts';

export interface FormatReader {
  /**
   * How the reader takes its input. Chunks must end with a line break, except that a reader of `objects` also accepts a
   * chunk that ends with a closing brace.
   */
  readonly reads: 'lines' | 'objects' | 'whole text';
  push(chunk: string): void;
  /** An optional alternative to `push` for a chunk of ASCII text, which saves decoding it. */
  pushAscii?(chunk: Buffer): void;
  /** Returns the number of events found so far, including those that have not been passed to the parser yet. */
  countEvents(): number;
  /** Reserves memory for the whole history, given the fraction of it that has been read. */
  reserve(fraction: number): void;
  /** Consumes the text after the last chunk and returns the history. */
  finish(last: string): ReadHistory;
}

/**
 * Returns the part of a format reader that splits chunks into lines and passes each to `parser` without its line break.
 */
export function byLine(parser: { line(text: string): void }): Pick<FormatReader, 'reads' | 'push'> {
  return {
    reads: 'lines',
    push(chunk) {
      const lines = chunk.split('\n');
      if (lines.at(-1) === '') lines.pop();
      for (const line of lines) parser.line(line);
    },
  };
}
