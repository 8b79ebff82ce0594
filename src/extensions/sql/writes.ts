/** Finds out which statements can change rows, and whether they did. */
import { listStatements, type Script } from './script.ts';
import type { Dialect, SqlClient } from '../../cluster/target/sql-access.ts';
import type { Statement } from './statement.ts';
import { IDENTIFIER, listNames, listTargets, normalizeName, WRITE } from './statement-kinds.ts';

/** These statements, and any call of a qualified function, may change rows without reporting it. */
const INDIRECT =
  /^(?:CALL|DO|EXECUTE|EXPLAIN|BEGIN NOT ATOMIC|IF|LOAD)\b|^WITH\b.*\b(?:INSERT|(?<!FOR |KEY )UPDATE|DELETE|MERGE)\b|\.["`]?\w+["`]?\(/i;
const ROUTINE = /^CREATE\b.*\b(?:FUNCTION|PROCEDURE) (.*)/i;
/** With one of these, a change of one table can show in another. */
const DERIVED =
  /^CREATE\b.*\b(?:VIEW|TRIGGER|RULE|FUNCTION|PROCEDURE|EVENT)\b|\bON (?:DELETE|UPDATE) (?:CASCADE|SET)\b|\b(?:PARTITION|INHERITS?)\b/i;
const SINGLE_TABLE = new RegExp(
  String.raw`^(?:(?:INSERT|REPLACE)(?: IGNORE)? INTO|UPDATE|DELETE FROM) (${IDENTIFIER})(?: ?\(| (?:SET|VALUES|SELECT|WHERE|DEFAULT)\b|$)`,
  'i',
);

/** Both count the rows that the session has written. PostgreSQL resets its count between transactions, at most twice a second. */
const COUNTERS: Readonly<Record<Dialect, string>> = {
  postgres: `SELECT sum(pg_stat_get_xact_tuples_inserted(oid) + pg_stat_get_xact_tuples_updated(oid)
    + pg_stat_get_xact_tuples_deleted(oid)) FROM pg_catalog.pg_class WHERE relkind = 'r' AND relpersistence <> 't' AND oid >= 16384`,
  mysql:
    "SHOW SESSION STATUS WHERE Variable_name IN ('Handler_write', 'Handler_update', 'Handler_delete')",
};

export async function countWrites(client: SqlClient, dialect: Dialect): Promise<number> {
  const { rows } = await client.query(COUNTERS[dialect]);
  return rows.reduce((sum, row) => sum + Number(row.at(-1)), 0);
}

/** Returns the names of the routines that these statements create. */
export function listRoutines(statements: readonly Statement[]): Set<string> {
  const targets = statements.flatMap(({ code }) => listTargets(code));
  return new Set(
    targets.flatMap((target) => listNames(ROUTINE.exec(target)?.[1] ?? '').at(-1)?.name ?? []),
  );
}

/** Returns the `code` of the statements whose changes only the server's counters can show. */
export function listIndirectWrites(script: Script): Set<string> {
  const targets = script.setup.flatMap(({ code }) => listTargets(code));
  const routines = listRoutines(script.setup);
  // In PostgreSQL, a trigger or a rule can redirect a write, which then reports no rows.
  const redirects =
    script.dialect === 'postgres' && targets.some((target) => /\b(?:TRIGGER|RULE)\b/i.test(target));
  const isIndirect = ({ code }: Statement): boolean =>
    INDIRECT.test(code.replace(/^(?:INSERT|REPLACE)[^(]*/i, '')) ||
    (redirects && WRITE.test(code)) ||
    listNames(code).some(({ name }) => routines.has(name));
  return new Set(
    listStatements(script)
      .filter(isIndirect)
      .map(({ code }) => code),
  );
}

/** Returns the lines that write only to tables that no invariant reads, so that they cannot violate one. */
export function listUnobservedLines(script: Script): number[] {
  const { setup, keySetup, invariants, supplement } = script;
  if (supplement?.propagatesWrites) return [];
  if ([...setup, ...keySetup].some(({ code }) => !WRITE.test(code) && DERIVED.test(code)))
    return [];
  const observed = new Set(
    [...invariants.values()].flatMap(({ code }) => listNames(code).map(({ name }) => name)),
  );
  const isUnobserved = ({ code }: Statement): boolean => {
    const [, table] = SINGLE_TABLE.exec(code) ?? [];
    return table !== undefined && !observed.has(normalizeName(table));
  };
  const indirect = listIndirectWrites(script);
  const byLine = Map.groupBy(listStatements(script), ({ line }) => line);
  return [...byLine].flatMap(([line, statements]) =>
    statements.every((each) => !indirect.has(each.code) && isUnobserved(each)) ? [line] : [],
  );
}
