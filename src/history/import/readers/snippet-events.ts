/**
 * Extracts Jepsen events embedded in other text, such as an issue, a chat or REPL output. It accepts event maps and old
 * Knossos vectors such as `[3 :ok :read 1]`, and ignores everything else.
 */
import { parseFormAt } from '../../formats/edn.ts';
import { ednRecord } from './edn-events.ts';
import type { NamedFields } from './named-fields.ts';
import { parseEventType } from '../../conventions/vocabulary.ts';

/** Matches the start of an event that is written as a vector, such as `[3 :ok :read 1]`. */
const EVENT_VECTOR = /\[\s*:?[\w.-]+\s+:(?:invoke|ok|fail|info)\s+:/;

/** Returns whether the text contains a Jepsen event map or event vector anywhere. */
export function hasSnippet(prefix: string): boolean {
  return (
    /\{(?:[^{}]*[\s,])?:type\s+:(?:invoke|ok|fail|info)\b/.test(prefix) || EVENT_VECTOR.test(prefix)
  );
}

/** Extracts the Jepsen events from a complete text and ignores everything between them. */
export function readSnippets(text: string, fields: NamedFields): void {
  let line = 1;
  let countedUpTo = 0;
  let events = 0;
  const eventStart = new RegExp(`\\{|${EVENT_VECTOR.source}`, 'g');
  for (let match = eventStart.exec(text); match !== null; match = eventStart.exec(text)) {
    const at = match.index;
    for (; countedUpTo < at; countedUpTo++) if (text[countedUpTo] === '\n') line++;
    const parsed = parseFormAt(text, at);
    const record = parsed && ednRecord(parsed.form);
    // If no event starts here, only the opening bracket is skipped, because events may be nested inside it.
    const end = (record && parsed?.end) ?? at + 1;
    if (record !== undefined && parseEventType(record['type']) !== undefined) {
      fields.record(record, text.slice(at, end), line);
      events++;
    }
    eventStart.lastIndex = end;
  }
  fields.sink.note(`${events} events were extracted from the surrounding text`);
  fields.finish();
}
