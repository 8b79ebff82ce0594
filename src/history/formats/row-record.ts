/** The cells of one row as an event: what was asked for, what came back, and what became of it. */
import type { Columns, Field } from './fields.ts';
import { typeOf } from './words.ts';

type Json = Record<string, unknown>;

/** What stands in the cells of a row, by field; null: nothing. */
export type Cells = (field: Field) => unknown;

/** The field `txn` of an event: its transaction, by a name that holds the client's, and the number of its row. */
export interface TxnStep {
  readonly name: string;
  readonly row: number;
}

/** What a row tells. */
export interface Told {
  readonly of: Cells;
  /** It asked for something that was not there. */
  readonly isAbsent: boolean;
  readonly columns: Columns;
}

/** Answered with what they found, and asked with nothing. */
export const ASKING = new Set(['read', 'r', 'get', 'dequeue', 'pop', 'generate']);
/** How programs say that there was no error. */
export const NO_ERROR = /^(?:|false|no|none|null|nil|<nil>|ok|success|0+|\[\]|\{\})$/i;
/** A message tells of one by such words; others may be remarks. */
export const ERROR =
  /\berr|error|fail|time.?d?.?out|deadline|refus|reject|unavail|unreach|reset|exception|abort|cancel|clos|lost|unknown/i;
/** A field of any name may say by such words alone that an operation failed. */
export const FAILURE =
  /^(?:(?:rpc )?error: .*|(?:[\w/]+ )?(?:fail|failed|failure|error|errored|aborted|rejected|time(?:d[ _-]?)?out|unavailable|deadline[ _]exceeded))$/i;
/** What a read is told that finds nothing: an answer, and no failure. */
const ABSENT = /^404$|^\W*(?:err)?no(?:t[ _-]?found|(?:[ _-]?such)?[ _-]?(?:key|item|row))\W*$/i;
/** The same at the end of a longer error: `get x: key not found`. What else is missing there may be a node. */
const NO_KEY =
  /(?:^|[:=]\s*)(?:the )?(?:specified )?key(?: \S+)? ?(?:was |is )?(?:not ?found|does(?: not|n't) exist)(?:error|exception)?(?:: *\S+)?\W*$/i;

/** Did it ask for something that was not there? Who calls that a failure, or does not know, is taken at his word. */
export function isAbsence(of: Cells): boolean {
  if (!ASKING.has(worded(of('f')).trim().toLowerCase())) return false;
  const told = [of('type'), of('outcome')];
  const isAnswered = told.every((x) => x === null || typeOf(x) === 'ok');
  if (told.some((x) => ABSENT.test(worded(x)))) return true;
  const error = worded(of('error'));
  const isMissed = of('error') === null && /^(?:false|no)$/i.test(worded(of('found')));
  return isAnswered && (isMissed || ABSENT.test(error) || NO_KEY.test(error));
}

/** The outcome, where it stands in the place of an answer; undefined: that is another one. */
export function toldBy(result: unknown, f: string): string | undefined {
  const type = typeOf(result);
  if (ASKING.has(f)) return /^(error|fail|timeout)/i.test(String(result)) ? type : undefined;
  // An addition may answer that it changed nothing.
  const refused = result !== 'false' || /^(cas|compare|acquire|release|lock)/i.test(f);
  if (type === undefined && typeof result === 'string' && FAILURE.test(result)) return 'info';
  return type === 'invoke' || !refused ? undefined : type;
}

/** What every event of a row has. */
export function common(of: Cells, type: string | undefined): Json {
  const [f, key, node, error, txn] = [of('f'), of('key'), of('node'), of('error'), of('txn')];
  const name = typeof f === 'string' ? f.trim().toLowerCase() : f;
  const record: Json = { process: of('process'), type, f: name, value: null };
  if (key !== null) record['key'] = typeof key === 'object' ? JSON.stringify(key) : key;
  if (node !== null) record['node'] = worded(node);
  if (txn !== null && f !== 'txn') record['txn'] = txn;
  if (error !== null) record['error'] = worded(error);
  return record;
}

/** What was asked for; of a cas with the old value in a column of its own both. */
export function askedOf({ of, columns }: Told): unknown {
  const [old, value] = [of('old'), of('value')];
  const isTold = old !== null || (columns.old !== undefined && value !== null);
  const apart = isTold && !Array.isArray(value) && /^(cas|compare)/i.test(String(of('f')));
  return apart ? [old, value] : value;
}

/** The answer of what asks is its value, in whichever column it stands. */
export function answer(record: Json, row: Told, answered: boolean): void {
  const { of, isAbsent, columns } = row;
  // The result may be another thing.
  const isUnsure = columns.unsure?.has('result') === true;
  const result = of('result');
  const asks = ASKING.has(String(record['f']));
  const asked = askedOf(row);
  const isAnswer = !isOutcome(result, asked) && (asked === null || !isUnsure);
  const told = result !== null && answered && asks && isAnswer;
  // A question may have an empty value, or a key and nothing.
  const silent = isAbsent || (asks && !answered && !Array.isArray(asked));
  record['value'] = silent ? null : told ? result : asked;
  if (result !== null && !told && !isUnsure) record['result'] = result;
}

const OUTCOME = /^(?:ok|success|succeeded|successful|error|fail|failed|failure|timeout)$/i;

/** Does the result of a question say how it went, and not what was found? Truth values may be answers, too. */
export function isOutcome(result: unknown, value: unknown): boolean {
  const word = worded(result);
  return OUTCOME.test(word) || ((value ?? '') !== '' && /^(?:true|false)$/.test(word));
}

/** As text. */
export function worded(x: unknown): string {
  return typeof x === 'string' ? x : JSON.stringify(x);
}

/** As it stands in a message. */
export function shown(x: unknown): string {
  return typeof x === 'string' ? `"${x}"` : JSON.stringify(x);
}
