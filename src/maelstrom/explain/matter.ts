/** Selects the messages that are relevant to a problem and converts them to a trace for a diagram. */
import type { TraceEvent } from '../../base/trace-event.ts';
import type { TestEvent } from '../history.ts';
import type { JournalEvent } from '../network/journal.ts';
import {
  type Body,
  type Message,
  isClient,
  isOfClient,
  shown,
} from '../../harness/wire/node-protocol/message.ts';
import type { Problem } from '../workloads/workload.ts';

/** A message with the times at which it was sent and delivered or dropped. */
export interface Letter extends Message {
  readonly id: number;
  /** The send time, in µs since the test began. */
  readonly sentAt: number;
  readonly arrivedAt?: number;
  readonly lostAt?: number;
}

export function lettersOf(journal: Iterable<JournalEvent>): Letter[] {
  const letters: (Letter & { arrivedAt?: number; lostAt?: number })[] = [];
  for (const { at, type, id, message } of journal) {
    if (type === 'send' && message !== undefined) letters[id] = { id, sentAt: at, ...message };
    else if (type === 'recv') (letters[id] as { arrivedAt?: number }).arrivedAt = at;
    else (letters[id] as { lostAt?: number }).lostAt = at;
  }
  return letters;
}

/** Returns the client messages of the problem's operations and the inter-node messages that concern it. */
export function lettersThatMatter(
  letters: readonly Letter[],
  { operations, about }: Problem,
  history: readonly TestEvent[],
): Letter[] {
  const spans = operations.map((index) => {
    const { via, time } = history[index] as TestEvent;
    const end = history.find(({ of }) => of === index)?.time ?? Infinity;
    return { via, from: Math.floor(time / 1000), to: end / 1000 };
  });
  const last = Math.max(0, ...spans.map(({ to }) => (to === Infinity ? 0 : to)));
  return letters.filter((letter) => {
    const { src, dest, sentAt, body } = letter;
    if (isOfClient(letter))
      return spans.some(
        ({ via, from, to }) => (via === src || via === dest) && sentAt >= from && sentAt <= to,
      );
    return sentAt <= last && about?.(body) === true;
  });
}

/** Converts messages to the trace events that diagrams use. */
export function traceOf(letters: readonly Letter[]): TraceEvent[] {
  const events = letters.flatMap((letter): TraceEvent[] => {
    const { id, src, dest, body, sentAt, arrivedAt, lostAt } = letter;
    if (isClient(src)) {
      const op = { op: Number(body.msg_id ?? 0), client: src };
      return [{ at: sentAt, node: dest, type: 'request', ...op, text: textOf(body) }];
    }
    if (isClient(dest)) {
      const op = { op: Number(body.in_reply_to ?? 0), client: dest };
      const outcome = body.type === 'error' ? 'fail' : 'ok';
      return [{ at: sentAt, node: src, type: 'reply', ...op, text: textOf(body), outcome }];
    }
    const message = { id: String(id), kind: String(body.type), text: fieldsOf(body) };
    const sent: TraceEvent = { at: sentAt, node: src, type: 'send', to: dest, ...message };
    if (arrivedAt !== undefined)
      return [sent, { at: arrivedAt, node: dest, type: 'receive', from: src, ...message }];
    return lostAt === undefined
      ? [sent]
      : [sent, { at: lostAt, node: src, type: 'drop', to: dest, ...message }];
  });
  return events.sort((a, b) => a.at - b.at);
}

/** Returns a short summary of a message body. */
export function textOf(body: Body, most = 32): string {
  return `${String(body.type)} ${fieldsOf(body, most)}`.trim();
}

/** Formats a body's fields, except its type and message IDs. */
function fieldsOf(
  { type: _type, msg_id: _id, in_reply_to: _to, ...fields }: Body,
  most = 32,
): string {
  const entries = Object.entries(fields);
  const [only] = entries;
  if (entries.length === 1 && only !== undefined) return shown(only[1], most);
  return entries.map(([name, value]) => `${name}=${shown(value, Math.ceil(most / 2))}`).join(' ');
}
