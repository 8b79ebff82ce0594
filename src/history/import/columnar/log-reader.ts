/**
 * The columnar reader for Jepsen's `history.txt` and `jepsen.log`. Each line is matched from its process field onward,
 * because the log prefix before that field holds only the time, which the columns omit.
 */
import { LogClock } from '../readers/log-clock.ts';
import { LogEvents, logRecord } from '../readers/log-events.ts';
import { NamedFields } from '../readers/named-fields.ts';
import { isTimeoutError } from '../../timed-out.ts';
import { BLANK, COLON, NEWLINE } from '../../columnar/characters.ts';
import type { ReaderOptions } from '../../columnar/event-reader.ts';
import { LineReader } from '../../columnar/line-reader.ts';
import { tryParse, rejectingSink } from './rejecting-sink.ts';
import type { ScannedEvent } from '../../columnar/scanned.ts';
import { NIL, NONE } from '../../columnar/values.ts';
import type { Json } from '../../formats/record-sink.ts';

export class LogReader extends LineReader {
  readonly #sink = rejectingSink();
  /**
   * Parses the lines that are not Jepsen events. If they contain events in another format, the file needs the general
   * reader.
   */
  readonly #otherLines = new LogEvents(new NamedFields(this.#sink, undefined));

  readonly #clock = new LogClock();
  /** Only the events that are read again as evidence need their times, and the first one, from which they count. */
  readonly #needsTimes: boolean;

  constructor(options: ReaderOptions) {
    super(options);
    this.#needsTimes = options.picker !== undefined;
  }

  protected override scanEvents(last: boolean): number {
    const consumed = super.scanEvents(last);
    return last && this.lastIndex < 0 ? -1 : consumed;
  }

  protected override matchTemplate(): number {
    this.at = findProcessField(this.bytes, this.at);
    return super.matchTemplate();
  }

  protected override line(text: string, from: number, to: number): boolean {
    const record = this.parse(text);
    if (record === undefined)
      return tryParse(() => this.#otherLines.line(text.trimEnd())) && this.#otherLines.count === 0;
    if (record['process'] === 'nemesis')
      return this.record({ ...record, time: this.#clock.read(text) }, from, to);
    const processStart = findProcessField(this.bytes, from);
    const withoutPrefix = this.parse(this.bytes.toString('utf8', processStart, to));
    return (
      JSON.stringify(withoutPrefix) === JSON.stringify(record) &&
      this.record(record, processStart, to)
    );
  }

  /**
   * Leaves the file to the general reader if a timeout error stands in place of an event's value, because a template
   * cannot tell the two apart.
   */
  protected override take(event: ScannedEvent, from: number): boolean {
    const { value } = event;
    if (value < NIL && value !== NONE && isTimeoutError(this.builder.values.of(value)))
      return false;
    if (this.#needsTimes || this.lastIndex < 0) {
      const lineStart = from === 0 ? 0 : this.bytes.lastIndexOf(NEWLINE, from - 1) + 1;
      event.time = this.#clock.read(this.bytes.toString('latin1', lineStart, from)) ?? Number.NaN;
    }
    return super.take(event, from);
  }

  protected override parse(text: string): Json | undefined {
    let record: Json | undefined;
    // Lines with terminal color codes are left to the general reader.
    if (!text.includes('\u001B')) tryParse(() => (record = logRecord(text, 0, this.#sink)));
    return record;
  }
}

/**
 * Returns the offset of a log line's process field, which is the word before the first EDN keyword. Returns the start
 * of the line if it has no keyword.
 */
function findProcessField(b: Buffer, from: number): number {
  let wordStart = from;
  for (let p = from; p < b.length && b[p] !== NEWLINE; p++) {
    if ((b[p] as number) > BLANK || (b[p + 1] as number) <= BLANK) continue;
    if (b[p + 1] === COLON) return wordStart;
    wordStart = p + 1;
  }
  return from;
}
