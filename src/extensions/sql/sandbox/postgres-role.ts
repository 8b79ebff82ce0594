/** The temporary role of a run in a private schema. Its sessions log in as it, so RESET ROLE cannot leave it. */
import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';
import type { Use } from '../references.ts';
import type { Script } from '../script.ts';
import type { SqlClient, SqlLogin } from '../../../cluster/target/sql-access.ts';
import { IDENTIFIER, normalizeName } from '../statement-kinds.ts';
import { EXTENSION_SCHEMAS } from './postgres-catalog.ts';
import type { CatalogObject, Reach } from './reach.ts';
import { createPassword, queryColumn, type SandboxContext } from './sandbox.ts';

const ASSUMED_ROLE = new RegExp(
  String.raw`(?:\bSET\s+(?:LOCAL\s+|SESSION\s+)?ROLE\s+(?:TO\s+|=\s*)?|'role'\s*,\s*)'?(${IDENTIFIER})`,
  'gi',
);
/** Each row is a statement that gives the role `$1` something that the user's own sessions have. */
const INHERITANCE = `SELECT format('ALTER ROLE %I BYPASSRLS', $1::text) WHERE current_setting('is_superuser')::bool
  UNION ALL SELECT format('ALTER ROLE %I SET %I FROM CURRENT', $1, name) FROM pg_settings
    WHERE source IN ('user', 'database user', 'client') AND (context = 'user' OR current_setting('is_superuser')::bool)
  UNION ALL SELECT format('GRANT %s ON DATABASE %I TO %I', privilege, current_database(), $1)
    FROM unnest('{CONNECT,TEMPORARY}'::text[]) AS privilege WHERE NOT has_database_privilege('public', current_database(), privilege)
  UNION ALL SELECT format('GRANT SET ON PARAMETER %I TO %I', name, $1) FROM pg_settings
    WHERE name IN ('session_replication_role', 'deadlock_timeout') AND name = ANY (string_to_array($2, '\n'))
      AND current_setting('is_superuser')::bool AND current_setting('server_version_num')::int >= 150000
  UNION ALL SELECT format('GRANT %I TO %I', rolname, $1) FROM pg_roles
    WHERE lower(rolname) = ANY (string_to_array($3, '\n')) AND pg_has_role(oid, 'MEMBER') AND NOT rolsuper`;
const SCHEMAS = `SELECT quote_ident(nspname) FROM pg_namespace
  WHERE oid IN (${EXTENSION_SCHEMAS}) OR lower(nspname) = ANY (string_to_array($1, '\n'))`;
const CHECKS: Readonly<Record<string, string>> = {
  TABLE: 'has_table_privilege',
  SEQUENCE: 'has_sequence_privilege',
  ROUTINE: 'has_function_privilege',
  DOMAIN: 'has_type_privilege',
  SCHEMA: 'has_schema_privilege',
};
const SCRAM_ITERATIONS = 4096;

/** Returns the login. Throws if the user may not create it. */
export async function createRole(
  admin: SqlClient,
  { name, script }: SandboxContext,
  { words }: Reach,
): Promise<SqlLogin> {
  const password = createPassword();
  const assumed = listAssumedRoles(script);
  // Before 3.2.3, Supabase's supautils crashes the server if the grantee is the keyword CURRENT_USER.
  const [user] = await queryColumn(admin, 'SELECT quote_ident(current_user)');
  await changeRoles(admin, [
    `CREATE ROLE ${name} LOGIN NOINHERIT PASSWORD '${toVerifier(password)}'`,
    `GRANT ${name} TO ${user}`,
    // The role is created only if it can be dropped again.
    `DROP OWNED BY ${name}`,
    ...(await queryColumn(admin, INHERITANCE, [name, [...words].join('\n'), assumed.join('\n')])),
  ]);
  return { user: name, password };
}

export function listAssumedRoles({ text }: Script): string[] {
  return Array.from(text.matchAll(ASSUMED_ROLE), ([, role = '']) => normalizeName(role));
}

/** Passes on those of the user's privileges that the file needs. Throws if the user cannot. */
export async function grantPrivileges(admin: SqlClient, role: string, reach: Reach): Promise<void> {
  for (const schema of await queryColumn(admin, SCHEMAS, [[...reach.schemas].join('\n')]))
    await grant(admin, role, 'USAGE', { kind: 'SCHEMA', identity: schema });
  for (const [object, uses] of reach.uses) {
    for (const privilege of new Set([...uses].map((use) => toPrivilege(object.kind, use))))
      await grant(admin, role, privilege, object);
    if (object.kind !== 'TABLE' || !uses.has('SELECT')) continue;
    const query = `SELECT 1 FROM pg_class, pg_roles WHERE pg_class.oid = $1::regclass AND rolname = $2 AND relrowsecurity AND NOT rolbypassrls`;
    if ((await queryColumn(admin, query, [object.identity, role])).length > 0)
      throw new Error(`the row security of ${object.identity} would show it other rows`);
  }
}

/** The role's sessions must have ended. */
export async function dropRole(admin: SqlClient, name: string): Promise<void> {
  const found = await queryColumn(admin, 'SELECT 1 FROM pg_roles WHERE rolname = $1', [name]);
  if (found.length > 0) await changeRoles(admin, [`DROP OWNED BY ${name}`, `DROP ROLE ${name}`]);
}

function toPrivilege(kind: string, use: Use): string {
  if (kind === 'ROUTINE') return 'EXECUTE';
  if (kind === 'DOMAIN' || (kind === 'SEQUENCE' && use === 'INSERT')) return 'USAGE';
  return use === 'LIKE' || (kind === 'SEQUENCE' && use !== 'UPDATE') ? 'SELECT' : use;
}

async function grant(
  admin: SqlClient,
  role: string,
  privilege: string,
  { kind, identity }: Pick<CatalogObject, 'kind' | 'identity'>,
): Promise<void> {
  const check = CHECKS[kind];
  const name = kind === 'SCHEMA' ? '$2::text::regnamespace::oid' : '$2::text';
  const query = `SELECT 1 WHERE ${check}(${name}, $3) AND NOT ${check}($1::name, ${name}, $3)`;
  const isMissing = async (): Promise<boolean> =>
    (await queryColumn(admin, query, [role, identity, privilege])).length > 0;
  if (!(await isMissing())) return;
  await changeRoles(admin, [`GRANT ${privilege} ON ${kind} ${identity} TO ${role}`]);
  // Without the grant option, GRANT only warns.
  if (await isMissing())
    throw new Error(`the user lacks ${privilege} WITH GRANT OPTION on ${identity}`);
}

/** Concurrent changes of one object's privileges would fail, so runs take turns. */
export async function changeRoles(admin: SqlClient, statements: readonly string[]): Promise<void> {
  await admin.query('BEGIN');
  try {
    await admin.query("SELECT pg_advisory_xact_lock(hashtext('hermes_sql'))");
    for (const statement of statements) await admin.query(statement);
  } finally {
    // After an error, this rolls back.
    await admin.query('COMMIT');
  }
}

/** The server may log the statement, so it receives only the verifier of RFC 5802. */
function toVerifier(password: string): string {
  const salt = randomBytes(16);
  const salted = pbkdf2Sync(password, salt, SCRAM_ITERATIONS, 32, 'sha256');
  const derive = (label: string): Buffer => createHmac('sha256', salted).update(label).digest();
  const storedKey = createHash('sha256').update(derive('Client Key')).digest('base64');
  return `SCRAM-SHA-256$${SCRAM_ITERATIONS}:${salt.toString('base64')}$${storedKey}:${derive('Server Key').toString('base64')}`;
}
