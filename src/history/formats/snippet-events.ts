/**
 * Jepsen's events in the middle of something else: an issue, a chat, what a REPL printed. Every map that is an event
 * counts, and every vector as old data of Knossos has them, `[3 :ok :read 1]`; nothing around them does.
 */
import { formAt } from './edn.ts';
import { ednRecord } from './edn-events.ts';
import type { NamedFields } from './named-fields.ts';
import { typeOf } from './words.ts';

/** Where a vector begins that is an event. */
const VECTOR = /\[\s*:?[\w.-]+\s+:(?:invoke|ok|fail|info)\s+:/;

/** Is there an event among these lines? */
export function hasSnippet(begin: string): boolean {
  return /\{(?:[^{}]*[\s,])?:type\s+:(?:invoke|ok|fail|info)\b/.test(begin) || VECTOR.test(begin);
}

/** Takes the events out of a whole text. */
export function readSnippets(text: string, fields: NamedFields): void {
  let [line, counted, events] = [1, 0, 0];
  const begins = new RegExp(`\\{|${VECTOR.source}`, 'g');
  for (let begin = begins.exec(text); begin !== null; begin = begins.exec(text)) {
    const at = begin.index;
    for (; counted < at; counted++) if (text[counted] === '\n') line++;
    const found = formAt(text, at);
    const record = found && ednRecord(found.form);
    // Of what is no map the bracket is passed.
    const end = (record && found?.end) ?? at + 1;
    if (record !== undefined && typeOf(record['type']) !== undefined) {
      fields.record(record, text.slice(at, end), line);
      events++;
    }
    begins.lastIndex = end;
  }
  fields.sink.note(`${events} events were found in the text around them`);
  fields.finish();
}
