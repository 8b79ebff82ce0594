/** Labels SQL statements and their rows, for PostgreSQL and MySQL. */
import { plural } from '../../../base/format.ts';
import { MASK } from '../../../base/secrets.ts';
import { blankNumbers, CONTROL, MAX_TEXT_LENGTH, type Request } from './decoder.ts';
import { isSensitiveName, maskMembers } from './masking.ts';

export type Dialect = 'postgres' | 'mysql';

/** The first row of a result, and the number of all rows. */
export interface Rows {
  /** They are missing if the client has cached them. */
  columns: string[];
  first: string[] | undefined;
  count: number;
}

const COMMENT = String.raw`/\*[^]*?(?:\*/|$)|--[^\n]*`;
const STANDARD_STRING = String.raw`'(?:[^']|'')*'?`;
const ESCAPED_STRING = String.raw`'(?:[^'\\]|\\[^]?|'')*'?`;
const NUMBER = String.raw`\d[\w.]*`;
const VALUES: Readonly<Record<Dialect, string>> = {
  postgres: String.raw`[eE]${ESCAPED_STRING}|${STANDARD_STRING}|\$\d+|\$(?<tag>\w*)\$[^]*?(?:\$\k<tag>\$|$)|${NUMBER}`,
  mysql: String.raw`${ESCAPED_STRING}|"(?:[^"\\]|\\[^]?)*"?|\?|${NUMBER}`,
};
const NAME = String.raw`[a-zA-Z_][\w$]*|"[^"]*"|\x60[^\x60]*\x60`;
const TOKENS = {
  postgres: compileTokens('postgres'),
  mysql: compileTokens('mysql'),
};

const SESSION_CONTROL =
  /^(?:(?:begin|start transaction|set|show|use|deallocate|discard|reset|listen|unlisten|savepoint|release)\b[^;]*;? ?)*$|^select (?:\?|version\(\)|@@\w+);?$|^;$/i;
const ACCOUNT_CHANGE = /^(?:create|alter|grant) .*\b(?:password|identified)\b/i;
const WRITING_READ = /\b(?:insert|update|delete|merge|into|nextval|get_lock|\w*advisory\w*)\b/i;
const TABLE_KEYWORD = /^(?:from|into|update|join)$/i;
const CLAUSE_KEYWORD = /^(?:and|or|where|from|returning|limit|order|values|on|set)$/i;

/** `parameters` are the formatted values of the placeholders. */
export function labelStatement(
  source: string,
  dialect: Dialect,
  parameters: readonly string[] = [],
): Request {
  const masker = new ValueMasker();
  let [text, shape, next] = ['', '', 0];
  for (const match of source.slice(0, MAX_TEXT_LENGTH).matchAll(TOKENS[dialect])) {
    const { space, value, name } = match.groups as Record<string, string | undefined>;
    const token = space === undefined ? match[0] : ' ';
    shape += value === undefined ? token : '?';
    if (value === undefined) masker.take(name?.replaceAll(/["`]/g, '') ?? token);
    const at = value === '?' ? next++ : Number(/^\$(\d+)$/.exec(token)?.[1]) - 1;
    text += value === undefined ? token : masker.mask(parameters[at] ?? value);
  }
  shape = blankNumbers(shape.trim()).replaceAll(/\?(?:, ?\?)+/g, '?');
  if (SESSION_CONTROL.test(shape)) return CONTROL;
  const isPrivate = masker.hasSensitiveTable || ACCOUNT_CHANGE.test(shape);
  return { text: isPrivate ? shape : text.trim(), shape, kind: classify(shape) };
}

export function formatValue(text: string | null): string {
  if (text === null) return 'NULL';
  return /^-?\d+(?:\.\d+)?$/.test(text) ? text : `'${text}'`;
}

/** The values are shown only if the names of their columns are known, and if the statement shows its own. */
export function describeRows({ columns, first, count }: Rows, statement: Request): string {
  const showsValues = columns.length === first?.length && !readsSensitiveTable(statement.shape);
  if (!showsValues) return plural(count, 'row');
  const values = first.map((value, i) =>
    isSensitiveName(columns[i] ?? '') ? MASK : maskMembers(value),
  );
  const row = values.length === 1 ? values.join() : `(${values.join(', ')})`;
  return count === 1 ? row : `${row} and ${plural(count - 1, 'more row')}`;
}

function readsSensitiveTable(shape: string): boolean {
  const tables = shape.matchAll(/\b(?:from|into|update|join) ([\w."`]+)/gi);
  return [...tables].some(([, table = '']) => isSensitiveName(table.replaceAll(/["`]/g, '')));
}

function classify(shape: string): Request['kind'] {
  if (/^(?:commit|end)\b[^;]*;?$/i.test(shape)) return 'commit';
  if (/^(?:rollback|abort)\b[^;]*;?$/i.test(shape)) return 'rollback';
  const unlocked = shape.replaceAll(/\bfor (?:no key )?update\b/gi, '');
  return /^\(*(?:select|with)\b/i.test(shape) && !WRITING_READ.test(unlocked) ? 'read' : 'write';
}

function compileTokens(dialect: Dialect): RegExp {
  const groups = `(?<space>(?:\\s|${COMMENT})+)|(?<value>${VALUES[dialect]})|(?<name>${NAME})`;
  return new RegExp(`${groups}|[^]`, 'g');
}

/** Follows the tokens of a statement, and knows the column to which the next value belongs. */
class ValueMasker {
  hasSensitiveTable = false;
  #depth = 0;
  #previous = '';
  #isTableName = false;
  /** The depth of the last sensitive name, for as long as the values belong to it, as in `password = crypt($1, $2)`. */
  #sensitiveDepth: number | undefined;
  /** The part of an INSERT statement, and the position in its current list. */
  #insert: { part: 'columns' | 'values'; readonly depth: number; position: number } | undefined;
  #sensitivePositions = new Set<number>();

  take(token: string): void {
    if (token === ' ') return;
    const isName = /^\w/.test(token);
    const isSensitive = isName && isSensitiveName(token);
    this.#isTableName =
      TABLE_KEYWORD.test(this.#previous) ||
      (this.#isTableName && (token === '.' || this.#previous === '.'));
    this.hasSensitiveTable ||= this.#isTableName && isSensitive;
    this.#previous = token;
    if (token === '(') this.#depth += 1;
    if (token === ')') this.#depth -= 1;
    const endsValue = token === ',' && this.#depth <= (this.#sensitiveDepth ?? 0);
    if (endsValue || CLAUSE_KEYWORD.test(token)) this.#sensitiveDepth = undefined;
    if (isSensitive) this.#sensitiveDepth = this.#depth;
    this.#followInsert(token, isSensitive);
  }

  mask(value: string): string {
    const insert = this.#insert;
    const isInSensitiveColumn =
      insert !== undefined && this.#sensitivePositions.has(insert.position);
    return isInSensitiveColumn || this.#sensitiveDepth !== undefined ? MASK : maskMembers(value);
  }

  #followInsert(token: string, isSensitive: boolean): void {
    if (/^(?:insert|replace)$/i.test(token) && this.#insert === undefined) {
      this.#insert = { part: 'columns', depth: this.#depth, position: 0 };
      this.#sensitivePositions = new Set();
    }
    const insert = this.#insert;
    if (insert === undefined) return;
    const level = this.#depth - insert.depth;
    if (token === '(' && level === 1) insert.position = 0;
    if (token === ',' && level === 1) insert.position += 1;
    if (isSensitive && insert.part === 'columns') this.#sensitivePositions.add(insert.position);
    if (/^values?$/i.test(token) && level === 0) insert.part = 'values';
    // The values of a query need not be in the order of the columns.
    if (/^select$/i.test(token)) this.hasSensitiveTable ||= this.#sensitivePositions.size > 0;
    if (level <= 0 && /^(?:on|returning|;)$/i.test(token)) this.#insert = undefined;
  }
}
