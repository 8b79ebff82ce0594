/** Converts recordings to scenes: Maelstrom journals (`messages.jsonl`) and replica traces (`trace.jsonl`). */
import type { ShownEvent, TraceEvent } from '../../../base/trace-event.ts';
import { lettersOf, traceOf } from '../../../maelstrom/explain/matter.ts';
import { parseJson } from '../../../harness/wire/node-protocol/json.ts';
import type { JournalEvent } from '../../../maelstrom/network/journal.ts';
import { PROTOCOL_NAMES } from '../../../kv/protocols/protocols.ts';
import { parseTraceLine } from '../../../kv/trace/parse-trace.ts';
import { type Scene, type Told, toldScene } from '../../../kv/scene/scene.ts';
import type { Given } from '../given.ts';

/** The limits on the bytes read from a file and on the events played. */
const MOST_BYTES = 32e6;
const MOST_EVENTS = 20_000;

/** Returns the scene for a recording, or undefined if the file is not one. */
export async function sceneOfFile({ name, file }: Given): Promise<Scene | undefined> {
  const begin = await file.slice(0, 200).text();
  const isJournal = /^\{"at":\d+,"type":"(send|recv|lost)","id":\d+/.test(begin);
  if (!isJournal && !/^\{"type":"[a-z]+","at":\d+,"node":"n\d+"/.test(begin)) return undefined;
  const text = await file.slice(0, MOST_BYTES).text();
  const lines = text.slice(0, text.lastIndexOf('\n')).split('\n');
  const all: readonly TraceEvent[] = isJournal
    ? traceOf(lettersOf(lines.map((line) => parseJson(line) as JournalEvent)))
    : lines.flatMap((line) => parseTraceLine(line) ?? []);
  const shown = all.filter((event): event is ShownEvent => !RECORDS.has(event.type));
  const events = shown.slice(0, MOST_EVENTS);
  const cut = events.length < shown.length || file.size > MOST_BYTES;
  const title = `${name}${cut ? `, first ${events.length} events` : ''}`;
  return toldScene(PROTOCOL_NAMES[0] as string, [], { title, events });
}

/** Returns the scene that `hermes maelstrom` embeds in `play.html`, or undefined in the plain playground. */
export function readEmbeddedRecording(): Scene | undefined {
  const json = document.querySelector('#recording')?.textContent;
  return json ? toldScene(PROTOCOL_NAMES[0] as string, [], JSON.parse(json) as Told) : undefined;
}

const RECORDS: ReadonlySet<string> = new Set(['boot', 'input', 'output']);
