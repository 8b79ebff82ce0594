/**
 * Parses operations written as calls, with their arguments and result in one value: `get('x') -> 'y'` as in Porcupine's
 * visualization, `SET x 1`, or `["write", "x", 1]`.
 */
import type { Columns } from './fields.ts';
import { parsePrinted, wordValue } from './printed.ts';
import { isOperation } from './words.ts';

export interface ToldCall {
  readonly f: string;
  readonly key?: unknown;
  readonly value?: unknown;
  readonly result?: unknown;
  /** Set if the operation is indeterminate. */
  readonly type?: 'info';
}

const CALL = /^([A-Za-z][\w-]*)\((.*)\)(?:\s*(?:->|=>|=|:)\s*(.*))?$/s;
const COMMAND = /^([A-Za-z]+)((?:\s+\S+)+)$/;
/** The operations whose only argument is a key. */
const OF_KEY = /^(?:get|read|del|delete|incr|decr|inc|dec)$/;
const COMMANDS = /^(?:set|del|incr|incrby|decr|decrby)$/;

/** Parses a call, or returns undefined if the value is just a name. */
export function callIn(told: unknown): ToldCall | undefined {
  if (Array.isArray(told)) {
    const [name, ...given] = told as readonly unknown[];
    return typeof name === 'string' ? callOf(name, given) : undefined;
  }
  if (typeof told !== 'string' || !/[\s(]/.test(told)) return undefined;
  const [, called, inside = '', answer] = CALL.exec(told.trim()) ?? [];
  if (called !== undefined) return withAnswer(callOf(called, listIn(inside)), answer);
  const [, name = '', rest = ''] = COMMAND.exec(told.trim()) ?? [];
  const word = name.toLowerCase();
  return isOperation(word) || COMMANDS.test(word)
    ? callOf(name, rest.trim().split(/\s+/).map(wordValue))
    : undefined;
}

/** Appends the parts of a call to a row's cells, and returns the extended columns and cells. */
export function withCall(
  columns: Columns,
  cells: readonly unknown[],
  call: ToldCall,
): [Columns, readonly unknown[]] {
  const places = Object.keys(call).map((field, i) => [field, cells.length + i]);
  return [{ ...columns, ...Object.fromEntries(places) }, [...cells, ...Object.values(call)]];
}

/** Interprets the arguments by their number, as a key and a value or as just one of them. */
export function callOf(name: string, given: readonly unknown[]): ToldCall {
  const f = name.toLowerCase();
  const [first, second] = given;
  if (OF_KEY.test(f)) return { f, ...(first !== undefined && { key: first }) };
  if (/^(?:cas|compare)/.test(f))
    return given.length === 3 ? { f, key: first, value: given.slice(1) } : { f, value: given };
  return given.length > 1 ? { f, key: first, value: second } : { f, value: first ?? null };
}

function listIn(text: string): readonly unknown[] {
  try {
    const list = parsePrinted(`[${text}]`) as readonly unknown[];
    return list.map((x) => (typeof x === 'boolean' ? String(x) : x));
  } catch {
    return [text];
  }
}

function withAnswer(call: ToldCall, answer: string | undefined): ToldCall {
  if (answer === undefined) return call;
  return answer === 'unknown' ? { ...call, type: 'info' } : { ...call, result: listIn(answer)[0] };
}
