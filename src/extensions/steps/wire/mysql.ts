/** Decodes MySQL's protocol, in which the server speaks first and a client has one command in flight. */
import { plural } from '../../../base/format.ts';
import {
  CONTROL,
  type Decoder,
  describeBytes,
  Encrypted,
  type Reply,
  type Request,
} from './decoder.ts';
import { MessageReader } from './message-reader.ts';
import { describeRows, formatValue, labelStatement, type Rows } from './sql.ts';

const COMMAND = { quit: 1, query: 3, prepare: 22, execute: 23, longData: 24, close: 25 };
const WITHOUT_REPLY = [COMMAND.quit, COMMAND.longData, COMMAND.close];
const CAPABILITY = { compress: 1 << 5, tls: 1 << 11, deprecateEof: 1 << 24, attributes: 1 << 27 };
const PACKET = { ok: 0, null: 251, eof: 254, error: 255 };
const IN_TRANSACTION = 1;
const MORE_RESULTS = 8;
/** The sizes of the integer types in the binary protocol. */
const INTEGER_BYTES: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };
const TYPE = { float: 4, double: 5 };
/** MariaDB lets a client execute the statement that it has just prepared without waiting for its id. */
const LAST_STATEMENT = 0xffff_ffff;

interface Statement {
  readonly source: string;
  readonly parameters: number;
  /** A client sends the types only when they change. */
  types: number[];
}

interface Command {
  readonly request: Request;
  readonly type: number;
  readonly source?: string;
  /** The number of definitions that are still to come, once a result set has begun. */
  columnsLeft?: number;
  awaitsEof?: boolean;
  readonly rows: Rows;
}

export function startsMysql(chunk: Buffer): boolean {
  return chunk.length > 5 && chunk[3] === 0 && chunk[4] === 10;
}

export class MysqlDecoder implements Decoder {
  readonly #requests = new MessageReader();
  readonly #replies = new MessageReader();
  readonly #statements = new Map<number, Statement>();
  readonly #commands: Command[] = [];
  #capabilities: number | undefined;
  #lastSource = '';

  request(chunk: Buffer): Request[] {
    return this.#requests.read(chunk, measurePacket, (packet) => this.#takeRequest(packet));
  }

  reply(chunk: Buffer): Reply[] {
    return this.#replies.read(chunk, measurePacket, (packet) => {
      const [command] = this.#commands;
      // The definitions that follow the reply to a preparation belong to no command.
      if (command === undefined || (packet[3] !== 1 && command.columnsLeft === undefined))
        return [];
      const reply = this.#takeReply(command, new Fields(packet));
      if (reply !== undefined) this.#commands.shift();
      return reply === undefined ? [] : [reply];
    });
  }

  #takeRequest(packet: Buffer): Request[] {
    const fields = new Fields(packet);
    if (this.#capabilities === undefined) {
      this.#capabilities = fields.integer(4);
      if (this.#has('tls')) throw new Encrypted();
      if (this.#has('compress')) throw new Error('the connection is compressed');
    }
    // Every command has the sequence number 0, which the packets of a login do not.
    if (packet[3] !== 0) return [];
    const type = fields.integer(1);
    if (type === COMMAND.close) this.#statements.delete(fields.integer(4));
    if (WITHOUT_REPLY.includes(type)) return [];
    let request = CONTROL;
    if (type === COMMAND.query) request = this.#labelQuery(fields);
    if (type === COMMAND.execute) request = this.#labelExecution(fields);
    if (type === COMMAND.prepare) this.#lastSource = fields.rest();
    const rows = { columns: [], first: undefined, count: 0 };
    this.#commands.push({ request, type, source: this.#lastSource, rows });
    return [request];
  }

  #labelQuery(fields: Fields): Request {
    if (this.#has('attributes') && fields.length() + fields.length() > 1)
      return labelStatement('QUERY', 'mysql');
    return labelStatement(fields.rest(), 'mysql');
  }

  #labelExecution(fields: Fields): Request {
    const id = fields.integer(4);
    const statement = this.#statements.get(id);
    if (statement === undefined)
      return labelStatement(id === LAST_STATEMENT ? this.#lastSource : 'EXECUTE', 'mysql');
    fields.take(5);
    if (statement.parameters === 0) return labelStatement(statement.source, 'mysql');
    const length = this.#has('attributes') ? fields.length() : statement.parameters;
    const nulls = fields.take(Math.ceil(length / 8));
    if (fields.integer(1) === 1)
      statement.types = Array.from({ length }, () => {
        const type = fields.integer(2) & 0xff;
        if (this.#has('attributes')) fields.take(fields.length());
        return type;
      });
    // A long value is sent in earlier packets, and is then missing here.
    const values = statement.types.map((type, i) =>
      (nulls[i >> 3] ?? 0) & (1 << (i & 7))
        ? formatValue(null)
        : fields.isOver
          ? '?'
          : readBinary(fields, type),
    );
    return labelStatement(statement.source, 'mysql', values);
  }

  #takeReply(command: Command, fields: Fields): Reply | undefined {
    const { request, rows, type, source = '' } = command;
    if (fields.first === PACKET.error) {
      // The message of an error quotes values, such as a duplicate entry.
      const text = fields.packet.toString('utf8', 13).replaceAll(/'[^]*'/g, "'…'");
      return { text: request.kind === 'control' ? '' : `error: ${text}`, isError: true };
    }
    if (type === COMMAND.prepare) {
      const [id, parameters] = [fields.packet.readUInt32LE(5), fields.packet.readUInt16LE(11)];
      this.#statements.set(id, { source, parameters, types: [] });
    }
    if (type !== COMMAND.query && type !== COMMAND.execute) return { text: '' };
    if (command.columnsLeft === undefined && fields.first !== PACKET.ok) {
      command.columnsLeft = fields.length();
      // MariaDB adds a byte that says whether the definitions follow.
      if (!fields.isOver && fields.integer(1) === 0) command.columnsLeft = 0;
      command.awaitsEof = !this.#has('deprecateEof');
    } else if (command.columnsLeft) {
      rows.columns.push(
        Array.from({ length: 6 }, () => fields.text())
          .slice(4)
          .join(' '),
      );
      command.columnsLeft -= 1;
    } else if (command.awaitsEof) command.awaitsEof = false;
    else if (command.columnsLeft === undefined || fields.first === PACKET.eof)
      return this.#finish(command, fields);
    else if (rows.count++ === 0 && type === COMMAND.query)
      rows.first = rows.columns.map(() => formatValue(fields.text()));
    return undefined;
  }

  /** The further results of a procedure have other sequence numbers, and are skipped. */
  #finish({ request, rows, columnsLeft }: Command, fields: Fields): Reply {
    const isEof = fields.integer(1) === PACKET.eof && !this.#has('deprecateEof');
    const changed = isEof ? fields.integer(2) : fields.length();
    if (!isEof) fields.length();
    const status = fields.integer(2);
    const result =
      columnsLeft === undefined ? `${plural(changed, 'row')} changed` : describeRows(rows, request);
    const text = request.kind === 'write' || request.kind === 'read' ? result : 'ok';
    return {
      text,
      ...(!(status & MORE_RESULTS) && { inTransaction: (status & IN_TRANSACTION) > 0 }),
    };
  }

  #has(capability: keyof typeof CAPABILITY): boolean {
    return ((this.#capabilities ?? 0) & CAPABILITY[capability]) !== 0;
  }
}

function measurePacket(start: Buffer): number | undefined {
  return start.length < 4 ? undefined : 4 + start.readUIntLE(0, 3);
}

function readBinary(fields: Fields, type: number): string {
  const bytes = INTEGER_BYTES[type];
  if (bytes === 8) return String(fields.take(8).readBigInt64LE());
  if (bytes !== undefined) return String(fields.take(bytes).readIntLE(0, bytes));
  if (type === TYPE.float) return String(fields.take(4).readFloatLE());
  if (type === TYPE.double) return String(fields.take(8).readDoubleLE());
  return formatValue(fields.text());
}

/** Reads the payload of a packet from left to right. */
class Fields {
  readonly packet: Buffer;
  #at = 4;

  constructor(packet: Buffer) {
    this.packet = packet;
  }

  get first(): number | undefined {
    return this.packet[4];
  }

  get isOver(): boolean {
    return this.#at >= this.packet.length;
  }

  take(length: number): Buffer {
    if (this.#at + length > this.packet.length) throw new RangeError('the packet is too short');
    return this.packet.subarray(this.#at, (this.#at += length));
  }

  integer(bytes: number): number {
    return this.take(bytes).readUIntLE(0, Math.min(bytes, 6));
  }

  /** Reads an integer whose first byte may give its size. */
  length(): number {
    const first = this.integer(1);
    return first <= PACKET.null ? first : this.integer([2, 3, 8, 8][first - 252] as number);
  }

  text(): string | null {
    if (this.packet[this.#at] !== PACKET.null) return describeBytes(this.take(this.length()));
    this.#at += 1;
    return null;
  }

  rest(): string {
    return this.take(this.packet.length - this.#at).toString();
  }
}
