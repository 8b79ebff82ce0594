/** Selects the messages that are relevant to a problem and converts them to a trace for a diagram. */
import type { TraceEvent } from '../../base/trace-event.ts';
import type { TestEvent } from '../history.ts';
import type { JournalEvent } from '../network/journal.ts';
import {
  type Body,
  type Message,
  isClient,
  involvesClient,
  formatValue,
} from '../../cluster/wire/node-protocol/message.ts';
import type { Problem } from '../checkers/workload-result.ts';

/** A message with the times at which it was sent and delivered or dropped. */
export interface TrackedMessage extends Message {
  readonly id: number;
  /** The send time, in µs since the test began. */
  readonly sentAt: number;
  readonly arrivedAt?: number;
  readonly lostAt?: number;
}

export function trackMessages(journal: Iterable<JournalEvent>): TrackedMessage[] {
  const messages: (TrackedMessage & { arrivedAt?: number; lostAt?: number })[] = [];
  for (const { at, type, id, message } of journal) {
    if (type === 'send' && message !== undefined) messages[id] = { id, sentAt: at, ...message };
    else if (type === 'recv') (messages[id] as { arrivedAt?: number }).arrivedAt = at;
    else (messages[id] as { lostAt?: number }).lostAt = at;
  }
  return messages;
}

/** Returns the client messages of the problem's operations and the inter-node messages that concern it. */
export function selectRelevantMessages(
  messages: readonly TrackedMessage[],
  { operations, about }: Problem,
  history: readonly TestEvent[],
): TrackedMessage[] {
  const spans = operations.map((index) => {
    const { via, time } = history[index] as TestEvent;
    const end = history.find(({ of }) => of === index)?.time ?? Infinity;
    return { via, from: Math.floor(time / 1000), to: end / 1000 };
  });
  const last = Math.max(0, ...spans.map(({ to }) => (to === Infinity ? 0 : to)));
  return messages.filter((tracked) => {
    const { src, dest, sentAt, body } = tracked;
    if (involvesClient(tracked))
      return spans.some(
        ({ via, from, to }) => (via === src || via === dest) && sentAt >= from && sentAt <= to,
      );
    return sentAt <= last && about?.(body) === true;
  });
}

/** Converts messages to the trace events that diagrams use. */
export function toTraceEvents(messages: readonly TrackedMessage[]): TraceEvent[] {
  const events = messages.flatMap((tracked): TraceEvent[] => {
    const { id, src, dest, body, sentAt, arrivedAt, lostAt } = tracked;
    if (isClient(src)) {
      const op = { op: Number(body.msg_id ?? 0), client: src };
      return [{ at: sentAt, node: dest, type: 'request', ...op, text: summarizeBody(body) }];
    }
    if (isClient(dest)) {
      const op = { op: Number(body.in_reply_to ?? 0), client: dest };
      const outcome = body.type === 'error' ? 'fail' : 'ok';
      return [{ at: sentAt, node: src, type: 'reply', ...op, text: summarizeBody(body), outcome }];
    }
    const message = { id: String(id), kind: String(body.type), text: formatFields(body) };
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
export function summarizeBody(body: Body, maxLength = 32): string {
  return `${String(body.type)} ${formatFields(body, maxLength)}`.trim();
}

/** Formats a body's fields, except its type and message IDs. */
function formatFields(
  { type: _type, msg_id: _id, in_reply_to: _to, ...fields }: Body,
  maxLength = 32,
): string {
  const entries = Object.entries(fields);
  const [only] = entries;
  if (entries.length === 1 && only !== undefined) return formatValue(only[1], maxLength);
  return entries
    .map(([name, value]) => `${name}=${formatValue(value, Math.ceil(maxLength / 2))}`)
    .join(' ');
}
