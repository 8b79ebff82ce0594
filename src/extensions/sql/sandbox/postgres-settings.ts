/** A temporary role or database inherits nothing from `ALTER ROLE … SET` and `ALTER DATABASE … SET`. */
import type { SqlClient } from '../../../cluster/target/sql-access.ts';
import type { Script } from '../script.ts';
import { IDENTIFIER, normalizeName } from '../statement-kinds.ts';
import { type Connect, queryColumn, type Sandbox } from './sandbox.ts';

/** `pg_settings` omits custom options. The settings of a superuser concern the server's operation, with one exception. */
const NAMES = `SELECT key FROM (SELECT lower(split_part(unnest(setconfig), '=', 1)) AS key FROM pg_db_role_setting
      WHERE setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = session_user))
      AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    UNION SELECT unnest(string_to_array($1, ' '))) AS keys LEFT JOIN pg_settings ON lower(name) = key
  WHERE coalesce(context = 'user' OR name = 'session_replication_role', key LIKE '%.%')
    AND key NOT IN ('search_path', 'application_name', 'client_encoding', 'default_tablespace', 'default_transaction_read_only')`;
const DUMPED = new RegExp(`^ALTER DATABASE (?:${IDENTIFIER}) SET (([\\w."]+)(?: TO | ?=).*)`, 'i');

/**
 * Adds the settings that the sandbox's sessions lack to its login, because only a superuser may store a custom option.
 * Returns the names of those that still differ. The values may be secret.
 */
export async function copySettings(
  sandbox: Sandbox,
  { setup }: Script,
  connect: Connect,
): Promise<string[]> {
  const dumped = new Map(
    setup.flatMap(({ code }) => {
      const [, assignment, name = ''] = DUMPED.exec(code) ?? [];
      return assignment === undefined ? [] : [[normalizeName(name), assignment] as const];
    }),
  );
  const admin = await connect();
  // Some compatible systems lack the catalog.
  const names = await queryColumn(admin, NAMES, [[...dumped.keys()].join(' ')]).catch(() => []);
  if (names.length === 0) return [];
  const client = await connect(sandbox.login);
  const missing: string[] = [];
  for (const name of names) {
    const value = await read(admin, name, dumped.get(name));
    if (value === (await read(client, name))) continue;
    const option = `${name}=${value ?? ''}`.replaceAll(/[\s\\]/g, '\\$&');
    const login = { ...sandbox.login, options: `${sandbox.login.options ?? ''} -c ${option}` };
    const probe = await connect(login).catch(() => undefined);
    if (probe !== undefined && value === (await read(probe, name))) sandbox.login = login;
    else missing.push(name);
    probe?.close();
  }
  return missing;
}

/** Returns undefined if the setting does not exist, or if the session may not read or assign it. */
async function read(
  client: SqlClient,
  name: string,
  assignment?: string,
): Promise<string | undefined> {
  await client.query('BEGIN');
  try {
    if (assignment !== undefined) await client.query(`SET LOCAL ${assignment}`);
    return (await queryColumn(client, 'SELECT current_setting($1)', [name]))[0];
  } catch {
    return undefined;
  } finally {
    await client.query('ROLLBACK');
  }
}
