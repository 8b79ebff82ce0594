/** The base class of the columnar readers for formats with one event per line. */
import { NEWLINE } from './characters.ts';
import { EventReader } from './event-reader.ts';

export abstract class LineReader extends EventReader {
  /** Consumes all complete lines. In the last block, it also consumes a final line that has no line break. */
  protected override scanEvents(last: boolean): number {
    const { bytes, builder } = this;
    const length = last ? bytes.length : bytes.lastIndexOf(NEWLINE) + 1;
    builder.line ||= 1;
    while (this.at < length) {
      const from = this.at;
      const matchedLines = this.matchTemplate();
      if (matchedLines < -1) return -1;
      if (matchedLines < 0 && !this.#parseNextLine(from, length)) return -1;
      builder.line++;
    }
    return length;
  }

  #parseNextLine(from: number, length: number): boolean {
    const newlineAt = this.bytes.indexOf(NEWLINE, from);
    const to = newlineAt < 0 ? length : newlineAt + 1;
    this.at = to;
    return this.line(this.bytes.toString('utf8', from, to), from, to);
  }

  /** Consumes a line that matches no learned template. Returns false if the line needs the general reader. */
  protected abstract line(text: string, from: number, to: number): boolean;
}
