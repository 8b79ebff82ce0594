/** The base class for formats with one event per line. */
import { NEWLINE } from './characters.ts';
import { EventReader } from './event-reader.ts';

export abstract class LineReader extends EventReader {
  /** Consumes all complete lines, and also the unterminated rest if `last` is set. */
  protected override events(last: boolean): number {
    const { bytes, packer } = this;
    const length = last ? bytes.length : bytes.lastIndexOf(NEWLINE) + 1;
    packer.line ||= 1;
    while (this.at < length) {
      const from = this.at;
      const known = this.matchTemplate();
      if (known < -1) return -1;
      if (known < 0 && !this.#next(from, length)) return -1;
      packer.line++;
    }
    return length;
  }

  #next(from: number, length: number): boolean {
    const next = this.bytes.indexOf(NEWLINE, from);
    const to = next < 0 ? length : next + 1;
    this.at = to;
    return this.line(this.bytes.toString('utf8', from, to), from, to);
  }

  /** Consumes a line that matches no template. Returns false if it is unsupported. */
  protected abstract line(text: string, from: number, to: number): boolean;
}
