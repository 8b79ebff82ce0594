/** Converts recordings to scenes: Maelstrom journals (`messages.jsonl`) and replica traces (`trace.jsonl`). */
import type { ShownEvent, TraceEvent } from '../../../base/trace-event.ts';
import { trackMessages, toTraceEvents } from '../../../maelstrom/explain/relevant-messages.ts';
import { parseJson } from '../../../cluster/wire/node-protocol/json.ts';
import type { JournalEvent } from '../../../maelstrom/network/journal.ts';
import { PROTOCOL_NAMES } from '../../../kv/protocols/protocols.ts';
import { parseTraceLine } from '../../../kv/trace/parse-trace.ts';
import { type Scene, type RecordedTrace, recordedScene } from '../../../kv/scene/scene.ts';
import type { DroppedFile } from '../dropped-file.ts';

/** The limits on the bytes read from a file and on the events played. */
const MAX_BYTES = 32e6;
const MAX_EVENTS = 20_000;

/** Returns the scene for a recording, or undefined if the file is not one. */
export async function loadRecording({ name, file }: DroppedFile): Promise<Scene | undefined> {
  const head = await file.slice(0, 200).text();
  const isJournal = /^\{"at":\d+,"type":"(send|recv|lost)","id":\d+/.test(head);
  if (!isJournal && !/^\{"type":"[a-z]+","at":\d+,"node":"n\d+"/.test(head)) return undefined;
  const text = await file.slice(0, MAX_BYTES).text();
  const lines = text.slice(0, text.lastIndexOf('\n')).split('\n');
  const all: readonly TraceEvent[] = isJournal
    ? toTraceEvents(trackMessages(lines.map((line) => parseJson(line) as JournalEvent)))
    : lines.flatMap((line) => parseTraceLine(line) ?? []);
  const visibleEvents = all.filter(
    (event): event is ShownEvent => !HIDDEN_EVENT_TYPES.has(event.type),
  );
  const events = visibleEvents.slice(0, MAX_EVENTS);
  const isTruncated = events.length < visibleEvents.length || file.size > MAX_BYTES;
  const title = `${name}${isTruncated ? `, first ${events.length} events` : ''}`;
  return recordedScene(PROTOCOL_NAMES[0] as string, [], { title, events });
}

/** Returns the scene that `hermes maelstrom` embeds in `play.html`, or undefined in the plain playground. */
export function readEmbeddedRecording(): Scene | undefined {
  const json = document.querySelector('#recording')?.textContent;
  return json
    ? recordedScene(PROTOCOL_NAMES[0] as string, [], JSON.parse(json) as RecordedTrace)
    : undefined;
}

const HIDDEN_EVENT_TYPES: ReadonlySet<string> = new Set(['boot', 'input', 'output']);
