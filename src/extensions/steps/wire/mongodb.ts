/** Decodes the commands of MongoDB and their replies. */
import { deserialize, type Document } from 'bson';
import { MASK } from '../../../base/secrets.ts';
import {
  blankNumbers,
  CONTROL,
  type Decoder,
  MAX_TEXT_LENGTH,
  type Reply,
  type Request,
} from './decoder.ts';
import { isSensitiveName, maskMembers } from './masking.ts';
import { MessageReader } from './message-reader.ts';

const OP_QUERY = 2004;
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
const SHOWN_FIELDS = [
  'filter',
  'query',
  'update',
  'pipeline',
  'documents',
  'updates',
  'deletes',
  'ops',
];

export function startsMongodb(chunk: Buffer): boolean {
  return chunk.length >= HEADER_BYTES && [OP_QUERY, OP_MSG].includes(chunk.readInt32LE(12));
}

export class MongodbDecoder implements Decoder {
  readonly #requests = new MessageReader();
  readonly #replies = new MessageReader();
  /** The unanswered commands by id. A monitor gets a stream of replies, of which only the first has its id. */
  readonly #unanswered = new Map<number, { isShown: boolean; inTransaction: boolean }>();

  request(chunk: Buffer): Request[] {
    return this.#requests.read(chunk, measureMessage, (message) => {
      const command = readDocument(message);
      if (message.readInt32LE(12) === OP_MSG && message.readInt32LE(HEADER_BYTES) & FLAG.moreToCome)
        return [];
      const [name = '', collection] = Object.entries(command)[0] ?? [];
      const kind = KINDS.get(name);
      const isShown = kind !== undefined && !isSensitiveName(String(collection));
      const inTransaction =
        command['autocommit'] === false && (kind === 'read' || kind === 'write');
      this.#unanswered.set(message.readInt32LE(4), { isShown, inTransaction });
      if (kind === undefined) return [CONTROL];
      const head = typeof collection === 'string' ? `${name} ${collection}` : name;
      const fields = SHOWN_FIELDS.flatMap((field) =>
        field === name ? [] : (command[field] ?? []),
      );
      const text = isShown ? [head, ...fields.map(formatDocument)].join(' ') : head;
      return [{ kind, shape: blankNumbers(head), text }];
    });
  }

  reply(chunk: Buffer): Reply[] {
    return this.#replies.read(chunk, measureMessage, (message) => {
      const command = this.#unanswered.get(message.readInt32LE(8));
      if (!this.#unanswered.delete(message.readInt32LE(8)) || command === undefined) return [];
      const { ok, code, writeErrors, cursor, value, n, nModified = n } = readDocument(message);
      const { inTransaction, isShown } = command;
      // The message of an error quotes values, such as a duplicate key.
      if (ok === 0 || writeErrors !== undefined)
        return [
          {
            text: `error ${Number(code ?? writeErrors?.[0]?.code)}`,
            isError: true,
            inTransaction,
          },
        ];
      const documents: unknown = cursor?.firstBatch ?? cursor?.nextBatch ?? value;
      const result = nModified === undefined ? 'ok' : `n: ${Number(nModified)}`;
      return [
        {
          text: isShown && documents !== undefined ? formatDocument(documents) : result,
          inTransaction,
        },
      ];
    });
  }
}

function measureMessage(start: Buffer): number | undefined {
  return start.length < 4 ? undefined : start.readInt32LE(0);
}

/** Returns the body of an OP_MSG together with its sequences of documents. Any other message counts as empty. */
function readDocument(message: Buffer): Document {
  const document: Document = {};
  const sequences: Document = {};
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
