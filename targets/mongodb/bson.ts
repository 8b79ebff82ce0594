/**
 * A minimal BSON codec (bsonspec.org). Values other than strings, numbers, booleans, arrays and documents are kept as
 * opaque bytes, so that they can be sent back.
 */
import { randomBytes } from 'node:crypto';

export type Bson = null | boolean | number | bigint | string | Opaque | readonly Bson[] | Document;

/** A BSON document. Undefined fields are omitted when it is encoded. */
export interface Document {
  readonly [name: string]: Bson | undefined;
}

/** A value that is passed through without decoding, such as a timestamp or an ObjectId. */
export class Opaque {
  readonly type: number;
  readonly bytes: Buffer;

  constructor(type: number, bytes: Buffer) {
    this.type = type;
    this.bytes = bytes;
  }
}

const TYPE = {
  ...{ double: 0x01, string: 0x02, document: 0x03, array: 0x04, binary: 0x05 },
  ...{ boolean: 0x08, null: 0x0a, int32: 0x10, int64: 0x12 },
} as const;
/** The sizes of the fixed-width opaque types: ObjectId, date and timestamp. */
const WIDTH: Readonly<Record<number, number>> = { 0x07: 12, 0x09: 8, 0x11: 8 };

/** Returns a random UUID (binary subtype 4). */
export function uuid(): Opaque {
  return new Opaque(TYPE.binary, Buffer.concat([int32(16), Buffer.from([4]), randomBytes(16)]));
}

export function encodeBson(document: Document): Buffer {
  const fields = Object.entries(document).flatMap(([name, value]) => {
    if (value === undefined) return [];
    const [type, bytes] = encodeValue(value);
    return [Buffer.from([type]), Buffer.from(`${name}\0`), bytes];
  });
  const length = fields.reduce((sum, each) => sum + each.length, 5);
  return Buffer.concat([int32(length), ...fields, Buffer.alloc(1)]);
}

function encodeValue(value: Bson): readonly [type: number, bytes: Buffer] {
  if (value === null) return [TYPE.null, Buffer.alloc(0)];
  if (typeof value === 'boolean') return [TYPE.boolean, Buffer.from([Number(value)])];
  if (typeof value === 'bigint') return [TYPE.int64, Buffer.from(BigInt64Array.of(value).buffer)];
  if (typeof value === 'number')
    return value === (value | 0)
      ? [TYPE.int32, int32(value)]
      : [TYPE.double, Buffer.from(Float64Array.of(value).buffer)];
  if (typeof value === 'string') {
    const text = Buffer.from(`${value}\0`);
    return [TYPE.string, Buffer.concat([int32(text.length), text])];
  }
  if (value instanceof Opaque) return [value.type, value.bytes];
  // An array is encoded as a document with the keys 0, 1 and so on.
  return [Array.isArray(value) ? TYPE.array : TYPE.document, encodeBson(value as Document)];
}

function int32(value: number): Buffer {
  return Buffer.from(Int32Array.of(value).buffer);
}

/** Decodes the document at the start of the bytes. Throws on an unsupported type. */
export function decodeBson(bytes: Buffer): Document {
  const document: Record<string, Bson> = {};
  for (let at = 4; bytes[at] !== 0;) {
    const type = bytes[at] as number;
    const end = bytes.indexOf(0, at + 1);
    const [value, length] = decodeValue(type, bytes.subarray(end + 1));
    document[bytes.toString('utf8', at + 1, end)] = value;
    at = end + 1 + length;
  }
  return document;
}

function decodeValue(type: number, bytes: Buffer): readonly [value: Bson, length: number] {
  if (type === TYPE.double) return [bytes.readDoubleLE(0), 8];
  if (type === TYPE.boolean) return [bytes[0] === 1, 1];
  if (type === TYPE.null) return [null, 0];
  if (type === TYPE.int32) return [bytes.readInt32LE(0), 4];
  if (type === TYPE.int64) return [Number(bytes.readBigInt64LE(0)), 8];
  const width = WIDTH[type];
  if (width !== undefined) return [new Opaque(type, bytes.subarray(0, width)), width];
  const length = bytes.length < 4 ? 0 : bytes.readInt32LE(0);
  if (type === TYPE.document) return [decodeBson(bytes), length];
  if (type === TYPE.array) return [Object.values(decodeBson(bytes)) as Bson[], length];
  if (type === TYPE.string) return [bytes.toString('utf8', 4, 3 + length), 4 + length];
  if (type === TYPE.binary) return [new Opaque(type, bytes.subarray(0, 5 + length)), 5 + length];
  throw new Error(`the response contains the unsupported BSON type ${type}`);
}
