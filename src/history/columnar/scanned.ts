/** One event as numbers: what the readers of every notation hand on. */
import type { Value } from '../../base/operation.ts';
import { isMicros, withCasPair } from '../normalize/customs.ts';
import { isValue } from '../history-parser.ts';
import { saysTimedOut } from '../timed-out.ts';
import type { LongTimes } from './long-times.ts';
import { FAIL, INFO, OK } from './operations.ts';
import { NONE, type Values } from './values.ts';

/** Beside the ends of operations. */
export const INVOKE = 4;

/** The end of an operation where 0 or −1 stands, as programs write it that know of none. */
export const NO_END = Number.NEGATIVE_INFINITY;

/** What was absent is -1, of values `NONE`. */
export interface Scanned {
  process: number | string;
  /** `INVOKE`, `OK`, `FAIL`, `INFO`. */
  type: number;
  /** Number of the word. */
  f: number;
  key: number;
  /** The value; the first of a pair `[a b]`. */
  value: number;
  /** The second of a pair; `b` in `[a [b c]]`. */
  second: number;
  /** `c` in `[a [b c]]`. */
  third: number;
  result: number;
  observed: number;
  index: number;
  /** NaN: it has none. */
  time: number;
  /** Of a row that holds a whole operation: when that ended. */
  ends: number;
  /** Its error is that of a time-out. */
  timedOut: boolean;
  /** Where the micro-operations of a transaction begin. */
  micros: number;
}

export function noEvent(): Scanned {
  return {
    ...{ process: -1, type: -1, f: -1, key: -1 },
    ...{ value: NONE, second: NONE, third: NONE, result: NONE, observed: NONE },
    ...{ index: -1, time: Number.NaN, ends: Number.NaN, timedOut: false, micros: -1 },
  };
}

/** Where values and keys get their numbers. */
export interface Numbering {
  readonly values: Pick<Values, 'id'>;
  readonly longTimes: LongTimes;
  key(key: number | string): number;
}

/** Whose events they are. */
export interface Receiver {
  readonly foreign: boolean;
  /** Number of a name of operations; −1: there are too many. */
  word(f: string): number;
}

/** Number and time (-1, NaN: it has none); undefined: they are none that we write. */
export function stampsOf(
  { index, time: given }: Record<string, unknown>,
  foreign: boolean,
  longTimes: LongTimes,
): [number, number] | undefined {
  const time = longTimes.read(given);
  const whole = Number.isSafeInteger(index) && (index as number) >= 0;
  const finite = typeof time === 'number' && Number.isFinite(time);
  if (!foreign && !((whole || index === undefined) && (finite || time === undefined)))
    return undefined;
  return [whole ? (index as number) : -1, finite ? (time as number) : Number.NaN];
}

const TYPES: Readonly<Record<string, number>> = { ok: OK, fail: FAIL, info: INFO, invoke: INVOKE };

const TYPE_NAMES = new Map(Object.entries(TYPES).map(([name, type]) => [type, name]));

interface Named {
  readonly words: readonly string[];
  readonly keys: readonly (number | string)[];
  readonly values: Pick<Values, 'of'>;
}

/** The record that such an event of a table was. */
export function recordOf(
  { process, type, f, key, value, second, result, timedOut }: Scanned,
  { words, values, keys }: Named,
): Record<string, unknown> {
  const first = values.of(value);
  return {
    process,
    type: TYPE_NAMES.get(type),
    f: words[f],
    ...(key >= 0 && { key: keys[key] }),
    value: second === NONE ? first : [first, values.of(second)],
    ...(result !== NONE && { result: values.of(result) }),
    ...(timedOut && { error: 'timed out' }),
  };
}

/** A record of a client as such an event; undefined: it is none that can be packed. */
export function scannedOf(
  given: Record<string, unknown>,
  numbering: Numbering,
  receiver: Receiver,
): Scanned | undefined {
  const record = withCasPair(given);
  const { process, type, f, key, error } = record;
  const stamps = stampsOf(record, receiver.foreign, numbering.longTimes);
  if (stamps === undefined) return undefined;
  const e = noEvent();
  [e.index, e.time] = stamps;
  const ends = numbering.longTimes.read(record['ends']);
  if (typeof ends === 'number') e.ends = ends;
  e.timedOut = saysTimedOut(error);
  if (typeof process !== 'string' && !(Number.isSafeInteger(process) && (process as number) >= 0))
    return undefined;
  e.process = process as number | string;
  e.type = TYPES[type as string] ?? -1;
  if (e.type < 0) return undefined;
  if (typeof f === 'string' && f !== '') e.f = receiver.word(f);
  if (e.f < 0 && f !== undefined && f !== null) return undefined;
  if (typeof key === 'number' ? Number.isSafeInteger(key) : typeof key === 'string')
    e.key = numbering.key(key as number | string);
  else if (key !== undefined && key !== null) return undefined;
  return hasValues(record, e, numbering.values) ? e : undefined;
}

function hasValues(
  { value = null, result, observed }: Record<string, unknown>,
  e: Scanned,
  values: Numbering['values'],
): boolean {
  if (![value, result ?? null, observed ?? null].every((x) => isValue(x))) return false;
  if (result !== undefined) e.result = values.id(result as Value);
  if (observed !== undefined) e.observed = values.id(observed as Value);
  if (isMicros(value)) return false;
  const [first, rest] = asPair(value) ?? [value];
  const [second, third] = asPair(rest) ?? [rest];
  e.value = values.id(first as Value);
  if (second !== undefined) e.second = values.id(second as Value);
  if (third !== undefined) e.third = values.id(third as Value);
  return true;
}

function asPair(x: unknown): readonly [unknown, unknown] | undefined {
  return Array.isArray(x) && x.length === 2 ? (x as unknown as [unknown, unknown]) : undefined;
}
