/**
 * The run's login owns the tables of the sandbox, which exempts it from their policies. This forces the policies that
 * would bind the user in production, except on hermes's own transactions, because an invariant must see every row.
 */
import type { SqlClient } from '../../../cluster/target/sql-access.ts';
import { IDENTIFIER } from '../statement-kinds.ts';
import { Usage } from '../usage.ts';
import type { Copy } from './copies.ts';
import { queryRecords, type SandboxContext } from './sandbox.ts';

export const BYPASS_POLICIES = 'SET LOCAL hermes.bypass = on';
const BYPASSES = `current_setting(''hermes.bypass'', true) = ''on''`;
const OWNER = new RegExp(
  `^ALTER TABLE (?:IF EXISTS )?(?:ONLY )?((?:(?:${IDENTIFIER})\\.)?(?:${IDENTIFIER})) OWNER TO (?!(?:CURRENT|SESSION)_(?:USER|ROLE)$)(${IDENTIFIER})$`,
  'i',
);
const HAS_OWNER_RIGHTS =
  /^CREATE .*\bSECURITY DEFINER\b|^CREATE (?:OR REPLACE )?(?:RULE|VIEW(?!.*\bsecurity_invoker\b))/i;

/** `$1` is the user and `$2` the sandbox. `$3` gives the owner or the original of some tables. */
const TABLES = `SELECT c.oid::regclass AS name, relname AS unqualified, relforcerowsecurity AS forced,
    NOT (rolsuper OR rolbypassrls) AND (relforcerowsecurity OR EXISTS (
      SELECT FROM json_to_recordset($3) AS o (name text, owner text, original text) WHERE to_regclass(o.name) = c.oid
      AND pg_has_role(u.oid, coalesce(to_regrole(owner), (SELECT relowner FROM pg_class WHERE oid = to_regclass(original))), 'USAGE') IS NOT TRUE)) AS binds,
    rolname <> current_user AND regexp_replace(code, $$'[^']*'$$, '', 'g') ~* '\\m((?<!")user|current_user|current_role|session_user|pg_has_role)\\M' AS personal,
    array_to_json(ARRAY[format('ALTER TABLE %s FORCE ROW LEVEL SECURITY', c.oid::regclass),
      format('CREATE POLICY hermes_bypass ON %s USING (${BYPASSES})', c.oid::regclass)] || changes) AS statements
  FROM pg_class c, pg_roles u, LATERAL (SELECT string_agg(concat(qual, ' ', checked), ' ') AS code,
      array_agg(format('ALTER POLICY %I ON %s %s %s %s', polname, c.oid::regclass,
        CASE WHEN polroles <> '{0}' THEN format('TO %I, %s', current_user, array_to_string(polroles::regrole[], ', ')) END,
        'USING (CASE WHEN ${BYPASSES} THEN true ELSE ' || qual || ' END)',
        'WITH CHECK (CASE WHEN ${BYPASSES} THEN true ELSE ' || checked || ' END)')) AS changes
    FROM pg_policy, pg_get_expr(polqual, polrelid) AS qual, pg_get_expr(polwithcheck, polrelid) AS checked
    WHERE polrelid = c.oid AND EXISTS (SELECT FROM unnest(polroles) AS r WHERE r = 0 OR pg_has_role(u.oid, r, 'USAGE'))) AS p
  WHERE rolname = $1 AND relrowsecurity AND pg_has_role(relowner, 'USAGE') AND $2::text IN (current_database()::text, relnamespace::regnamespace::text)`;

type Row = Record<'name' | 'unqualified' | 'forced' | 'binds' | 'personal' | 'statements', string>;

export interface SecuredTable {
  readonly name: string;
  readonly bindsUser: boolean;
  readonly statements: readonly string[];
  readonly obstacle: string | undefined;
}

/** Returns the tables with row security that the transactions use. `client` must have selected the sandbox. */
export async function listSecuredTables(
  client: SqlClient,
  { script, name: sandbox }: SandboxContext,
  { user, copies, usage }: { user: string; copies: readonly Copy[]; usage: Usage },
): Promise<SecuredTable[]> {
  const owners = JSON.stringify([
    ...copies.map(({ name, schema, table }) => ({ name, original: `${schema}.${table}` })),
    ...script.setup.flatMap(({ code }) => {
      const [, name, owner] = OWNER.exec(code) ?? [];
      return name === undefined ? [] : [{ name, owner }];
    }),
  ]);
  const asOwner = new Usage(
    script,
    [...usage.codes.keys()].filter((code) => HAS_OWNER_RIGHTS.test(code)),
  );
  const findObstacle = ({ personal, forced, unqualified }: Row): string | undefined => {
    if (personal === 't')
      return "a policy depends on the user's name, but the run has a temporary role";
    if (forced === 't' || !asOwner.has(unqualified)) return undefined;
    return "a view, a rule or a routine uses the table with its owner's rights";
  };
  const rows = await queryRecords<Row>(client, TABLES, [user, sandbox, owners]);
  return rows
    .filter(({ unqualified }) => usage.has(unqualified))
    .map((row) => ({
      name: row.name,
      bindsUser: row.binds === 't',
      statements:
        row.binds === 't'
          ? (JSON.parse(row.statements) as string[])
          : [`ALTER TABLE ${row.name} NO FORCE ROW LEVEL SECURITY`],
      obstacle: row.binds === 't' ? findObstacle(row) : undefined,
    }));
}
