/** Finds the objects that SQL code names, and what it does with them. */
import { QUOTED } from './scanner.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';
import { IDENTIFIER, normalizeName } from './statement-kinds.ts';

export const WRITES = ['INSERT', 'UPDATE', 'DELETE'] as const;

/** `LIKE` copies a definition. A use that is not recognized is `other`, and may be a write. */
export type Use = (typeof WRITES)[number] | 'SELECT' | 'REFERENCES' | 'LIKE' | 'other';

export interface ObjectReference {
  readonly schema: string | undefined;
  readonly name: string;
  readonly uses: readonly Use[];
  readonly isCall: boolean;
}

const COMMENT: Readonly<Record<Dialect, string>> = {
  postgres: String.raw`--.*|/\*[^]*?\*/`,
  mysql: String.raw`(?:#|--\s).*|/\*M?!\d*|/\*[^]*?\*/|\*/`,
};
const MODIFIERS = '(?: (?:LOW_PRIORITY|HIGH_PRIORITY|DELAYED|QUICK|IGNORE|INTO|FROM|ONLY))* $';
/** The text before the target of each kind of write. */
const TARGETS: readonly (readonly [RegExp, readonly Use[]])[] = [
  [new RegExp(`\\b(?:INSERT|COPY)${MODIFIERS}`, 'i'), ['INSERT']],
  [new RegExp(`(?<!KEY )\\bUPDATE${MODIFIERS}`, 'i'), ['UPDATE']],
  [new RegExp(`\\bDELETE${MODIFIERS}`, 'i'), ['DELETE']],
  [new RegExp(`\\b(?:MERGE|REPLACE)${MODIFIERS}`, 'i'), WRITES],
];
const BEFORE_SEQUENCE = /\b(?:(?:next|set)val ?\( ?|NEXT VALUE FOR )$/i;
const BEFORE_BODY = /\b(?:AS|DO(?:\s+LANGUAGE\s+\w+)?)\s*$/i;
/** All of the patterns above are shorter than this. */
const LOOKBEHIND = 60;
const TOKEN = new RegExp(`[();]|(?:${IDENTIFIER})(?: ?\\. ?(?:${IDENTIFIER}))*`, 'g');
const PART = new RegExp(IDENTIFIER, 'g');
const NOTIFY =
  /\bpg_notify"? ?\(|(?:^|; ?|\b(?:BEGIN|THEN|ELSE|LOOP|(?:DO|ALSO|INSTEAD)(?: ?\()?) ?)NOTIFY\b(?! (?:END|WHEN|ELSE)\b| ?:?=)/i;

/** Code that matches one of these computes names or statements, or changes the search path, so it may reach any object. */
const DYNAMIC: Readonly<Record<Dialect, readonly RegExp[]>> = {
  postgres: [
    /(?<!^|GRANT )\bEXECUTE\b(?! (?:FUNCTION|PROCEDURE)\b)|\bLANGUAGE pl(?!pgsql)/i,
    /\b(?:set_config|\w+_to_xml\w*|ts_stat|ts_rewrite|crosstab\w*|lo_\w+)"? ?\(|\bU&"/i,
    /; .*\b(?:RE)?SET (?:LOCAL |SESSION )?(?:search_path|SCHEMA|ALL)\b|\bUPDATE (?:pg_catalog.)?pg_settings\b/i,
    /\b(?:next|set)val"? ?\((?! ?"[^"]*"(?:\."[^"]*")*(?: ?:: ?[\w.]+)* ?[,)]|pg_get_serial_sequence\( ?"[^"]*",)/i,
    /\.[\w"]*(?<!:):\w|(?<!:):\w+"?\.|val ?\( ?"[^"]*:/,
  ],
  mysql: [/\bPREPARE\b|\bEXECUTE IMMEDIATE\b/i, /\.[\w`]*:\w|:\w+`?\./],
};

/**
 * Returns the text on one line, without its comments and the contents of its strings. In PostgreSQL, the body of a
 * routine is unquoted instead, and the name of a sequence becomes an identifier.
 */
export function extractCode(text: string, dialect: Dialect): string {
  const pattern = new RegExp(`${COMMENT[dialect]}|${QUOTED[dialect].source}`, 'g');
  const code = text.replaceAll(pattern, (token: string, tag: string | undefined, index: number) => {
    if (/^["`]/.test(token)) return token;
    if (!/^[e'$]/i.test(token)) return ' ';
    if (dialect === 'mysql') return "''";
    const before = text.slice(Math.max(0, index - LOOKBEHIND), index);
    const contents =
      tag === undefined
        ? token.replaceAll(/^e?'|'$|'(?=')/gi, '')
        : token.slice(tag.length, -tag.length);
    if (BEFORE_BODY.test(before)) return ` ; ${extractCode(contents, dialect)} ; `;
    if (/\b(?:nextval|setval|pg_get_serial_sequence)\s*\(\s*$/i.test(before))
      return contents.replaceAll(/"?([^".]+)"?/g, '"$1"');
    return /set_config\s*\(\s*$/i.test(before) && !/search_path|:/i.test(contents)
      ? "'name'"
      : "''";
  });
  return code
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/set_config ?\( ?'name' ?,/gi, '(')
    .trim();
}

export function isDynamic(code: string, dialect: Dialect): boolean {
  return DYNAMIC[dialect].some((pattern) => pattern.test(code));
}

/** Returns whether the text may send a notification, which reaches the listeners of the whole PostgreSQL database. */
export function mayNotify(text: string, dialect: Dialect): boolean {
  if (dialect !== 'postgres' || !/\b(?:pg_)?notify\b/i.test(text)) return false;
  const code = extractCode(text, dialect);
  return NOTIFY.test(code) || isDynamic(code, dialect);
}

/** `code` is a result of `extractCode`. Keywords, aliases and columns are listed too, since only the catalog can tell. */
export function listReferences(code: string, dialect: Dialect): ObjectReference[] {
  const classify = createClassifier(code, dialect);
  const references: ObjectReference[] = [];
  /** Whether each open parenthesis is in a query. */
  const isQuery = [false];
  for (const { 0: token, index } of code.matchAll(TOKEN)) {
    if (token === '(') isQuery.push(isQuery.at(-1) === true);
    else if (token === ')') isQuery.pop();
    else if (/^(?:;|SELECT|PERFORM|INSERT|UPDATE|DELETE|LOOP)$/i.test(token))
      isQuery.splice(-1, 1, /^(?:SELECT|PERFORM)$/i.test(token));
    else {
      const before = code.slice(Math.max(0, index - LOOKBEHIND), index);
      const uses = classify(before, isQuery.at(-1) === true);
      const isCall = /^ ?\(/.test(code.slice(index + token.length, index + token.length + 2));
      const parts = (token.match(PART) ?? []).map(normalizeName);
      // The parts may be a database, a schema and a table, or a schema, a table and a column.
      for (let i = Math.min(1, parts.length - 1); i < parts.length; i++)
        references.push({ schema: parts[i - 1], name: parts[i] ?? '', uses, isCall });
    }
  }
  return references;
}

/** Returns the qualified names that the code has as the targets of its writes. */
export function listWriteTargets(code: string, dialect: Dialect): string[] {
  return listReferences(code, dialect)
    .filter(({ schema = 'pg_temp', uses }) => schema !== 'pg_temp' && uses.some(isWrite))
    .map(({ schema, name }) => `${schema}.${name}`);
}

export function isWrite(use: Use): boolean {
  return WRITES.some((each) => each === use);
}

/** Returns whether the statement only defines a table, so that the sandbox can replace the sequences of its defaults. */
export function definesTable(code: string): boolean {
  return /^(?:CREATE|ALTER) (?:\w+ )?TABLE\b(?!.*\b(?:SELECT|VALUES)\b)/i.test(code);
}

function createClassifier(
  code: string,
  dialect: Dialect,
): (before: string, isQuery: boolean) => readonly Use[] {
  const isTable = definesTable(code);
  const isUpsert = /\b(?:DO|KEY) UPDATE\b/i.test(code);
  // A write to a view changes the table that its query reads.
  const isView = /\bCREATE (?!MATERIALIZED)[\w =]*\bVIEW\b/i.test(code);
  return (before, isQuery) => {
    if (BEFORE_SEQUENCE.test(before))
      return isTable && dialect === 'postgres' ? ['SELECT'] : ['INSERT', 'UPDATE'];
    const [, writes] = TARGETS.find(([pattern]) => pattern.test(before)) ?? [];
    if (writes !== undefined) return isUpsert ? [...writes, 'UPDATE'] : writes;
    if (isTable && /\bLIKE $/i.test(before)) return ['LIKE'];
    if (/\bREFERENCES $/i.test(before)) return ['REFERENCES'];
    // MySQL's UPDATE and DELETE may change any table that they join.
    const isSource = dialect === 'postgres' && /\b(?:FROM|JOIN|USING) $/i.test(before);
    return (isQuery || isSource) && !isView ? ['SELECT'] : ['other'];
  };
}
