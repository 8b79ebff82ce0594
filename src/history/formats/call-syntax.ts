/**
 * Parses operations written as calls, with their arguments and result in one value: `get('x') -> 'y'` as in Porcupine's
 * visualization, `SET x 1`, or `["write", "x", 1]`.
 */
import type { FieldColumns } from './fields.ts';
import { parsePrinted, parseWord } from './printed.ts';
import { isOperation } from './vocabulary.ts';

export interface ParsedCall {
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
const KEY_ONLY = /^(?:get|read|del|delete|incr|decr|inc|dec)$/;
const COMMANDS = /^(?:set|del|incr|incrby|decr|decrby)$/;

/** Parses a call, or returns undefined if the value is just a name. */
export function parseCall(cell: unknown): ParsedCall | undefined {
  if (Array.isArray(cell)) {
    const [name, ...args] = cell as readonly unknown[];
    return typeof name === 'string' ? fromArguments(name, args) : undefined;
  }
  if (typeof cell !== 'string' || !/[\s(]/.test(cell)) return undefined;
  const [, called, inside = '', result] = CALL.exec(cell.trim()) ?? [];
  if (called !== undefined)
    return withResult(fromArguments(called, parseArguments(inside)), result);
  const [, name = '', rest = ''] = COMMAND.exec(cell.trim()) ?? [];
  const word = name.toLowerCase();
  return isOperation(word) || COMMANDS.test(word)
    ? fromArguments(name, rest.trim().split(/\s+/).map(parseWord))
    : undefined;
}

/** Appends the parts of a call to a row's cells, and returns the extended columns and cells. */
export function withCall(
  columns: FieldColumns,
  cells: readonly unknown[],
  call: ParsedCall,
): [FieldColumns, readonly unknown[]] {
  const indices = Object.keys(call).map((field, i) => [field, cells.length + i]);
  return [{ ...columns, ...Object.fromEntries(indices) }, [...cells, ...Object.values(call)]];
}

/** Interprets the arguments by their number, as a key and a value or as just one of them. */
export function fromArguments(name: string, args: readonly unknown[]): ParsedCall {
  const f = name.toLowerCase();
  const [first, second] = args;
  if (KEY_ONLY.test(f)) return { f, ...(first !== undefined && { key: first }) };
  if (/^(?:cas|compare)/.test(f))
    return args.length === 3 ? { f, key: first, value: args.slice(1) } : { f, value: args };
  return args.length > 1 ? { f, key: first, value: second } : { f, value: first ?? null };
}

function parseArguments(text: string): readonly unknown[] {
  try {
    const list = parsePrinted(`[${text}]`) as readonly unknown[];
    return list.map((x) => (typeof x === 'boolean' ? String(x) : x));
  } catch {
    return [text];
  }
}

function withResult(call: ParsedCall, result: string | undefined): ParsedCall {
  if (result === undefined) return call;
  return result === 'unknown'
    ? { ...call, type: 'info' }
    : { ...call, result: parseArguments(result)[0] };
}
