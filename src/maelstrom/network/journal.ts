/**
 * Every message that was sent, received or lost: counted, and written to a file as it happens, one JSON object
 * a line. The page, diagrams and replays are made of it.
 */
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseJson } from '../../harness/wire/node-protocol/json.ts';
import { type Message, isOfClient } from '../../harness/wire/node-protocol/message.ts';
import { GrowingFile } from '../store/growing-file.ts';

export interface JournalEvent {
  /** Microseconds since the test began. */
  readonly at: number;
  readonly type: 'send' | 'recv' | 'lost';
  /** Of the message, from 0. */
  readonly id: number;
  /** Of a send alone. */
  readonly message?: Message;
}

export interface Count {
  readonly sent: number;
  readonly received: number;
}

export interface Traffic {
  readonly clients: Count;
  /** Between nodes, or a node and a service. */
  readonly servers: Count;
}

/** Counts messages. */
class Counter implements Traffic {
  readonly clients = { sent: 0, received: 0 };
  readonly servers = { sent: 0, received: 0 };
  /** Messages that a partition swallowed. */
  lost = 0;

  add(type: JournalEvent['type'], message: Message): void {
    const side = isOfClient(message) ? this.clients : this.servers;
    if (type === 'send') side.sent++;
    else if (type === 'recv') side.received++;
    else this.lost++;
  }
}

const NAME = 'messages.jsonl';

/** The journal in the folder of a test. */
export async function readJournal(folder: string): Promise<JournalEvent[]> {
  const events: JournalEvent[] = [];
  for await (const line of createInterface({ input: createReadStream(join(folder, NAME)) }))
    events.push(parseJson(line) as JournalEvent);
  return events;
}

/** A journal that was cut may not tell who sent what arrived. */
const UNKNOWN: Message = { src: '', dest: '', body: { type: '' } };

/** How much was said, from a stored journal. */
export function trafficOf(record: readonly JournalEvent[]): Traffic {
  const traffic = new Counter();
  const sent = new Map<number, Message>();
  for (const { type, id, message } of record) {
    if (message !== undefined) sent.set(id, message);
    traffic.add(type, sent.get(id) ?? UNKNOWN);
  }
  return traffic;
}

export class Journal {
  readonly traffic = new Counter();
  readonly #file: GrowingFile;

  constructor(folder: string) {
    this.#file = new GrowingFile(join(folder, NAME));
  }

  add(at: number, type: JournalEvent['type'], id: number, message: Message): void {
    this.traffic.add(type, message);
    this.#file.add(`${JSON.stringify({ at, type, id, ...(type === 'send' && { message }) })}\n`);
  }

  close(): void {
    this.#file.close();
  }
}
