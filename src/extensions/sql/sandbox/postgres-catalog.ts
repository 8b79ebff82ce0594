/** Reads the user's objects from PostgreSQL's catalog. */
import type { SqlClient } from '../../../cluster/target/sql-access.ts';
import type { Catalog, CatalogObject } from './reach.ts';
import { queryColumn, queryRecords } from './sandbox.ts';

const SCHEMAS = `SELECT oid, nspname FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$|hermes_sql_)'`;
export const EXTENSION_SCHEMAS = `SELECT oid FROM (${SCHEMAS}) AS n WHERE oid IN (SELECT extnamespace FROM pg_extension)`;
const NOT_IN_EXTENSION = "oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e')";
/** The conditions under which the sandbox hides a relation or a routine. An overload of a built-in function stays. */
export const HIDES_RELATION = `relkind <> 'c' AND ${NOT_IN_EXTENSION}`;
export const HIDES_ROUTINE = `prokind IN ('f', 'p') AND proname NOT IN
  (SELECT proname FROM pg_proc WHERE pronamespace = 'pg_catalog'::regnamespace OR NOT ${NOT_IN_EXTENSION})`;

const OBJECTS = `WITH n AS (SELECT oid AS id FROM pg_namespace WHERE lower(nspname) = $1)
  SELECT CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END AS kind, lower(relname) AS name,
    oid::regclass::text AS identity, ${HIDES_RELATION} AS hidden,
    (SELECT lower(nspname || '.' || p.relname) FROM pg_depend JOIN pg_class p ON p.oid = refobjid
      JOIN pg_namespace s ON s.oid = p.relnamespace
      WHERE objid = c.oid AND classid = c.tableoid AND refclassid = classid AND deptype IN ('a', 'i') LIMIT 1) AS parent
    FROM pg_class c, n WHERE relnamespace = id AND relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
  UNION ALL SELECT 'ROUTINE', lower(proname), oid::regprocedure::text, ${HIDES_ROUTINE}, NULL
    FROM pg_proc, n WHERE pronamespace = id AND prokind IN ('f', 'p')
  UNION ALL SELECT 'DOMAIN', lower(typname), oid::regtype::text, false, NULL
    FROM pg_type, n WHERE typnamespace = id AND typtype = 'd'`;

const RELATION_ACTIONS = `WITH t AS (SELECT $1::regclass AS id),
  expressions AS (SELECT concat_ws(', ',
    (SELECT string_agg(pg_get_expr(adbin, id), ', ') FROM pg_attrdef WHERE adrelid = id),
    (SELECT string_agg(pg_get_expr(conbin, id), ', ') FROM pg_constraint WHERE conrelid = id),
    (SELECT string_agg(format_type(atttypid, NULL), ', ') FROM pg_attribute WHERE attrelid = id)) AS list FROM t)
  SELECT 'a default or a check of ' || id AS label, 'INSERT UPDATE' AS uses, list AS code, 'caller' AS rights FROM t, expressions
  UNION ALL SELECT 'a default or a check of ' || id, 'LIKE', 'CREATE TABLE ' || list, 'caller' FROM t, expressions
  UNION ALL SELECT 'the policy ' || polname, '', concat_ws(', ', pg_get_expr(polqual, id), pg_get_expr(polwithcheck, id)), 'caller'
    FROM t JOIN pg_policy ON polrelid = id
  UNION ALL SELECT 'the trigger ' || tgname, pg_get_triggerdef(oid), tgfoid::regproc || '()', 'caller'
    FROM t JOIN pg_trigger ON tgrelid = id WHERE NOT tgisinternal AND tgenabled <> 'D'
  UNION ALL SELECT 'the view ' || id, uses, prefix || pg_get_viewdef(id), rights
    FROM t JOIN pg_class ON oid = id AND relkind = 'v',
      (VALUES ('SELECT', '', 'caller'), ('INSERT UPDATE DELETE', 'CREATE VIEW ', 'owner')) AS v (uses, prefix, rights)
  UNION ALL SELECT 'the rule ' || rulename, (ARRAY['', 'UPDATE', 'INSERT', 'DELETE'])[ev_type::text::int],
    substring(pg_get_ruledef(oid) FROM '\\s(?:WHERE|DO)\\s.*'), 'owner' FROM t JOIN pg_rewrite ON ev_class = id WHERE ev_type <> '1'
  UNION ALL SELECT 'the foreign key ' || conname, verb,
    CASE WHEN verb = 'DELETE' AND action = 'c' THEN 'DELETE FROM ' ELSE 'UPDATE ' END || conrelid::regclass, 'owner'
    FROM t JOIN pg_constraint ON confrelid = id, LATERAL (VALUES ('UPDATE', confupdtype), ('DELETE', confdeltype)) AS v (verb, action)
    WHERE action IN ('c', 'n', 'd')
  UNION ALL SELECT 'the parent table ' || id, verb, verb || ' ' || inhrelid::regclass, 'owner'
    FROM t JOIN pg_inherits ON inhparent = id JOIN pg_class ON oid = inhrelid, unnest('{INSERT,UPDATE,DELETE}'::text[]) AS verb
    WHERE relispartition OR verb <> 'INSERT'`;

/** The server does not let a routine that is not VOLATILE write by itself, so its body is followed. */
const ACTIONS: Readonly<Record<string, string>> = {
  TABLE: RELATION_ACTIONS,
  ROUTINE: `SELECT CASE WHEN prosecdef THEN 'the SECURITY DEFINER routine ' ELSE 'the routine ' END || oid::regproc AS label,
    '' AS uses, pg_get_functiondef(oid) AS code,
    CASE WHEN NOT prosecdef THEN 'caller' WHEN provolatile = 'v' THEN 'opaque' ELSE 'owner' END AS rights
    FROM pg_proc WHERE oid = $1::regprocedure`,
  DOMAIN: `SELECT 'the domain ' || oid::regtype AS label, '' AS uses, 'caller' AS rights,
    concat_ws(', ', typbasetype::regtype, pg_get_expr(typdefaultbin, 0),
      (SELECT string_agg(pg_get_constraintdef(oid), ', ') FROM pg_constraint WHERE contypid = t.oid)) AS code
    FROM pg_type t WHERE oid = $1::regtype`,
};

const EXPOSED = `WITH roles AS (SELECT oid AS id FROM pg_roles WHERE pg_has_role(session_user, oid, 'MEMBER'))
  SELECT lower(nspname || '.' || relname) FROM pg_class c JOIN (${SCHEMAS}) AS n ON n.oid = relnamespace, roles
    WHERE relname !~ '^hermes_' AND CASE WHEN relkind = 'S' THEN has_sequence_privilege(id, c.oid, 'USAGE, UPDATE')
      WHEN relkind IN ('r', 'p', 'v', 'f')
      THEN has_table_privilege(id, c.oid, 'DELETE, TRUNCATE') OR has_any_column_privilege(id, c.oid, 'INSERT, UPDATE') END
  UNION SELECT lower(nspname || '.' || proname) FROM pg_proc p JOIN (${SCHEMAS}) AS n ON n.oid = pronamespace, roles
    WHERE prosecdef AND provolatile = 'v' AND prorettype::regtype::text NOT LIKE '%trigger'
      AND has_function_privilege(id, p.oid, 'EXECUTE') AND has_schema_privilege(id, n.oid, 'USAGE')
  ORDER BY 1`;

/** The session's search path must be empty, so that the server qualifies the names in the definitions. */
export async function readCatalog(client: SqlClient): Promise<Catalog> {
  const names = `SELECT lower(nspname) FROM (${SCHEMAS}) AS n`;
  return {
    schemas: await queryColumn(client, names),
    path: await queryColumn(client, `${names} WHERE oid IN (${EXTENSION_SCHEMAS})`),
    async listObjects(schema) {
      const rows = await queryRecords<CatalogObject & { hidden: string }>(client, OBJECTS, [
        schema,
      ]);
      return rows.map((row) => ({ ...row, schema, isHidden: row.hidden === 't' }));
    },
    async listActions({ kind, identity }) {
      const query = ACTIONS[kind];
      return query === undefined ? [] : queryRecords(client, query, [identity]);
    },
  };
}

/** Returns what the session may change, or call with its owner's rights, in any role that it can assume. */
export function listExposed(client: SqlClient): Promise<string[]> {
  return queryColumn(client, EXPOSED);
}
