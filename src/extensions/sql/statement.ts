/** A statement of a SQL workload, and the substitution of its variables. */
import { WorkloadError } from '../../base/client-error.ts';
import type { Dialect, SqlParameter } from '../../cluster/target/sql-access.ts';
import { getVariable, isBinary, type SqlValue, toText, type Variables } from './value.ts';

export interface Reference {
  readonly name: string;
  /**
   * `:name` is a `value`, and `:'name'` is `text`. An `inline` reference is part of a quoted string or of a word, where
   * no parameter can be, so it is substituted as in pgbench.
   */
  readonly form: 'value' | 'text' | 'inline';
  /** The character that opens the quoted string around the reference, if there is one. */
  readonly quote: string;
}

export interface Statement {
  readonly type: 'sql';
  readonly line: number;
  readonly parts: readonly (string | Reference)[];
  /** The statement on one line, without the markers of MySQL's executable comments, for recognizing its kind. */
  readonly code: string;
  /** Set if `\gset` or `\aset` stores the result in variables. Only `\gset` needs exactly one row. */
  readonly assignment?: { readonly prefix: string; readonly needsOneRow: boolean };
  /** Whether `\;` joins the statement to the next one. */
  readonly isJoined?: boolean;
  /** The rows that follow `COPY … FROM stdin`. */
  readonly data?: string;
}

export interface BoundStatement extends Omit<Statement, 'parts'> {
  readonly parts: readonly (string | Parameter)[];
  /** PostgreSQL runs the statements of one pipeline or compound query, which share this number, in one transaction. */
  readonly batch?: number;
}

interface Parameter {
  readonly value: Exclude<SqlParameter, number>;
  readonly isNumber: boolean;
}

const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[-+]\d+)?$/;

/** In any other statement, such as SET LOCAL, a variable becomes a literal. */
const ACCEPTS_PARAMETERS: Readonly<Record<Dialect, RegExp>> = {
  postgres:
    /^(?:\(|(?:SELECT|INSERT|UPDATE|DELETE|MERGE|WITH|VALUES|TABLE|CALL|EXPLAIN|DECLARE)\b)/i,
  mysql: /^(?:\(|(?:SELECT|INSERT|UPDATE|DELETE|REPLACE|WITH|VALUES|CALL|DO|SET @\w+)\b)/i,
};

export function scriptError(
  file: string,
  line: number,
  message: string,
  hint?: string,
): WorkloadError {
  return new WorkloadError(`${file}:${line}: ${message.replace(/\.?$/, '.')}`, hint);
}

/** Adds the line to any error of `evaluate`. */
export function atLine<T>(file: string, line: number, evaluate: () => T): T {
  try {
    return evaluate();
  } catch (error) {
    throw error instanceof WorkloadError
      ? error
      : scriptError(file, line, (error as Error).message);
  }
}

export function mentionsKey({ parts }: Statement): boolean {
  return parts.some((part) => typeof part !== 'string' && part.name === 'key');
}

/** Returns the statement as it is written in the file, without comments. */
export function formatStatement({ parts }: Pick<Statement, 'parts'>): string {
  return parts.map((part) => (typeof part === 'string' ? part : formatReference(part))).join('');
}

export function formatReference({ name, form }: Reference): string {
  return form === 'text' ? `:'${name}'` : `:${name}`;
}

export function bind(file: string, statement: Statement, variables: Variables): BoundStatement {
  const parts = atLine(file, statement.line, () =>
    statement.parts.map((part) => (typeof part === 'string' ? part : resolve(part, variables))),
  );
  return { ...statement, parts };
}

/** Binds a statement of the set-up or an invariant, whose variables are `:key` and those of `--define`. */
export function bindKey(
  {
    file,
    variables,
  }: { readonly file: string; readonly variables: Readonly<Record<string, string>> },
  statement: Statement,
  key: number,
): BoundStatement {
  return bind(file, statement, new Map(Object.entries({ ...variables, key: BigInt(key) })));
}

function resolve(reference: Reference, variables: Variables): string | Parameter {
  const { name, form } = reference;
  // Like pgbench, this leaves text such as 'HH24:MI' alone.
  if (form === 'inline' && !variables.has(name)) return formatReference(reference);
  const value = getVariable(variables, name);
  if (form === 'inline') return toInlineText(reference, value);
  if (isBinary(value)) return `X'${value.hex}'`;
  if (value === null || (typeof value === 'boolean' && form === 'value'))
    return { value, isNumber: false };
  return { value: toText(value), isNumber: form === 'value' && NUMBER.test(toText(value)) };
}

/** Throws if the value could end its string, and so become part of the statement's syntax. */
function toInlineText({ name, quote }: Reference, value: SqlValue): string {
  const text = toText(value);
  const isSafe =
    quote === '' ? /^-?[\w.]+$/.test(text) : !/['\\]/.test(text) && !text.includes(quote);
  const isExact = !isBinary(value) || Buffer.from(text).toString('hex') === value.hex;
  if (isSafe && isExact && value !== null) return text;
  throw new Error(
    `:${name} is ${text}, which cannot be inserted here; use the parameter :'${name}'`,
  );
}

/**
 * Returns the text with placeholders, and their values. PostgreSQL cannot infer the types in `$1 - $2`, so numbers are
 * cast. MySQL would compute with doubles, and accepts no cast in LIMIT, so it receives numbers as literals.
 */
export function toQuery(
  { parts, code }: BoundStatement,
  dialect: Dialect,
): [string, SqlParameter[]] {
  const values: SqlParameter[] = [];
  const texts = parts.map((part) => {
    if (typeof part === 'string') return part;
    if (!ACCEPTS_PARAMETERS[dialect].test(code)) return toBareLiteral(part, dialect);
    if (dialect === 'mysql' && part.isNumber) return toLiteral(part);
    values.push(part.value);
    if (dialect === 'mysql') return '?';
    return part.isNumber
      ? `($${values.length}::${getLiteralType(String(part.value))})`
      : `$${values.length}`;
  });
  return [texts.join(''), values];
}

/** SET accepts no parentheses, so a space keeps the sign of a number from forming a comment with a preceding one. */
function toBareLiteral(parameter: Parameter, dialect: Dialect): string {
  if (parameter.isNumber) return ` ${parameter.value}`;
  return toLiteral(parameter).replaceAll('\\', dialect === 'mysql' ? '\\\\' : '\\');
}

function getLiteralType(number: string): string {
  const fits = (bits: number): boolean =>
    /^-?\d+$/.test(number) && BigInt.asIntN(bits, BigInt(number)) === BigInt(number);
  if (fits(32)) return 'integer';
  return fits(64) ? 'bigint' : 'numeric';
}

/** Returns the statement as a person would type it. It is only displayed. */
export function withLiterals({ parts }: BoundStatement): string {
  const text = parts.map((part) => (typeof part === 'string' ? part : toLiteral(part))).join('');
  return `${text.replaceAll(/\s*\n\s*/g, ' ')};`;
}

function toLiteral({ value, isNumber }: Parameter): string {
  if (typeof value !== 'string') return String(value).toUpperCase();
  if (!isNumber) return `'${value.replaceAll("'", "''")}'`;
  return value.startsWith('-') ? `(${value})` : value;
}
