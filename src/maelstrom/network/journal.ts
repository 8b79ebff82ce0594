/**
 * The journal counts every message that is sent, received or dropped and appends it to a JSON Lines file. `play.html`,
 * the message diagrams and replays are built from that file.
 */
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseJson } from '../../cluster/wire/node-protocol/json.ts';
import { type Message, involvesClient } from '../../cluster/wire/node-protocol/message.ts';
import { BufferedFile } from '../buffered-file.ts';

export interface JournalEvent {
  /** The time at which the message was sent, received or dropped, in µs since the test began. */
  readonly at: number;
  readonly type: 'send' | 'recv' | 'lost';
  /** The message's zero-based ID. */
  readonly id: number;
  /** The message itself, which only `send` events include. */
  readonly message?: Message;
}

export interface Count {
  readonly sent: number;
  readonly received: number;
}

export interface Traffic {
  readonly clients: Count;
  /** The messages between nodes, or between a node and a service. */
  readonly servers: Count;
}

class TrafficCounter implements Traffic {
  readonly clients = { sent: 0, received: 0 };
  readonly servers = { sent: 0, received: 0 };
  /** The number of messages dropped by partitions. */
  lost = 0;

  add(type: JournalEvent['type'], message: Message): void {
    const side = involvesClient(message) ? this.clients : this.servers;
    if (type === 'send') side.sent++;
    else if (type === 'recv') side.received++;
    else this.lost++;
  }
}

const JOURNAL_FILE = 'messages.jsonl';

/** Reads the journal from a test directory. */
export async function readJournal(dir: string): Promise<JournalEvent[]> {
  const events: JournalEvent[] = [];
  for await (const line of createInterface({ input: createReadStream(join(dir, JOURNAL_FILE)) }))
    events.push(parseJson(line) as JournalEvent);
  return events;
}

/** A placeholder for a message whose send is missing from a truncated journal. */
const UNKNOWN: Message = { src: '', dest: '', body: { type: '' } };

/** Counts the messages in a stored journal. */
export function countTraffic(record: readonly JournalEvent[]): Traffic {
  const traffic = new TrafficCounter();
  const sent = new Map<number, Message>();
  for (const { type, id, message } of record) {
    if (message !== undefined) sent.set(id, message);
    traffic.add(type, sent.get(id) ?? UNKNOWN);
  }
  return traffic;
}

export class Journal {
  readonly traffic = new TrafficCounter();
  readonly #file: BufferedFile;

  constructor(dir: string) {
    this.#file = new BufferedFile(join(dir, JOURNAL_FILE));
  }

  add(at: number, type: JournalEvent['type'], id: number, message: Message): void {
    this.traffic.add(type, message);
    this.#file.add(`${JSON.stringify({ at, type, id, ...(type === 'send' && { message }) })}\n`);
  }

  close(): void {
    this.#file.close();
  }
}
