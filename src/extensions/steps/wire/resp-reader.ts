/** Splits a stream of RESP2 or RESP3 into messages. It keeps only the start of each, so a large one takes linear time. */
import { measureLine, MessageReader } from './message-reader.ts';

export interface RespValue {
  /** The character that starts the value. Every kind of null has the type `_`. */
  readonly type: string;
  readonly bytes: Buffer;
}

export interface RespMessage {
  readonly type: string;
  readonly isAggregate: boolean;
  /** The first scalar values, without the structure of nested aggregates. */
  readonly values: RespValue[];
}

const MAX_VALUES = 40;
const LINE_TYPES = '+-:(_#,';
const STRING_TYPES = '$!=';
const AGGREGATE_TYPES = '*~>%';

export class RespReader {
  readonly #reader = new MessageReader();
  #message: RespMessage | undefined;
  /** The number of elements that the current message still lacks, at all depths. */
  #missing = 1;

  read(chunk: Buffer): RespMessage[] {
    return this.#reader.read(chunk, measureElement, (element) => this.#take(element));
  }

  #take(element: Buffer): RespMessage[] {
    const lineBytes = measureLine(element) as number;
    const length = readLength(element, lineBytes);
    const type = length < 0 ? '_' : element.toString('latin1', 0, 1);
    const isAggregate = AGGREGATE_TYPES.includes(type);
    const message = (this.#message ??= { type, isAggregate, values: [] });
    if (isAggregate) this.#missing += type === '%' ? 2 * length : length;
    else if (message.values.length < MAX_VALUES) {
      const bytes = element.subarray(STRING_TYPES.includes(type) ? lineBytes : 1, -2);
      message.values.push({ type, bytes });
    }
    if (--this.#missing > 0) return [];
    this.#message = undefined;
    this.#missing = 1;
    return [message];
  }
}

/** An element is a scalar value or the header of an aggregate. */
function measureElement(start: Buffer): number | undefined {
  const lineBytes = measureLine(start);
  if (lineBytes === undefined) return undefined;
  const length = readLength(start, lineBytes);
  const hasString = STRING_TYPES.includes(start.toString('latin1', 0, 1)) && length >= 0;
  return hasString ? lineBytes + length + 2 : lineBytes;
}

/** Returns the length of a string or an aggregate, which is -1 for a null, and 0 for any other type. */
function readLength(element: Buffer, lineBytes: number): number {
  if (LINE_TYPES.includes(element.toString('latin1', 0, 1))) return 0;
  const [, digits] =
    /^[$!=*~>%](-1|\d{1,10})\r\n$/.exec(element.toString('latin1', 0, lineBytes)) ?? [];
  if (digits === undefined) throw new RangeError('invalid length');
  return Number(digits);
}
