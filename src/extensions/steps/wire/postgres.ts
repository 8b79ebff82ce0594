/** Decodes PostgreSQL's protocol. A request ends with a Query or a Sync, and its reply with ReadyForQuery. */
import { MASK } from '../../../base/secrets.ts';
import {
  blankIds,
  CONTROL,
  type Decoder,
  describeBytes,
  Encrypted,
  joinRequests,
  MAX_TEXT_LENGTH,
  type Push,
  type Reply,
  type Request,
} from './decoder.ts';
import { isSensitiveName, maskIds, maskMembers } from './masking.ts';
import { MessageReader } from './message-reader.ts';
import {
  describeRows,
  formatValue,
  labelStatement,
  MAX_SOURCE_BYTES,
  type Rows,
  type Statement,
} from './sql.ts';

/** The SQLSTATE fields of a serialization failure, a deadlock, an unavailable lock and a statement timeout. */
const CONFLICT_CODE = /^C(?:40001|40P01|55P03|57014)$/;
/** The major version of the requests for TLS, for GSSAPI encryption and for a cancellation. */
const NEGOTIATION = 1234;
const MAX_STATEMENTS = 10_000;
/** The fields of a column that follow its name in a RowDescription. */
const COLUMN_BYTES = 18;
/** The object ids of the types `int8`, `int2` and `int4`. */
const INTEGER_TYPES = [20, 21, 23];

interface Prepared {
  readonly source: string;
  /** A client may leave the types of the parameters to the server. */
  readonly types: readonly number[];
}

export function startsPostgres(start: Buffer): boolean | undefined {
  if (start[0] !== 0) return false;
  return start.length < 8 ? undefined : [3, NEGOTIATION].includes(start.readUInt16BE(4));
}

export class PostgresDecoder implements Decoder {
  readonly #requests = new MessageReader();
  readonly #replies = new MessageReader();
  readonly #statements = new Map<string, Prepared>();
  readonly #unanswered: Statement[] = [];
  #phase: 'start' | 'negotiation' | 'session' = 'start';
  /** The combination of the statements that have been bound since the last Sync. */
  #bound: Statement | undefined;
  /** The server ignores the Sync that follows a COPY in the extended protocol, and the client sends another after the data. */
  #sync: 'none' | 'sent' | 'ignored' = 'none';
  #rows: Rows = { columns: [], first: undefined, count: 0 };
  #reply: Reply = { text: '' };

  request(chunk: Buffer): Request[] {
    const measure = (start: Buffer): number | undefined =>
      measureMessage(start, this.#phase === 'session' ? 1 : 0);
    const requests = this.#requests.read(chunk, measure, (message) => this.#takeRequest(message));
    this.#unanswered.push(...requests);
    return requests;
  }

  reply(chunk: Buffer): (Reply | Push)[] {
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
    if (type === 'P') this.#takeParse(message);
    if (type === 'B') this.#takeBind(message);
    if ((type === 'c' || type === 'f') && this.#sync === 'sent') this.#sync = 'ignored';
    if (!'QSF'.includes(type)) return [];
    const isRepeated = type === 'S' && this.#sync === 'ignored' && this.#bound === undefined;
    if (type === 'Q') this.#bind(labelStatement(readString(message, 5)[0], 'postgres'));
    const request = this.#bound ?? CONTROL;
    this.#bound = undefined;
    this.#sync = type === 'S' && !isRepeated ? 'sent' : 'none';
    return isRepeated ? [] : [request];
  }

  #takeParse(message: Buffer): void {
    const [name, afterName] = readString(message, 5);
    const [source, at] = readString(message, afterName);
    const length = message.readUInt16BE(at);
    const types = Array.from({ length }, (_, i) => message.readUInt32BE(at + 2 + 4 * i));
    if (this.#statements.size >= MAX_STATEMENTS) this.#statements.clear();
    this.#statements.set(name, { source, types });
  }

  #takeBind(message: Buffer): void {
    const [name, at] = readString(message, readString(message, 5)[1]);
    const { source, types } = this.#statements.get(name) ?? { source: 'EXECUTE', types: [] };
    const formats = message.readUInt16BE(at);
    const isInteger = (i: number): boolean =>
      formats > 0 &&
      message.readUInt16BE(at + 2 + (formats === 1 ? 0 : 2 * i)) === 1 &&
      INTEGER_TYPES.includes(types[i] ?? 0);
    const parameters = readValues(message, at + 2 + 2 * formats, isInteger);
    this.#bind(labelStatement(source, 'postgres', parameters));
  }

  /** The rows of a pipeline are not matched with its statements, so one sensitive statement hides them all. */
  #bind(statement: Statement): void {
    const earlier = this.#bound;
    this.#sync = 'none';
    this.#bound =
      earlier === undefined
        ? statement
        : {
            ...joinRequests([earlier, statement]),
            isPrivate: isSensitive(earlier) || isSensitive(statement),
          };
  }

  #takeReply(message: Buffer): (Reply | Push)[] {
    const type = message.toString('latin1', 0, 1);
    if (type === 'A') return [{ pushed: labelNotification(message) }];
    const rows = this.#rows;
    // A client that sends Flush gets replies before its Sync.
    const statement = this.#unanswered[0] ?? this.#bound ?? CONTROL;
    if (type === 'T') rows.columns = readColumns(message);
    if (type === 'D' && rows.count++ === 0) rows.first = readValues(message, 5);
    if (type === 'E') this.#reply = labelError(message, statement);
    if (type === 'C') this.#takeCompletion(readString(message, 5)[0], statement);
    if (type !== 'Z') return [];
    const reply = { ...this.#reply, inTransaction: message.toString('latin1', 5, 6) !== 'I' };
    this.#reply = { text: '' };
    this.#rows = { columns: [], first: undefined, count: 0 };
    return [this.#unanswered.shift()?.kind === 'control' ? { ...reply, text: '' } : reply];
  }

  #takeCompletion(tag: string, statement: Statement): void {
    const earlier = this.#reply;
    const text = this.#rows.count > 0 ? describeRows(this.#rows, statement) : tag;
    const shown = tag === 'COMMIT' ? earlier.text || tag : text;
    // The reply to several statements is empty if that of each query or change is.
    const isEmpty = /^(?:BEGIN|START|SET|COMMIT)/.test(tag)
      ? earlier.isEmpty
      : earlier.isEmpty !== false && tag.endsWith(' 0');
    this.#reply = {
      text: shown === 'SELECT 0' ? 'no rows' : shown,
      ...(isEmpty !== undefined && { isEmpty }),
      // This is also the reply to the COMMIT of a transaction that has failed.
      ...(tag === 'ROLLBACK' && { isDurable: false }),
    };
    this.#rows = { columns: [], first: undefined, count: 0 };
  }
}

/** The channel and the payload follow the id of the notifying process. */
function labelNotification(message: Buffer): Request {
  const [channel, at] = readString(message, 9);
  const payload = readString(message, at)[0].slice(0, MAX_TEXT_LENGTH);
  const isPrivate = isSensitiveName(channel);
  const head = `notification ${isPrivate ? maskIds(channel) : channel}`;
  const text = `${head} ${isPrivate ? MASK : maskMembers(payload)}`.trim();
  return { text, shape: blankIds(head), kind: 'write' };
}

/** `at` is the position of the length, which the type precedes except in the first message. */
function measureMessage(start: Buffer, at: number): number | undefined {
  return start.length < at + 4 ? undefined : at + start.readInt32BE(at);
}

/** Returns a string that ends with a zero byte, and the position after it. */
function readString(message: Buffer, at: number): [string, number] {
  const end = message.indexOf(0, at);
  if (end < 0) throw new RangeError('unterminated string');
  return [message.toString('utf8', at, Math.min(end, at + MAX_SOURCE_BYTES)), end + 1];
}

function readColumns(message: Buffer): string[] {
  let at = 7;
  return Array.from({ length: message.readUInt16BE(5) }, () => {
    const [name, end] = readString(message, at);
    at = end + COLUMN_BYTES;
    return name;
  });
}

function readValues(message: Buffer, start: number, isInteger?: (i: number) => boolean): string[] {
  let at = start + 2;
  return Array.from({ length: message.readUInt16BE(start) }, (_, i) => {
    const length = message.readInt32BE(at);
    const bytes = message.subarray(at + 4, (at += 4 + Math.max(length, 0)));
    if (length < 0) return formatValue(null);
    // A small integer in the binary format starts with a zero byte, which no text does.
    if (length <= 8 && (bytes[0] === 0 || isInteger?.(i) === true))
      return String(BigInt.asIntN(8 * length, BigInt(`0x${bytes.toString('hex')}`)));
    return formatValue(describeBytes(bytes));
  });
}

function isSensitive({ isPrivate = false, sensitiveNames = [] }: Statement): boolean {
  return isPrivate || sensitiveNames.length > 0;
}

/** The detail of an error is left out, and so is a value in its message, because they may quote a secret. */
function labelError(message: Buffer, statement: Statement): Reply {
  const fields = message.toString('utf8', 5, MAX_TEXT_LENGTH).split('\0');
  const text = fields.find((field) => field.startsWith('M'))?.slice(1) ?? '';
  return {
    text: `error: ${isSensitive(statement) ? text.replace(/".*/s, '"…"') : text.replace(/: ".*/s, '')}`,
    isError: true,
    ...(fields.some((field) => CONFLICT_CODE.test(field)) && { isConflict: true }),
  };
}
