/**
 * Reads Jepsen's `history.txt` and `jepsen.log`. Templates start at the process field, because the log prefix before it
 * is irrelevant.
 */
import { LogEvents, logRecord } from '../formats/log-events.ts';
import { NamedFields } from '../formats/named-fields.ts';
import { isTimeoutError } from '../timed-out.ts';
import { BLANK, COLON, NEWLINE } from './characters.ts';
import { LineReader } from './line-reader.ts';
import { tryParse, rejectingSink } from './rejecting-sink.ts';
import type { ScannedEvent } from './scanned.ts';
import { NIL, NONE } from './values.ts';

type Json = Record<string, unknown>;

export class LogReader extends LineReader {
  readonly #sink = rejectingSink();
  readonly #fields = new NamedFields(this.#sink, undefined);
  /** Receives all other lines. If it finds events in another format, the file needs the general reader. */
  readonly #others = new LogEvents(this.#fields);

  protected override events(last: boolean): number {
    const taken = super.events(last);
    return last && this.lastIndex < 0 ? -1 : taken;
  }

  protected override matchTemplate(): number {
    this.at = processAt(this.bytes, this.at);
    return super.matchTemplate();
  }

  protected override line(text: string, from: number, to: number): boolean {
    const record = this.parse(text);
    if (record === undefined)
      return tryParse(() => this.#others.line(text.trimEnd())) && this.#fields.count === 0;
    if (record['process'] === 'nemesis') return this.record(record, from, to);
    const begin = processAt(this.bytes, from);
    const withoutPrefix = this.parse(this.bytes.toString('utf8', begin, to));
    return (
      JSON.stringify(withoutPrefix) === JSON.stringify(record) && this.record(record, begin, to)
    );
  }

  /** A string in the value position may be an error message, which a template cannot detect. */
  protected override take(event: ScannedEvent, from: number): boolean {
    const { value } = event;
    if (value < NIL && value !== NONE && isTimeoutError(this.packer.values.of(value))) return false;
    return super.take(event, from);
  }

  protected override parse(text: string): Json | undefined {
    let record: Json | undefined;
    // Lines with terminal color codes are left to the general reader.
    if (!text.includes('\u001B')) tryParse(() => (record = logRecord(text, 0, this.#sink)));
    return record;
  }
}

/** Returns the offset of the word before the line's first keyword, or the start of the line if there is none. */
function processAt(b: Buffer, from: number): number {
  let word = from;
  for (let p = from; p < b.length && b[p] !== NEWLINE; p++) {
    if ((b[p] as number) > BLANK || (b[p + 1] as number) <= BLANK) continue;
    if (b[p + 1] === COLON) return word;
    word = p + 1;
  }
  return from;
}
