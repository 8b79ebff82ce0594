/** Decodes the commands of MongoDB and their replies. */
import { deserialize, type Document } from 'bson';
import { MASK } from '../../../base/secrets.ts';
import {
  blankIds,
  CONTROL,
  type Decoder,
  MAX_TEXT_LENGTH,
  type Reply,
  type Request,
} from './decoder.ts';
import { isSensitiveName, maskMembers } from './masking.ts';
import { MessageReader } from './message-reader.ts';

/** The codes of `LockTimeout` and `WriteConflict`. */
const CONFLICT_CODES: readonly number[] = [24, 112];
const OP_QUERY = 2004;
const OP_COMPRESSED = 2012;
const OP_MSG = 2013;
const HEADER_BYTES = 16;
const FLAG = { checksum: 1, moreToCome: 2 };
/** Only these commands are labelled, so that no login or change of an account can be recorded. */
const KINDS: ReadonlyMap<string, Request['kind']> = new Map([
  ...['find', 'aggregate', 'count', 'distinct', 'getMore'].map((name) => [name, 'read'] as const),
  ...['insert', 'update', 'delete', 'findAndModify', 'findandmodify', 'bulkWrite'].map(
    (name) => [name, 'write'] as const,
  ),
  ['commitTransaction', 'commit'],
  ['abortTransaction', 'rollback'],
]);
const SHOWN_FIELDS = ['filter', 'query', 'update', 'pipeline', 'documents', 'updates', 'deletes'];
const MAX_SHOWN_DOCUMENTS = 20;

interface Command {
  readonly kind: Request['kind'];
  readonly isShown: boolean;
  readonly inTransaction: boolean;
}

/** The first message starts with its length, which is small but exceeds that of the header. */
export function startsMongodb(start: Buffer): boolean | undefined {
  if (start.length >= HEADER_BYTES) return [OP_QUERY, OP_MSG].includes(start.readInt32LE(12));
  const mayBeLength = (start[2] ?? 0) === 0 && (start[3] ?? 0) === 0;
  return mayBeLength && (start.length < 4 || start.readInt32LE(0) > HEADER_BYTES)
    ? undefined
    : false;
}

export class MongodbDecoder implements Decoder {
  readonly #requests = new MessageReader();
  readonly #replies = new MessageReader();
  /** The unanswered commands by id. A monitor gets a stream of replies, of which only the first has its id. */
  readonly #unanswered = new Map<number, Command>();

  request(chunk: Buffer): Request[] {
    return this.#requests.read(chunk, measureMessage, (message) => {
      const command = readDocument(message);
      const { request, isShown } = labelCommand(command);
      if (message.readInt32LE(12) === OP_MSG && message.readInt32LE(HEADER_BYTES) & FLAG.moreToCome)
        return [{ ...request, isOneWay: true }];
      const { kind } = request;
      const inTransaction =
        command['autocommit'] === false && (kind === 'read' || kind === 'write');
      this.#unanswered.set(message.readInt32LE(4), { kind, isShown, inTransaction });
      return [request];
    });
  }

  reply(chunk: Buffer): Reply[] {
    return this.#replies.read(chunk, measureMessage, (message) => {
      const command = this.#unanswered.get(message.readInt32LE(8));
      if (!this.#unanswered.delete(message.readInt32LE(8)) || command === undefined) return [];
      return [
        command.kind === 'control' ? { text: '' } : labelReply(readDocument(message), command),
      ];
    });
  }
}

function labelCommand(command: Document): { request: Request; isShown: boolean } {
  const [name = '', first] = Object.entries(command)[0] ?? [];
  const usualKind = KINDS.get(name);
  if (usualKind === undefined) return { request: CONTROL, isShown: false };
  const lastStage: Document | undefined = command['pipeline']?.at(-1);
  const kind = lastStage && ('$out' in lastStage || '$merge' in lastStage) ? 'write' : usualKind;
  const collection: unknown = name === 'getMore' ? command['collection'] : first;
  const hasCollection = typeof collection === 'string';
  const head = (hasCollection ? `${name} ${collection}` : name).slice(0, MAX_TEXT_LENGTH);
  const isShown = hasCollection && !isSensitiveName(collection);
  const fields = SHOWN_FIELDS.flatMap((field) => (field === name ? [] : (command[field] ?? [])));
  const documents = isShown ? fields.slice(0, MAX_SHOWN_DOCUMENTS).map(formatDocument) : [];
  const text = [head, ...documents].join(' ').slice(0, MAX_TEXT_LENGTH);
  const names = name === 'insert' ? [] : listFieldNames(documents.join());
  const shape = [blankIds(head), ...names].join(' ').slice(0, MAX_TEXT_LENGTH);
  return { request: { kind, shape, text }, isShown };
}

/** The fields and operators tell apart the commands on one collection, as the columns of an SQL statement do. */
function listFieldNames(json: string): string[] {
  const matches = json.matchAll(/[{,]"([\w$.-]+)":/g);
  return [...new Set(Array.from(matches, ([, name = '']) => blankIds(name)))];
}

function labelReply(reply: Document, { kind, isShown, inTransaction }: Command): Reply {
  const { ok, code, writeErrors, cursor, value, n, nModified = n } = reply;
  const isError = ok === 0 || writeErrors !== undefined;
  // A transaction may use several connections, and a batch that fails may have been applied in part.
  const isDurable =
    (kind === 'write' || kind === 'commit') && !inTransaction && (!isError || n > 0);
  const state = { isError, inTransaction, isDurable };
  const errorCode = Number(code ?? writeErrors?.[0]?.code);
  const conflict = CONFLICT_CODES.includes(errorCode) && { isConflict: true as const };
  // The message of an error quotes values, such as a duplicate key.
  if (isError) return { text: `error ${errorCode}`, ...state, ...conflict };
  const documents: unknown = cursor?.firstBatch ?? cursor?.nextBatch ?? value;
  // An upsert that inserts modifies no document.
  const count: unknown = reply['upserted'] === undefined ? nModified : n;
  const found: unknown =
    kind === 'read' && Array.isArray(documents) ? documents.length : reply['lastErrorObject']?.n;
  const isEmpty = (count ?? found) === 0;
  if (isShown && documents !== undefined)
    return { text: formatDocument(documents), isEmpty, ...state };
  return { text: count === undefined ? 'ok' : `n: ${Number(count)}`, isEmpty, ...state };
}

function measureMessage(start: Buffer): number | undefined {
  return start.length < 4 ? undefined : start.readInt32LE(0);
}

/** Returns the body of an OP_MSG together with its sequences of documents. Any other message counts as empty. */
function readDocument(message: Buffer): Document {
  const document: Document = {};
  const sequences: Document = {};
  if (message.readInt32LE(12) === OP_COMPRESSED) throw new Error('the connection is compressed');
  if (message.readInt32LE(12) !== OP_MSG) return document;
  const end = message.length - (message.readInt32LE(HEADER_BYTES) & FLAG.checksum ? 4 : 0);
  for (let at = HEADER_BYTES + 4; at < end;) {
    const isBody = message[at] === 0;
    const section = message.subarray(at + 1, (at += 1 + Math.max(1, message.readInt32LE(at + 1))));
    const start = isBody ? 0 : section.indexOf(0, 4) + 1;
    const first = deserialize(section.subarray(start, start + section.readInt32LE(start)));
    if (isBody) Object.assign(document, first);
    else sequences[section.toString('utf8', 4, start - 1)] = [first];
  }
  return { ...document, ...sequences };
}

function formatDocument(document: unknown): string {
  const text = JSON.stringify(document, (name, value: unknown) => {
    if (isSensitiveName(name)) return MASK;
    return typeof value === 'string' ? maskMembers(value.slice(0, MAX_TEXT_LENGTH)) : value;
  });
  return text.slice(0, MAX_TEXT_LENGTH);
}
