/** Decodes MySQL's protocol, in which the server speaks first and a client has one command in flight. */
import { plural } from '../../../base/format.ts';
import {
  CONTROL,
  type Decoder,
  describeBytes,
  Encrypted,
  MAX_TEXT_LENGTH,
  type Reply,
  type Request,
} from './decoder.ts';
import { isSensitiveName } from './masking.ts';
import { MessageReader } from './message-reader.ts';
import {
  describeRows,
  formatValue,
  labelStatement,
  MAX_SOURCE_BYTES,
  type Rows,
  type Statement,
} from './sql.ts';

const COMMAND = {
  quit: 1,
  query: 3,
  changeUser: 17,
  prepare: 22,
  execute: 23,
  longData: 24,
  close: 25,
  reset: 31,
  executeBulk: 250,
};
const WITHOUT_REPLY = [COMMAND.quit, COMMAND.longData, COMMAND.close];
const WITH_RESULTS = [COMMAND.query, COMMAND.execute, COMMAND.executeBulk];
const CAPABILITY = {
  zlib: 1 << 5,
  tls: 1 << 11,
  deprecateEof: 1 << 24,
  zstd: 1 << 26,
  attributes: 1 << 27,
};
const PACKET = { ok: 0, null: 251, upload: 251, eof: 254, error: 255 };
const STATUS = { inTransaction: 1, moreResults: 8, cursor: 64 };
/** MariaDB reports the progress of a statement in the form of an error. */
const ERROR = { deadlock: 1213, progress: 0xffff };
const CONFLICT_ERRORS: readonly number[] = Object.values({
  changedRecord: [1020, 3101],
  // The others are deadlocks of XA transactions, of `GET_LOCK` and of the locking service.
  deadlock: [ERROR.deadlock, 1614, 3058, 3132],
  lockNotGranted: [1205, 3572],
  statementTimeout: [1969, 3024],
}).flat();
/** The sizes of the integer types in the binary protocol. */
const INTEGER_BYTES: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };
const TYPE = { float: 4, double: 5 };
/** MariaDB lets a client execute the statement that it has just prepared without waiting for its id. */
const LAST_STATEMENT = 0xffff_ffff;
const MAX_COLUMNS = 4096;
/** Other statements, such as a CALL, may make changes and still report zero rows. */
const COUNTS_ROWS = /^\(*(?:select|with|insert|replace|update|delete)\b/i;

interface Prepared {
  readonly source: string;
  readonly parameters: number;
  /** A client sends the types only when they change. */
  types: number[];
  /** The positions of the values that were sent in advance, and so are missing from the next execution. */
  readonly longValues: Set<number>;
}

interface ResultSet extends Rows {
  readonly types: number[];
  /** The number of definitions that are still to come. */
  columnsLeft: number;
  awaitsEof: boolean;
}

interface Command {
  readonly request: Statement;
  readonly type: number;
  readonly source: string;
  hasBegun?: boolean;
  resultSet?: ResultSet | undefined;
  /** The last of several results that had rows or changed some. */
  text?: string;
  hasRows?: boolean;
}

export function startsMysql(start: Buffer): boolean | undefined {
  if ((start[2] ?? 0) !== 0 || (start[3] ?? 0) !== 0) return false;
  return start.length < 5 ? undefined : start[4] === 10;
}

export class MysqlDecoder implements Decoder {
  readonly #requests = new MessageReader();
  readonly #replies = new MessageReader();
  readonly #statements = new Map<number, Prepared>();
  readonly #commands: Command[] = [];
  #offered: number | undefined;
  /** A client may announce capabilities that the server has not offered, which then do not apply. */
  #capabilities: number | undefined;
  #lastSource = '';
  /** Whether the client is sending a file for LOAD DATA LOCAL, which ends with an empty packet. */
  #isUploading = false;

  request(chunk: Buffer): Request[] {
    return this.#requests.read(chunk, measurePacket, (packet) => this.#takeRequest(packet));
  }

  reply(chunk: Buffer): Reply[] {
    return this.#replies.read(chunk, measurePacket, (packet) => {
      this.#offered ??= readOfferedCapabilities(packet);
      const [command] = this.#commands;
      // The definitions that follow the reply to a preparation belong to no command.
      if (command === undefined || (packet[3] !== 1 && command.hasBegun !== true)) return [];
      command.hasBegun = true;
      const reply = this.#takeReply(command, new Fields(packet));
      if (reply === undefined) return [];
      this.#commands.shift();
      return [command.request.kind === 'control' ? { ...reply, text: '' } : reply];
    });
  }

  #takeRequest(packet: Buffer): Request[] {
    const fields = new Fields(packet);
    if (this.#capabilities === undefined) {
      this.#capabilities = fields.integer(4) & (this.#offered ?? 0);
      if (this.#has('tls')) throw new Encrypted();
      if (this.#has('zlib') || this.#has('zstd')) throw new Error('the connection is compressed');
    }
    const isUploaded = this.#isUploading;
    this.#isUploading &&= !fields.isOver;
    // Every command has the sequence number 0, which the packets of a login do not.
    if (packet[3] !== 0 || isUploaded) return [];
    const type = fields.integer(1);
    if (type === COMMAND.close) this.#statements.delete(fields.integer(4));
    if (type === COMMAND.longData)
      this.#statements.get(fields.integer(4))?.longValues.add(fields.integer(2));
    if (WITHOUT_REPLY.includes(type)) return [];
    let request = CONTROL;
    if (type === COMMAND.query) request = this.#labelQuery(fields);
    else if (WITH_RESULTS.includes(type)) request = this.#labelExecution(type, fields);
    if (type === COMMAND.prepare) this.#lastSource = fields.rest();
    this.#commands.push({ request, type, source: this.#lastSource });
    return [request];
  }

  #labelQuery(fields: Fields): Statement {
    if (this.#has('attributes')) {
      const count = fields.length();
      fields.length();
      if (count > 0) this.#readParameters(fields, count, { types: [], longValues: new Set() });
    }
    return labelStatement(fields.rest(), 'mysql');
  }

  #labelExecution(type: number, fields: Fields): Statement {
    const id = fields.integer(4);
    const statement = this.#statements.get(id);
    if (statement === undefined)
      return labelStatement(id === LAST_STATEMENT ? this.#lastSource : 'EXECUTE', 'mysql');
    if (statement.parameters === 0 || type === COMMAND.executeBulk)
      return labelStatement(statement.source, 'mysql');
    fields.take(5);
    const count = this.#has('attributes') ? fields.length() : statement.parameters;
    const values = this.#readParameters(fields, count, statement);
    statement.longValues.clear();
    return labelStatement(statement.source, 'mysql', values);
  }

  #readParameters(
    fields: Fields,
    length: number,
    statement: Pick<Prepared, 'types' | 'longValues'>,
  ): string[] {
    const nulls = fields.take(Math.ceil(length / 8));
    if (fields.integer(1) === 1)
      statement.types = Array.from({ length }, () => {
        const type = fields.integer(2) & 0xff;
        if (this.#has('attributes')) fields.take(fields.length());
        return type;
      });
    return statement.types.map((type, i) => {
      if (statement.longValues.has(i)) return '?';
      return hasBit(nulls, i) ? formatValue(null) : readBinary(fields, type);
    });
  }

  #takeReply(command: Command, fields: Fields): Reply | undefined {
    const { type, source, resultSet } = command;
    if (fields.first === PACKET.error) return describeError(fields.packet);
    if (type === COMMAND.prepare) {
      const id = fields.packet.readUInt32LE(5);
      const parameters = fields.packet.readUInt16LE(11);
      this.#statements.set(id, { source, parameters, types: [], longValues: new Set() });
    }
    if (type === COMMAND.reset || type === COMMAND.changeUser)
      return { text: '', inTransaction: false, isDurable: false };
    if (!WITH_RESULTS.includes(type)) return { text: '' };
    if (resultSet !== undefined)
      return takeRows(resultSet, fields, type !== COMMAND.query)
        ? this.#finish(command, fields)
        : undefined;
    if (fields.first === PACKET.ok) return this.#finish(command, fields);
    if (fields.first === PACKET.upload) this.#isUploading = true;
    else {
      const count = fields.length();
      // MariaDB adds a byte that says whether the definitions follow.
      const columnsLeft = !fields.isOver && fields.integer(1) === 0 ? 0 : count;
      const awaitsEof = !this.#has('deprecateEof');
      command.resultSet = {
        columns: [],
        types: [],
        first: undefined,
        count: 0,
        columnsLeft,
        awaitsEof,
      };
    }
    return undefined;
  }

  /** A procedure or a list of statements has several results, and the last one shows the state of the transaction. */
  #finish(command: Command, fields: Fields): Reply | undefined {
    const { request, resultSet } = command;
    const isEof = fields.integer(1) === PACKET.eof && !this.#has('deprecateEof');
    const changed = isEof ? fields.integer(2) : fields.length();
    if (!isEof) fields.length();
    const status = fields.integer(2);
    if (resultSet !== undefined) command.text = describeRows(resultSet, request);
    else if (changed > 0) command.text = `${plural(changed, 'row')} changed`;
    command.hasRows ||= (resultSet?.count ?? changed) > 0;
    command.resultSet = undefined;
    if (status & STATUS.moreResults) return undefined;
    const text = command.text ?? (request.kind === 'write' ? '0 rows changed' : 'ok');
    const isEmpty = !command.hasRows && COUNTS_ROWS.test(request.shape);
    return { text, isEmpty, inTransaction: (status & STATUS.inTransaction) > 0 };
  }

  #has(capability: keyof typeof CAPABILITY): boolean {
    return ((this.#capabilities ?? 0) & CAPABILITY[capability]) !== 0;
  }
}

/** In the server's greeting, the two halves of the flags follow its version at fixed distances. */
function readOfferedCapabilities(greeting: Buffer): number {
  const afterVersion = greeting.indexOf(0, 5) + 1;
  return (
    greeting.readUInt16LE(afterVersion + 13) | (greeting.readUInt16LE(afterVersion + 18) << 16)
  );
}

/** Takes a packet of a result set, and returns whether it is the last. */
function takeRows(set: ResultSet, fields: Fields, isBinary: boolean): boolean {
  const { packet } = fields;
  if (set.columnsLeft > 0) {
    const [alias = '', name = ''] = Array.from({ length: 6 }, () => fields.text() ?? '').slice(4);
    if (set.columns.length >= MAX_COLUMNS) throw new RangeError('too many columns');
    set.columns.push(isSensitiveName(name) ? name : alias);
    set.types.push(packet.readUInt8(packet.length - 6));
    set.columnsLeft -= 1;
  } else if (set.awaitsEof) {
    set.awaitsEof = false;
    // The rows of a cursor are fetched by further commands.
    return (packet.readUInt16LE(7) & STATUS.cursor) > 0;
  } else if (fields.first === PACKET.eof) return true;
  else if (set.count++ === 0 && set.types.length > 0)
    set.first = isBinary
      ? readBinaryRow(fields, set.types)
      : set.types.map(() => formatValue(fields.text()));
  return false;
}

/** The bitmap of the nulls follows a header byte, and its first two bits are unused. */
function readBinaryRow(fields: Fields, types: readonly number[]): string[] {
  const nulls = fields.take(1 + Math.ceil((types.length + 2) / 8));
  return types.map((type, i) =>
    hasBit(nulls, 10 + i) ? formatValue(null) : readBinary(fields, type),
  );
}

function hasBit(bitmap: Buffer, at: number): boolean {
  return ((bitmap[at >> 3] ?? 0) & (1 << (at & 7))) !== 0;
}

/** The message of an error quotes values, such as a duplicate entry. */
function describeError(packet: Buffer): Reply | undefined {
  const code = packet.readUInt16LE(5);
  if (code === ERROR.progress) return undefined;
  const text = `error: ${packet.toString('utf8', 13, MAX_TEXT_LENGTH).replace(/'.*/s, "'…'")}`;
  return {
    text,
    isError: true,
    ...(CONFLICT_ERRORS.includes(code) && { isConflict: true }),
    // An error has no status flags, but a deadlock is known to roll back the transaction.
    ...(code === ERROR.deadlock && { inTransaction: false }),
  };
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
    return this.take(this.packet.length - this.#at).toString('utf8', 0, MAX_SOURCE_BYTES);
  }
}
