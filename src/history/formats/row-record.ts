/** Converts the cells of one row to an event, with its argument, result and outcome. */
import type { FieldColumns, Field } from './fields.ts';
import { parseEventType } from './vocabulary.ts';

type Json = Record<string, unknown>;

/** Returns a row's cell for a field, or null if it is empty. */
export type Cells = (field: Field) => unknown;

/** The `txn` field of an event: a transaction name that includes the client, and the row number. */
export interface TxnStep {
  readonly name: string;
  readonly row: number;
}

/** A row with its resolved columns. */
export interface ParsedRow {
  readonly of: Cells;
  /** Whether the row is a read of an absent key. */
  readonly isAbsent: boolean;
  readonly columns: FieldColumns;
}

/** The operations that take no argument and return what they find. */
export const READ_OPERATIONS = new Set(['read', 'r', 'get', 'dequeue', 'pop', 'generate']);
/** Matches the ways in which programs say that there was no error. */
export const NO_ERROR = /^(?:|false|no|none|null|nil|<nil>|ok|success|0+|\[\]|\{\})$/i;
/** Matches words that mark a message as an error rather than a comment. */
export const ERROR =
  /\berr|error|fail|time.?d?.?out|deadline|refus|reject|unavail|unreach|reset|exception|abort|cancel|clos|lost|unknown/i;
/** Matches values that indicate a failure in a field of any name. */
export const FAILURE =
  /^(?:(?:rpc )?error: .*|(?:[\w/]+ )?(?:fail|failed|failure|error|errored|aborted|rejected|time(?:d[ _-]?)?out|unavailable|deadline[ _]exceeded))$/i;
/** Matches a not-found response to a read, which is a result rather than a failure. */
const ABSENT = /^404$|^\W*(?:err)?no(?:t[ _-]?found|(?:[ _-]?such)?[ _-]?(?:key|item|row))\W*$/i;
/**
 * Matches a missing key at the end of a longer error, such as `get x: key not found`. Other missing things may be
 * nodes.
 */
const NO_KEY =
  /(?:^|[:=]\s*)(?:the )?(?:specified )?key(?: \S+)? ?(?:was |is )?(?:not ?found|does(?: not|n't) exist)(?:error|exception)?(?:: *\S+)?\W*$/i;

/**
 * Returns whether the row is a read of an absent key. An explicit failed or indeterminate status takes precedence over
 * the error text.
 */
export function isAbsence(of: Cells): boolean {
  if (!READ_OPERATIONS.has(cellText(of('f')).trim().toLowerCase())) return false;
  const outcome = [of('type'), of('outcome')];
  const succeeded = outcome.every((x) => x === null || parseEventType(x) === 'ok');
  if (outcome.some((x) => ABSENT.test(cellText(x)))) return true;
  const error = cellText(of('error'));
  const isMissed = of('error') === null && /^(?:false|no)$/i.test(cellText(of('found')));
  return succeeded && (isMissed || ABSENT.test(error) || NO_KEY.test(error));
}

/** Returns the outcome if the result field holds one, or undefined if it holds a real result. */
export function outcomeInResult(result: unknown, f: string): string | undefined {
  const type = parseEventType(result);
  if (READ_OPERATIONS.has(f))
    return /^(error|fail|timeout)/i.test(String(result)) ? type : undefined;
  // An add may return false to say that it changed nothing.
  const meansFailure = result !== 'false' || /^(cas|compare|acquire|release|lock)/i.test(f);
  if (type === undefined && typeof result === 'string' && FAILURE.test(result)) return 'info';
  return type === 'invoke' || !meansFailure ? undefined : type;
}

/** Builds the fields that all events of a row share. */
export function baseEvent(of: Cells, type: string | undefined): Json {
  const [f, key, node, error, txn] = [of('f'), of('key'), of('node'), of('error'), of('txn')];
  const name = typeof f === 'string' ? f.trim().toLowerCase() : f;
  const record: Json = { process: of('process'), type, f: name, value: null };
  if (key !== null) record['key'] = typeof key === 'object' ? JSON.stringify(key) : key;
  if (node !== null) record['node'] = cellText(node);
  if (txn !== null && f !== 'txn') record['txn'] = txn;
  if (error !== null) record['error'] = cellText(error);
  return record;
}

/** Returns the operation's argument. For a cas with a separate column for the old value, it is the pair. */
export function rowArgument({ of, columns }: ParsedRow): unknown {
  const [old, value] = [of('old'), of('value')];
  const hasOld = old !== null || (columns.old !== undefined && value !== null);
  const apart = hasOld && !Array.isArray(value) && /^(cas|compare)/i.test(String(of('f')));
  return apart ? [old, value] : value;
}

/** Sets the value and result of an event. The response to a read becomes its value, whichever column holds it. */
export function setResult(record: Json, row: ParsedRow, isCompletion: boolean): void {
  const { of, isAbsent, columns } = row;
  // A result column with an ambiguous name may hold something else.
  const isUnsure = columns.uncertain?.has('result') === true;
  const result = of('result');
  const isRead = READ_OPERATIONS.has(String(record['f']));
  const argument = rowArgument(row);
  const isResult = !isOutcome(result, argument) && (argument === null || !isUnsure);
  const outcome = result !== null && isCompletion && isRead && isResult;
  // A read's invocation has no value, unless it is a key-value tuple.
  const silent = isAbsent || (isRead && !isCompletion && !Array.isArray(argument));
  record['value'] = silent ? null : outcome ? result : argument;
  if (result !== null && !outcome && !isUnsure) record['result'] = result;
}

const OUTCOME = /^(?:ok|success|succeeded|successful|error|fail|failed|failure|timeout)$/i;

/**
 * Returns whether a read's result is a status rather than the value found. A boolean counts as a status only if there
 * is also a value.
 */
export function isOutcome(result: unknown, value: unknown): boolean {
  const word = cellText(result);
  return OUTCOME.test(word) || ((value ?? '') !== '' && /^(?:true|false)$/.test(word));
}

/** Converts a cell to a string. */
export function cellText(x: unknown): string {
  return typeof x === 'string' ? x : JSON.stringify(x);
}

/** Formats a cell for an error message. */
export function quoteCell(x: unknown): string {
  return typeof x === 'string' ? `"${x}"` : JSON.stringify(x);
}
