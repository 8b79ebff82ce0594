/**
 * Extracts Jepsen events embedded in other text, such as an issue, a chat or REPL output. It accepts event maps and old
 * Knossos vectors such as `[3 :ok :read 1]`, and ignores everything else.
 */
import { parseFormAt } from './edn.ts';
import { ednRecord } from './edn-events.ts';
import type { NamedFields } from './named-fields.ts';
import { parseEventType } from './vocabulary.ts';

/** Matches the start of an event vector. */
const VECTOR = /\[\s*:?[\w.-]+\s+:(?:invoke|ok|fail|info)\s+:/;

/** Returns whether the text contains an event. */
export function hasSnippet(begin: string): boolean {
  return /\{(?:[^{}]*[\s,])?:type\s+:(?:invoke|ok|fail|info)\b/.test(begin) || VECTOR.test(begin);
}

/** Extracts the events from a whole text. */
export function readSnippets(text: string, fields: NamedFields): void {
  let [line, counted, events] = [1, 0, 0];
  const begins = new RegExp(`\\{|${VECTOR.source}`, 'g');
  for (let begin = begins.exec(text); begin !== null; begin = begins.exec(text)) {
    const at = begin.index;
    for (; counted < at; counted++) if (text[counted] === '\n') line++;
    const found = parseFormAt(text, at);
    const record = found && ednRecord(found.form);
    // If the form is not an event, skip only its opening bracket.
    const end = (record && found?.end) ?? at + 1;
    if (record !== undefined && parseEventType(record['type']) !== undefined) {
      fields.record(record, text.slice(at, end), line);
      events++;
    }
    begins.lastIndex = end;
  }
  fields.sink.note(`${events} events were extracted from the surrounding text`);
  fields.finish();
}
