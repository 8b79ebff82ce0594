/** Decodes PostgreSQL's protocol. A request ends with a Query or a Sync, and its reply with ReadyForQuery. */
import {
  CONTROL,
  type Decoder,
  describeBytes,
  Encrypted,
  joinRequests,
  type Reply,
  type Request,
} from './decoder.ts';
import { MessageReader } from './message-reader.ts';
import { describeRows, formatValue, labelStatement, type Rows } from './sql.ts';

/** The major version of the requests for TLS, for GSSAPI encryption and for a cancellation. */
const NEGOTIATION = 1234;
const MAX_STATEMENTS = 10_000;
/** The fields of a column that follow its name in a RowDescription. */
const COLUMN_BYTES = 18;

export function startsPostgres(chunk: Buffer): boolean {
  return chunk.length >= 8 && chunk[0] === 0 && [3, NEGOTIATION].includes(chunk.readUInt16BE(4));
}

export class PostgresDecoder implements Decoder {
  readonly #requests = new MessageReader();
  readonly #replies = new MessageReader();
  readonly #statements = new Map<string, string>();
  readonly #unanswered: Request[] = [];
  #phase: 'start' | 'negotiation' | 'session' = 'start';
  #bound: Request[] = [];
  #rows: Rows = { columns: [], first: undefined, count: 0 };
  #reply: Reply = { text: '' };

  request(chunk: Buffer): Request[] {
    const measure = (start: Buffer): number | undefined =>
      measureMessage(start, this.#phase === 'session' ? 1 : 0);
    const requests = this.#requests.read(chunk, measure, (message) => this.#takeRequest(message));
    this.#unanswered.push(...requests);
    return requests;
  }

  reply(chunk: Buffer): Reply[] {
    if (this.#phase === 'negotiation') {
      if (chunk.toString('latin1') !== 'N') throw new Encrypted();
      this.#phase = 'start';
      return [];
    }
    const measure = (start: Buffer): number | undefined => measureMessage(start, 1);
    return this.#replies.read(chunk, measure, (message) => this.#takeReply(message));
  }

  #takeRequest(message: Buffer): Request[] {
    if (this.#phase !== 'session') {
      this.#phase = message.readUInt16BE(4) === NEGOTIATION ? 'negotiation' : 'session';
      return this.#phase === 'session' ? [CONTROL] : [];
    }
    const type = message.toString('latin1', 0, 1);
    if (type === 'S' || type === 'F') return [joinRequests(this.#bound.splice(0))];
    if (!'QPB'.includes(type)) return [];
    const [first, afterFirst] = readString(message, 5);
    if (type === 'Q') return [labelStatement(first, 'postgres')];
    const [second, at] = readString(message, afterFirst);
    if (type === 'P' && this.#statements.size >= MAX_STATEMENTS) this.#statements.clear();
    if (type === 'P') this.#statements.set(first, second);
    if (type !== 'B') return [];
    const parameters = readValues(message, at + 2 + 2 * message.readUInt16BE(at));
    this.#bound.push(
      labelStatement(this.#statements.get(second) ?? 'EXECUTE', 'postgres', parameters),
    );
    return [];
  }

  #takeReply(message: Buffer): Reply[] {
    const type = message.toString('latin1', 0, 1);
    const rows = this.#rows;
    if (type === 'T') rows.columns = readColumns(message);
    if (type === 'D' && rows.count++ === 0) rows.first = readValues(message, 5);
    if (type === 'E') this.#reply = { text: describeError(message), isError: true };
    if (type === 'C') {
      const [tag] = readString(message, 5);
      const text = rows.count > 0 ? describeRows(rows, this.#unanswered[0] ?? CONTROL) : tag;
      if (tag !== 'COMMIT' || this.#reply.text === '')
        this.#reply = { text: text === 'SELECT 0' ? 'no rows' : text };
      this.#rows = { columns: [], first: undefined, count: 0 };
    }
    if (type !== 'Z') return [];
    const reply = { ...this.#reply, inTransaction: message.toString('latin1', 5, 6) !== 'I' };
    this.#reply = { text: '' };
    this.#rows = { columns: [], first: undefined, count: 0 };
    return [this.#unanswered.shift()?.kind === 'control' ? { ...reply, text: '' } : reply];
  }
}

/** `at` is the position of the length, which the type precedes except in the first message. */
function measureMessage(start: Buffer, at: number): number | undefined {
  return start.length < at + 4 ? undefined : at + start.readInt32BE(at);
}

/** Returns a string that ends with a zero byte, and the position after it. */
function readString(message: Buffer, at: number): [string, number] {
  const end = message.indexOf(0, at);
  if (end < 0) throw new RangeError('unterminated string');
  return [message.toString('utf8', at, end), end + 1];
}

function readColumns(message: Buffer): string[] {
  let at = 7;
  return Array.from({ length: message.readUInt16BE(5) }, () => {
    const [name, end] = readString(message, at);
    at = end + COLUMN_BYTES;
    return name;
  });
}

function readValues(message: Buffer, start: number): string[] {
  let at = start + 2;
  return Array.from({ length: message.readUInt16BE(start) }, () => {
    const length = message.readInt32BE(at);
    const bytes = message.subarray(at + 4, (at += 4 + Math.max(length, 0)));
    if (length < 0) return formatValue(null);
    // A small integer in the binary format starts with a zero byte, which no text does.
    const isInteger = bytes[0] === 0 && length <= 8;
    return formatValue(
      isInteger ? String(BigInt(`0x${bytes.toString('hex')}`)) : describeBytes(bytes),
    );
  });
}

/** The detail of an error is left out, and so is a value at the end of its message, because they may quote a secret. */
function describeError(message: Buffer): string {
  const fields = message.toString('utf8', 5).split('\0');
  const text = fields.find((field) => field.startsWith('M'))?.slice(1) ?? '';
  return `error: ${text.replace(/: ".*$/s, '')}`;
}
