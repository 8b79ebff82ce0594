/** Recognizes statements by their `code`, which is on one line and has no comments. */
import type { Dialect } from '../../cluster/target/sql-access.ts';

export const IDENTIFIER = String.raw`"[^"]+"|\x60[^\x60]+\x60|(?!\d+\b)[\w$\u0080-\uffff]+`;

export const BEGIN = /^(?:BEGIN(?! NOT ATOMIC)|START TRANSACTION)\b/i;
/** The first group is set for a rollback, and the second if another transaction begins at once. */
export const END =
  /^(?:COMMIT|END|(ROLLBACK|ABORT))(?: WORK| TRANSACTION)?(?: AND NO CHAIN|( AND CHAIN))?(?: NO RELEASE)?$/i;
/** The statements that report how many rows they changed. */
export const WRITE = /^(?:INSERT|UPDATE|DELETE|REPLACE|MERGE|COPY \S+ ?(?:\(.*\) ?)?FROM)\b/i;
/** The statements that change only the session, and need no transaction. */
export const SETTING: Readonly<Record<Dialect, RegExp>> = {
  postgres: /^SET (?!LOCAL |CONSTRAINTS |(?:SESSION )?TRANSACTION)/i,
  mysql: /^(?:USE\b|SET (?!STATEMENT )[^(]*$)/i,
};
/** The statements that choose the isolation level of later transactions, but not of the current one. */
export const SETS_LATER_LEVEL: Readonly<Record<Dialect, RegExp>> = {
  postgres: /^SET .*(?:CHARACTERISTICS .*ISOLATION|default_transaction_isolation)/i,
  mysql: /^SET .*(?:ISOLATION LEVEL|(?:tx|transaction)_isolation|TRANSACTION READ)/i,
};
export const SETS_LEVEL =
  /^(?:SET|ALTER DATABASE)\b.*(?:ISOLATION LEVEL|(?:tx|transaction)_isolation)/i;
/** The functions that take a lock which outlasts the transaction. */
export const SESSION_LOCK = /\b(?:pg_(?:try_)?advisory_lock(?:_shared)?|GET_LOCK) ?\(/i;
export const SETS_SEARCH_PATH = /\bsearch_path\b|\bSET (?:SESSION |LOCAL )?SCHEMA\b/i;

const ACCOUNT_PART = String.raw`(?:\x60[^\x60]*\x60|'[^']*'|"[^"]*"|[\w.%-]+)`;
/** MySQL's clause that names the account as which a routine, a trigger, a view or an event runs. */
export const DEFINER = new RegExp(
  String.raw`\bDEFINER\s*=\s*${ACCOUNT_PART}(?:@${ACCOUNT_PART}|\(\))?`,
  'i',
);
/** The groups are the verb and the name of a statement that selects or defines a MySQL database. */
export const DATABASE_STATEMENT = new RegExp(
  String.raw`^(USE|(?:CREATE(?: OR REPLACE)?|ALTER|DROP) (?:DATABASE|SCHEMA))\b(?: IF(?: NOT)? EXISTS)? ?(?!(?:DEFAULT|CHARACTER|CHARSET|COLLATE)\b)(${IDENTIFIER})`,
  'i',
);

const DEFINITION = /^(?:CREATE|ALTER|DROP|TRUNCATE|RENAME|GRANT|REVOKE)\b/i;
/** What follows one of these describes an object, whereas the text before it names the objects that change. */
const DESCRIPTION = / ?[(']| (?:AS|SELECT|LIKE|ADD|ALTER|CHANGE|MODIFY|OWNED|FOR|DO|USING)\b/i;
const OTHER_TARGETS = /\b(?:INHERITS ?\([^)]*|RENAME (?:TO |AS )?[^ ,]+)|^(?:GRANT|REVOKE)\b.*/gi;
const NAME = new RegExp(String.raw`(${IDENTIFIER})( ?\.)?`, 'g');

/** Returns a statement, and the statements in its body or in its strings, which it may execute. */
export function listClauses(code: string): string[] {
  if (!/^(?:DO|CREATE|BEGIN|IF|SET|PREPARE|EXECUTE)\b/i.test(code)) return [code];
  const nested = code.split(/[;']|\$\w*\$|\b(?:BEGIN|THEN|ELSE|LOOP)\b/i);
  return [code, ...nested.map((clause) => clause.trim())];
}

/** Returns the parts of a statement that name the objects that it creates, alters or drops. */
export function listTargets(code: string): string[] {
  return listClauses(code.replace(DEFINER, ''))
    .filter((clause) => DEFINITION.test(clause))
    .flatMap((clause) => [
      clause.split(DESCRIPTION)[0] ?? '',
      ...(clause.match(OTHER_TARGETS) ?? []),
    ]);
}

/** Returns the identifiers and keywords in a text. A qualifier is followed by a dot. */
export function listNames(text: string): { name: string; isQualifier: boolean }[] {
  return Array.from(text.matchAll(NAME), ([, name = '', dot]) => ({
    name: normalizeName(name),
    isQualifier: dot !== undefined,
  }));
}

export function listQualifiers(text: string): string[] {
  return listNames(text).flatMap(({ name, isQualifier }) => (isQualifier ? [name] : []));
}

/** Removes the quotes and ignores the case, which may conflate two names but never separates equal ones. */
export function normalizeName(identifier: string): string {
  return identifier.replace(/^["`](.*)["`]$/, '$1').toLowerCase();
}
