/** Reads notations in which an event stands on a line. */
import { NEWLINE } from './characters.ts';
import { EventReader } from './event-reader.ts';

export abstract class LineReader extends EventReader {
  /** Whole lines; of the last bytes all. */
  protected override events(last: boolean): number {
    const { bytes, packer } = this;
    const length = last ? bytes.length : bytes.lastIndexOf(NEWLINE) + 1;
    packer.line ||= 1;
    while (this.at < length) {
      const from = this.at;
      const known = this.known();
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

  /** Takes a line whose shape is not known; false: it cannot be packed. */
  protected abstract line(text: string, from: number, to: number): boolean;
}
