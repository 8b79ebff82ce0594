/**
 * The columnar reader for a sequence of event maps, in Jepsen's EDN or in the JSON that elle-cli accepts. Any brackets
 * around the sequence are ignored.
 */
import { ednRecord, isTruncatedTail } from '../readers/edn-events.ts';
import { isIncomplete, parseFormAt } from '../../formats/edn.ts';
import { jsonRecord } from '../readers/json-events.ts';
import { withNamedMicros } from '../readers/named-micros.ts';
import { parseRecord } from '../../formats/json-record.ts';
import { hasStandardNames } from '../readers/named-fields.ts';
import { CLOSE_MAP, NEWLINE, OPEN_MAP, SEMICOLON, valueEnd } from '../../columnar/characters.ts';
import { EventReader } from '../../columnar/event-reader.ts';

const HASH = 0x23;
/**
 * An event longer than this many bytes is left to the general reader, because an incomplete event is rescanned with
 * every new block.
 */
const EVENT_BYTES_MAX = 1 << 24;
/** The bytes other than comments that may appear between events: whitespace and the enclosing brackets. */
const SEPARATORS = new Uint8Array(256);
for (const c of Buffer.from(' ,\t\r\n[]')) SEPARATORS[c] = 1;
const EDN_SEPARATORS = SEPARATORS.slice();
for (const c of Buffer.from('()')) EDN_SEPARATORS[c] = 1;

export class FormReader extends EventReader {
  protected override scanEvents(last: boolean): number {
    const { bytes, builder } = this;
    const lastEventEnd = last ? bytes.length : bytes.lastIndexOf(CLOSE_MAP);
    builder.line ||= 1;
    for (;;) {
      this.#skipToForm(last);
      const start = this.at;
      if (start >= bytes.length || start > lastEventEnd) return start;
      const matchedLines = this.matchTemplate();
      if (matchedLines < -1) return -1;
      if (matchedLines >= 0) {
        builder.line += matchedLines;
        continue;
      }
      if (bytes[start] === SEMICOLON && this.isEdn) return start;
      if (bytes[start] !== OPEN_MAP && bytes[start] !== HASH) return -1;
      // A brace in a comment may give the wrong end, in which case the general parser rejects the text.
      const end = valueEnd(bytes, start, OPEN_MAP, CLOSE_MAP);
      if (end > 0) {
        if (!this.parseUnmatched(start, end)) return -1;
        this.#countLines(start, end);
        continue;
      }
      if (bytes.length - start > EVENT_BYTES_MAX) return -1;
      if (!last) return start;
      // Malformed JSON is left to the general reader, which reports the error.
      const tail = bytes.toString('latin1', start);
      if (!this.isEdn || !isTruncatedTail(tail) || !isIncomplete(tail)) return -1;
      this.noteTruncated(builder.line);
      return bytes.length;
    }
  }

  /** Leaves the file to the general reader if its first event uses nonstandard field names such as `:k`. */
  protected override record(record: Record<string, unknown>, from: number, to: number): boolean {
    if (withNamedMicros(record) !== record) return false;
    return (this.lastIndex >= 0 || hasStandardNames(record)) && super.record(record, from, to);
  }

  /** Skips the whitespace, comments and enclosing brackets before the next event. */
  #skipToForm(last: boolean): void {
    const b = this.bytes;
    const separators = this.isEdn ? EDN_SEPARATORS : SEPARATORS;
    for (; this.at < b.length; this.at++) {
      const c = b[this.at] as number;
      if (c === SEMICOLON && this.isEdn) {
        const end = b.indexOf(NEWLINE, this.at);
        if (end < 0 && last) this.at = b.length;
        if (end < 0) return;
        this.at = end;
      } else if (separators[c] === 0) return;
      if (b[this.at] === NEWLINE) this.builder.line++;
    }
  }

  protected override parse(text: string): Record<string, unknown> | undefined {
    if (!this.isEdn) {
      const json = parseRecord(text);
      return json && jsonRecord(json);
    }
    const parsed = parseFormAt(text);
    return parsed?.isLast === true ? ednRecord(parsed.form) : undefined;
  }

  #countLines(from: number, to: number): void {
    const b = this.bytes;
    for (let p = b.indexOf(NEWLINE, from); p >= 0 && p < to; p = b.indexOf(NEWLINE, p + 1))
      this.builder.line++;
  }
}
