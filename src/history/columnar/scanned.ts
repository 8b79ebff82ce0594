/** Defines the numeric form of one event, which the columnar readers of all formats produce. */
import type { Value } from '../../base/operation.ts';
import { isMicros, withCasPair } from '../conventions/value-forms.ts';
import { isValue } from '../event-values.ts';
import { isTimeoutError } from '../timed-out.ts';
import type { LongTimes } from './long-times.ts';
import { FAIL, INFO, OK } from './operations.ts';
import { NONE, type Values } from './values.ts';

/** The type code of an invocation, which follows the codes `OK`, `FAIL` and `INFO` in `operations.ts`. */
export const INVOKE = 4;

/** Represents the end time of an operation that never completed, which programs often record as 0 or −1. */
export const NO_END = Number.NEGATIVE_INFINITY;

/**
 * An event whose operation name, key and values have been replaced with numeric IDs. An absent field is −1, and an
 * absent value is `NONE`.
 */
export interface ScannedEvent {
  process: number | string;
  /** The event type: `INVOKE`, `OK`, `FAIL` or `INFO`. */
  type: number;
  /** The numeric ID of the event's operation name, such as `read`. */
  f: number;
  key: number;
  /** The ID of the event's value, or of its first element if the value is a pair. */
  value: number;
  /** The ID of the element `b` if the event's value is `[a b]` or `[a [b c]]`. */
  second: number;
  /** The ID of the element `c` if the event's value is `[a [b c]]`. */
  third: number;
  result: number;
  observed: number;
  index: number;
  /** The event's time in the file's own unit, or NaN if the event has none. */
  time: number;
  /** The completion time, for a row that holds a whole operation. */
  ends: number;
  /** Whether the event's error indicates a timeout. */
  timedOut: boolean;
  /** The byte offset at which a transaction's micro-operations start in the input. */
  micros: number;
}

export function emptyEvent(): ScannedEvent {
  return {
    process: -1,
    type: -1,
    f: -1,
    key: -1,
    value: NONE,
    second: NONE,
    third: NONE,
    result: NONE,
    observed: NONE,
    index: -1,
    time: Number.NaN,
    ends: Number.NaN,
    timedOut: false,
    micros: -1,
  };
}

/** Assigns IDs to values and keys. */
export interface IdAssigner {
  readonly values: Pick<Values, 'id'>;
  readonly longTimes: LongTimes;
  key(key: number | string): number;
}

/** The properties of the history under construction that are needed to convert a record to a scanned event. */
export interface HistoryUnderConstruction {
  readonly external: boolean;
  /** Returns the ID of an operation name, or −1 if there are too many names. */
  word(f: string): number;
}

/**
 * Returns the event index and time of a record, using −1 and NaN for missing ones. Returns undefined if either is
 * invalid and the history is in hermes's own format.
 */
export function readIndexAndTime(
  { index, time: raw }: Record<string, unknown>,
  external: boolean,
  longTimes: LongTimes,
): [number, number] | undefined {
  const time = longTimes.read(raw);
  const isValidIndex = Number.isSafeInteger(index) && (index as number) >= 0;
  const isValidTime = typeof time === 'number' && Number.isFinite(time);
  if (!external && !((isValidIndex || index === undefined) && (isValidTime || time === undefined)))
    return undefined;
  return [isValidIndex ? (index as number) : -1, isValidTime ? (time as number) : Number.NaN];
}

const TYPE_CODES: Readonly<Record<string, number>> = {
  ok: OK,
  fail: FAIL,
  info: INFO,
  invoke: INVOKE,
};

const TYPE_NAMES = new Map(Object.entries(TYPE_CODES).map(([name, type]) => [type, name]));

interface IdTables {
  readonly words: readonly string[];
  readonly keys: readonly (number | string)[];
  readonly values: Pick<Values, 'of'>;
}

/** Converts the numeric form of a table row's event back to an event record. */
export function toRecord(
  { process, type, f, key, value, second, result, timedOut }: ScannedEvent,
  { words, values, keys }: IdTables,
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

/**
 * Converts the record of a client event to its numeric form. Returns undefined if the record needs the general reader.
 */
export function toScannedEvent(
  raw: Record<string, unknown>,
  idAssigner: IdAssigner,
  history: HistoryUnderConstruction,
): ScannedEvent | undefined {
  const record = withCasPair(raw);
  const { process, type, f, key, error } = record;
  const indexAndTime = readIndexAndTime(record, history.external, idAssigner.longTimes);
  if (indexAndTime === undefined || 'untimedClient' in record || 'mismatch' in record)
    return undefined;
  if ('tiedClient' in record || (f === 'txn' && 'unknownClient' in record)) return undefined;
  const event = emptyEvent();
  [event.index, event.time] = indexAndTime;
  const ends = idAssigner.longTimes.read(record['ends']);
  if (typeof ends === 'number') event.ends = ends;
  event.timedOut = isTimeoutError(error);
  if (typeof process !== 'string' && !(Number.isSafeInteger(process) && (process as number) >= 0))
    return undefined;
  event.process = process as number | string;
  if (typeof type !== 'string' || !Object.hasOwn(TYPE_CODES, type)) return undefined;
  event.type = TYPE_CODES[type] as number;
  if (typeof f === 'string' && f !== '') event.f = history.word(f);
  if (event.f < 0 && f !== undefined && f !== null) return undefined;
  if (typeof key === 'number' ? Number.isSafeInteger(key) : typeof key === 'string')
    event.key = idAssigner.key(key as number | string);
  else if (key !== undefined && key !== null) return undefined;
  return assignValueIds(record, event, idAssigner.values) ? event : undefined;
}

function assignValueIds(
  { value = null, result, observed }: Record<string, unknown>,
  event: ScannedEvent,
  values: IdAssigner['values'],
): boolean {
  if (![value, result ?? null, observed ?? null].every((x) => isValue(x))) return false;
  if (result !== undefined) event.result = values.id(result as Value);
  if (observed !== undefined) event.observed = values.id(observed as Value);
  if (isMicros(value)) return false;
  const [first, rest] = asPair(value) ?? [value];
  const [second, third] = asPair(rest) ?? [rest];
  event.value = values.id(first as Value);
  if (second !== undefined) event.second = values.id(second as Value);
  if (third !== undefined) event.third = values.id(third as Value);
  return true;
}

function asPair(x: unknown): readonly [unknown, unknown] | undefined {
  return Array.isArray(x) && x.length === 2 ? (x as unknown as [unknown, unknown]) : undefined;
}
