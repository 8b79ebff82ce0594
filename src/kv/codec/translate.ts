/**
 * Translates an `Op` into a replica's `Command`, and the `Result` into an `Outcome`.
 *
 * A value is encoded as the shortest decimal of an integer, or as the bytes of a string. With `valueBytes`, it is
 * padded to that length with `.` and filler bytes, which are stripped when it is read. A response that is the shortest
 * decimal of an integer up to 2^53 is decoded as that integer.
 */
import { exactText, utf8Bytes } from '../../base/encodings.ts';
import { allocate } from '../../base/memory.ts';
import type {
  Bytes,
  Key,
  Op,
  Outcome,
  Result,
  StringCommand,
  Value,
} from '../../base/operation.ts';
import { copySorted } from '../../base/json.ts';
import { outcomeOfError } from '../../base/outcomes.ts';

export interface ValueEncoding {
  /** The prefix of every key. It is unique to the run, so that a run never sees values from earlier runs. */
  readonly keyPrefix: string;
  /** The width in bytes of each element in the list that a key stores, or 0 if the workload does not append. */
  readonly elementBytes: number;
  /** Whether elements are numbers, padded to `elementBytes` with leading zeros. */
  readonly numbered?: boolean | undefined;
  /** The encoding of the lists of integers in a run whose other lists have payloads. */
  readonly integers?: Pick<ValueEncoding, 'elementBytes' | 'numbered'>;
  /** The length to which written values are padded, or 0 for no padding. */
  readonly valueBytes: number;
}

/** Returns the Redis key for a workload key: `k<run>:<key>`. */
export function encodeKey(key: number | string, encoding: ValueEncoding): Key {
  return `${encoding.keyPrefix}${key}`;
}

/** Returns the command that executes an operation. Throws a `TypeError` if the operation is not supported. */
export function toCommand(op: Op, encoding: ValueEncoding): StringCommand {
  const key = encodeKey(op.key, encoding);
  const bytes = (value: Value): Bytes => encodeValue(value, encoding.valueBytes);
  switch (op.f) {
    case 'read':
      return { f: 'get', key };
    case 'write':
      return op.value === null ? { f: 'delete', key } : { f: 'set', key, value: bytes(op.value) };
    case 'cas': {
      const [expected, value] = toCasPair(op.value);
      return {
        f: 'cas',
        key,
        expected: expected === null ? null : bytes(expected),
        value: bytes(value),
      };
    }
    case 'add':
      return { f: 'add', key, delta: BigInt(op.value as number) };
    case 'getset':
      return { f: 'getset', key, value: bytes(op.value) };
    case 'append':
      return {
        f: 'append',
        key,
        value: encodeElement(op.value, selectList(encoding, typeof op.value === 'number')),
      };
    case 'delete':
      return { f: 'delete', key };
    default:
      throw new TypeError(`Unsupported operation "${op.f}": no replica command implements it`);
  }
}

/** Converts the replica's result into the outcome of the operation. */
export function toOutcome(op: Op, result: Result, encoding: ValueEncoding): Outcome {
  switch (result.type) {
    case 'error':
      return outcomeOfError(op, result.code, result.message);
    case 'mismatch':
      return {
        type: 'fail',
        error: 'mismatch',
        observed: decodeValue(result.observed, encoding, op),
      };
    case 'done':
      return { type: 'ok', value: op.value };
    case 'value': {
      const value = decodeValue(result.value, encoding, op);
      if (op.f === 'read') return { type: 'ok', value };
      return op.f === 'getset'
        ? { type: 'ok', value: op.value, result: value }
        : { type: 'ok', value: op.value };
    }
    case 'integer': {
      const n = Number(result.value);
      const { elementBytes } = selectList(encoding, typeof op.value === 'number');
      return { type: 'ok', value: op.value, result: op.f === 'append' ? n / elementBytes : n };
    }
  }
}

export function encodeValue(value: Value, valueBytes: number): Bytes {
  const text = typeof value === 'number' || typeof value === 'string' ? String(value) : undefined;
  if (value === null) throw new TypeError('Unsupported value for a replica: null');
  if (text === undefined) return asRawBytes(value) ?? encodeJson(value, valueBytes);
  const bytes = utf8Bytes(text);
  if (bytes.length >= valueBytes) return bytes;
  const padded = allocate(valueBytes).fill(FILLER);
  padded.set(bytes);
  padded[bytes.length] = DOT;
  return padded;
}

/** Returns the bytes that `decodeScalar` reports as exactly this value. Any other `{b64}` is an ordinary object. */
function asRawBytes(value: Value): Bytes | undefined {
  const { b64 } = value as { readonly b64?: unknown };
  if (typeof b64 !== 'string' || !BASE64.test(b64)) return undefined;
  const bytes = Uint8Array.fromBase64(b64);
  return JSON.stringify(decodeScalar(bytes)) === JSON.stringify(value) ? bytes : undefined;
}

/** Equal values have equal bytes, which a cas compares. The padding is white space, which JSON permits. */
function encodeJson(value: Value, valueBytes: number): Bytes {
  return utf8Bytes(`${JSON_MARK}${JSON.stringify(copySorted(value))}`.padEnd(valueBytes));
}

function decodeJson(bytes: Bytes): Value | undefined {
  if (bytes[0] !== JSON_MARK.charCodeAt(0)) return undefined;
  try {
    return JSON.parse(exactText(bytes.subarray(1)) ?? '') as Value;
  } catch {
    return undefined;
  }
}

function selectList(encoding: ValueEncoding, hasIntegers: boolean): ValueEncoding {
  return hasIntegers && encoding.integers ? { ...encoding, ...encoding.integers } : encoding;
}

function encodeElement(value: Value, { numbered, elementBytes }: ValueEncoding): Bytes {
  const isNumbered = numbered === true && typeof value === 'number';
  return encodeValue(isNumbered ? String(value).padStart(elementBytes, '0') : value, 0);
}

/** Decodes a stored value. In an append workload, a read yields the list of appended elements. */
export function decodeValue(bytes: Bytes | null, encoding: ValueEncoding, op?: Op): Value {
  const isList =
    encoding.elementBytes > 0 && (op === undefined || op.f === 'read' || op.f === 'append');
  if (bytes === null) return isList ? [] : null;
  if (isList)
    return decodeElements(
      bytes,
      selectList(encoding, /\d/.test(String.fromCodePoint(bytes[0] ?? 0))),
    );
  const json = decodeJson(bytes);
  if (json !== undefined) return json;
  const paddingStart =
    encoding.valueBytes > 0 && bytes.length === encoding.valueBytes ? bytes.indexOf(DOT) : -1;
  return decodeScalar(paddingStart < 0 ? bytes : bytes.subarray(0, paddingStart));
}

const DOT = 0x2e;
const FILLER = 0x78;
/** Distinguishes an object, a list or a boolean from a string with the same text. It is the separator of RFC 7464. */
const JSON_MARK = '\u001e';
const BASE64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;

function decodeElements(bytes: Bytes, { elementBytes: width, numbered }: ValueEncoding): Value {
  if (bytes.length % width !== 0) return decodeScalar(bytes);
  const list: Value[] = [];
  for (let at = 0; at < bytes.length; at += width)
    list.push(decodeScalar(bytes.subarray(at, at + width)));
  if (numbered !== true) return list;
  return list.map((element) =>
    typeof element === 'string' && /^\d+$/.test(element) ? Number(element) : element,
  );
}

function decodeScalar(bytes: Bytes): Value {
  const text = exactText(bytes);
  if (text === undefined) return { b64: bytes.toBase64() };
  if (/^-?\d{1,16}$/.test(text) && isShortestDecimal(text)) return Number(text);
  return text;
}

function isShortestDecimal(text: string): boolean {
  const n = Number(text);
  return Math.abs(n) <= 2 ** 53 && String(n) === text;
}

function toCasPair(value: Value): readonly [Value, Value] {
  if (Array.isArray(value) && value.length === 2)
    return value as unknown as readonly [Value, Value];
  throw new TypeError(`Invalid cas value ${JSON.stringify(value)}: expected [old, new]`);
}
