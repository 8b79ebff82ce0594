/** Labels SQL statements and their rows, for PostgreSQL and MySQL. */
import { plural } from '../../../base/format.ts';
import { MASK } from '../../../base/secrets.ts';
import { blankIds, CONTROL, joinRequests, MAX_TEXT_LENGTH, type Request } from './decoder.ts';
import { isSensitiveName, maskMembers } from './masking.ts';
import { callsUnknownFunction } from './sql-functions.ts';
import { ValueMasker } from './value-masker.ts';

export type Dialect = 'postgres' | 'mysql';

/** The first row of a result, and the number of all rows. */
export interface Rows {
  /** They are missing if the client has cached them. */
  columns: string[];
  first: string[] | undefined;
  count: number;
}

export interface Statement extends Request {
  /** Whether it concerns an account or a sensitive table, so that none of its values may be shown. */
  readonly isPrivate?: boolean;
  /** The sensitive names that it mentions. */
  readonly sensitiveNames?: readonly string[];
}

/** The decoders keep no more of a statement than this. */
export const MAX_SOURCE_BYTES = 65_536;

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
  /^(?:(?:set(?! statement)|show|use|deallocate|discard|reset|listen|unlisten|savepoint|release)\b.*|select (?:(?:\?|version\(\)|@@[\w.]+)(?: as \w+)?(?:, ?|$))+|)$/is;
/** Drivers look up the ids of types while they set up a connection. */
const TYPE_LOOKUP = /\bfrom (?:pg_catalog\.)?pg_type\b/i;
/** This is searched for in the source, because the statement may be in a string, as in a DO block. */
const ACCOUNT_CHANGE =
  /\b(?:identified\s+(?:by|with|via)|(?:create|alter)\s+(?:user|role|server|subscription))\b/i;
const WRITING_READ = /\b(?:insert|update|delete|merge|into)\b/i;
/** PostgreSQL prints a row value, or an array of them, without the names of its columns. */
const ROW_VALUE = /^'(?:\{+")?\([^]*,/;

/** `isSecret` is set for the values and the placeholders. */
interface Token {
  readonly text: string;
  readonly isSecret: (() => boolean) | undefined;
}

/** A statement without its parameters. It has no tokens if its values must not be shown. */
type Analysis = Statement & { readonly tokens?: readonly Token[] };

/** An application sends the same statements again and again, and the relay delays each while it is analyzed. */
const analyses = new Map<string, Analysis>();
const MAX_ANALYSES = 500;

/** `parameters` are the formatted values of the placeholders. */
export function labelStatement(
  source: string,
  dialect: Dialect,
  parameters: readonly string[] = [],
): Statement {
  if (analyses.size >= MAX_ANALYSES) analyses.clear();
  const { tokens, ...statement } = analyses.getOrInsertComputed(`${dialect} ${source}`, () =>
    analyze(source, dialect),
  );
  if (statement.kind === 'control') return CONTROL;
  return tokens ? { ...statement, text: formatTokens(tokens, dialect, parameters) } : statement;
}

function analyze(source: string, dialect: Dialect): Analysis {
  const masker = new ValueMasker();
  const tokens = Array.from(source.slice(0, MAX_TEXT_LENGTH).matchAll(TOKENS[dialect]), (match) => {
    const { space, value, name } = match.groups as Record<string, string | undefined>;
    const text = space === undefined ? match[0] : ' ';
    if (value === undefined) masker.take(name?.replaceAll(/["`]/g, '') ?? text);
    return { text, isSecret: value === undefined ? undefined : masker.takeValue() };
  });
  const blanked = tokens.map(({ text, isSecret }) => (isSecret ? '?' : text)).join('');
  let shape = normalizeShape(blanked.trim());
  const joined = joinRequests(
    shape.split(';').map((each) => ({ ...CONTROL, kind: classify(each.trim()) })),
  );
  if (joined.kind === 'control') return CONTROL;
  const isAccountChange = ACCOUNT_CHANGE.test(source);
  if (isAccountChange) shape = shape.replace(/\b(password|identified)\b.*/is, '$1 ?');
  const isPrivate = masker.hasSensitiveTable || isAccountChange;
  // A long query may write only in the part that has not been examined.
  const kind = mayWrite(source.slice(MAX_TEXT_LENGTH)) ? 'write' : joined.kind;
  // The settings that accompany a BEGIN may hold the credentials of a user.
  const values = !isPrivate && kind !== 'begin' && { tokens };
  return { text: shape, shape, kind, isPrivate, sensitiveNames: masker.sensitiveNames, ...values };
}

export function formatValue(text: string | null): string {
  if (text === null) return 'NULL';
  return /^-?\d+(?:\.\d+)?$/.test(text) ? text : `'${text}'`;
}

/** The values are shown only if the names of their columns are known, and if the statement shows its own. */
export function describeRows({ columns, first, count }: Rows, statement: Statement): string {
  // A sensitive column may be hidden behind an alias or an expression.
  const secrets = columns.filter(isSensitiveName).map((name) => name.toLowerCase());
  const isTraceable = (statement.sensitiveNames ?? []).every((name) =>
    secrets.some((column) => column.includes(name.toLowerCase())),
  );
  if (columns.length !== first?.length || statement.isPrivate === true || !isTraceable)
    return plural(count, 'row');
  const values = first.map((value, i) =>
    isSensitiveName(columns[i] ?? '') || ROW_VALUE.test(value) ? MASK : maskMembers(value),
  );
  const list = values.join(', ').slice(0, MAX_TEXT_LENGTH);
  const row = values.length === 1 ? list : `(${list})`;
  return count === 1 ? row : `${row} and ${plural(count - 1, 'more row')}`;
}

function formatTokens(
  tokens: readonly Token[],
  dialect: Dialect,
  parameters: readonly string[],
): string {
  // A numbered placeholder may occur several times.
  const secrets = new Set(tokens.flatMap(({ text, isSecret }) => (isSecret?.() ? text : [])));
  let formatted = '';
  let next = 0;
  for (const { text, isSecret } of tokens) {
    const isNumbered = /^\$\d+$/.test(text);
    if (formatted.length > MAX_TEXT_LENGTH) break;
    if (isSecret === undefined) formatted += text;
    else {
      const at = isNumbered ? Number(text.slice(1)) - 1 : text === '?' ? next++ : -1;
      const isMasked = isNumbered ? secrets.has(text) : isSecret();
      formatted += isMasked ? MASK : maskMembers(parameters[at] ?? unescapeLiteral(text, dialect));
    }
  }
  return formatted.trim().slice(0, MAX_TEXT_LENGTH);
}

/** Neither a known secret nor a member of JSON would be recognized with its quotes escaped. */
function unescapeLiteral(literal: string, dialect: Dialect): string {
  const hasBackslashes = dialect === 'mysql' || /^e'/i.test(literal);
  const escape = hasBackslashes ? /\\(['"\\])|'(')/g : /'(')/g;
  return literal.replace(
    /^(e?['"])(.*)(.)$/is,
    (_, open: string, body: string, close: string) =>
      open + body.replaceAll(escape, (pair) => pair.slice(1)) + close,
  );
}

/** Removes what varies between the executions of a statement: signs, constants, savepoints and the lengths of lists. */
function normalizeShape(blanked: string): string {
  return blankIds(blanked)
    .replaceAll(/(?<=[(,=<>[] ?)(?:-\?|(?:null|true|false)\b)/gi, '?')
    .replaceAll(/\b((?:rollback to|release)(?: savepoint)?|savepoint) [^\s;]+(?= ?;|$)/gi, '$1 ?')
    .replaceAll(/\?::\w+/g, '?')
    .replaceAll(/\?(?:, ?\?)+/g, '?')
    .replaceAll(/(\((?:[^()]|\([^()]*\))*\))(?:, ?\1)+/g, '$1');
}

function classify(shape: string): Request['kind'] {
  if (SESSION_CONTROL.test(shape)) return 'control';
  if (/^(?:begin(?! not atomic)|start transaction)\b/i.test(shape)) return 'begin';
  if (/^(?:commit|end)\b/i.test(shape)) return 'commit';
  if (/^(?:rollback|abort)\b/i.test(shape)) return 'rollback';
  const isQuery = /^\(*(?:select|with|fetch|copy .* to stdout)\b/i.test(shape);
  if (isQuery && TYPE_LOOKUP.test(shape) && !hasWritingWord(shape)) return 'control';
  return isQuery && !mayWrite(shape) ? 'read' : 'write';
}

function mayWrite(query: string): boolean {
  return hasWritingWord(query) || callsUnknownFunction(query);
}

function hasWritingWord(query: string): boolean {
  return WRITING_READ.test(query.replaceAll(/\bfor (?:no key )?update\b/gi, ''));
}

function compileTokens(dialect: Dialect): RegExp {
  const comment = dialect === 'mysql' ? `${COMMENT}|#.*` : COMMENT;
  const groups = `(?<space>(?:\\s|${comment})+)|(?<value>${VALUES[dialect]})|(?<name>${NAME})`;
  return new RegExp(`${groups}|[^]`, 'g');
}
