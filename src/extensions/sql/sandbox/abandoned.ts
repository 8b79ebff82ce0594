/** Removes the sandboxes of runs that were killed, and lists those that cannot be proved to be abandoned. */
import type { Dialect, SqlClient } from '../../../cluster/target/sql-access.ts';
import { changeRoles } from './postgres-role.ts';
import { queryColumn, queryRecords } from './sandbox.ts';
import { findCreatorState, SANDBOX_OBJECT } from './sandbox-name.ts';

/** These queries list the objects in the order in which they can be dropped. */
const OBJECTS: Readonly<Record<Dialect, readonly string[]>> = {
  postgres: [
    `SELECT nspname AS name, format('DROP SCHEMA %I CASCADE', nspname) AS statement FROM pg_namespace WHERE nspname ~ '^hermes_sql_'`,
    `SELECT datname AS name, format('DROP DATABASE %I', datname) AS statement FROM pg_database`,
    `SELECT rolname AS name, format(unnest('{DROP OWNED BY %I,DROP ROLE %I}'::text[]), rolname) AS statement FROM pg_roles`,
  ],
  mysql: [
    `SELECT schema_name AS name, concat('DROP DATABASE ', schema_name) AS statement FROM information_schema.schemata`,
    `SELECT user AS name, concat('DROP USER IF EXISTS ', user, '@', quote(host)) AS statement FROM mysql.user`,
    // A user who may create accounts need not be allowed to list them.
    `SELECT schema_name AS name, concat('DROP USER IF EXISTS ', schema_name, '@', quote(substring_index(current_user(), '@', -1))) AS statement
      FROM information_schema.schemata WHERE schema_name RLIKE '^hermes_sql_[^_]+$'
      AND 'CREATE USER' IN (SELECT privilege_type FROM information_schema.user_privileges)`,
  ],
};
const SESSIONS: Readonly<Record<Dialect, string>> = {
  postgres: `SELECT concat_ws(' ', datname, usename, application_name) FROM pg_stat_activity`,
  mysql: `SELECT concat_ws(' ', db, user) FROM information_schema.processlist`,
};
/** The objects outside the sandbox `$1` that CASCADE would drop with it. */
const DEPENDENTS = `SELECT pg_describe_object(classid, objid, 0)
  FROM pg_depend, pg_identify_object(refclassid, refobjid, 0) AS used, pg_identify_object(classid, objid, 0) AS dependent
  WHERE refobjid >= 16384 AND deptype IN ('n', 'a') AND used.schema ~ $1 AND coalesce(dependent.schema, dependent.identity) !~ $1`;

/** Returns a note for each sandbox that no run seems to use. The caller must close the session afterwards. */
export async function removeAbandoned(admin: SqlClient, dialect: Dialect): Promise<string[]> {
  const objects: Record<'name' | 'statement', string>[] = [];
  // The user may not be allowed to read a catalog, and a compatible system may lack it.
  for (const query of OBJECTS[dialect])
    objects.push(...(await queryRecords<(typeof objects)[0]>(admin, query, []).catch(() => [])));
  const sessions = (await queryColumn(admin, SESSIONS[dialect]).catch(() => [])).join();
  const notes: string[] = [];
  for (const [name, own] of Map.groupBy(objects, (each) => SANDBOX_OBJECT.exec(each.name)?.[1])) {
    if (name === undefined) continue;
    const creator = findCreatorState(name);
    const isIdle = !sessions.includes(name);
    if (creator === 'running' || (creator === 'unknown' && !isIdle)) continue;
    const statements = [...new Set(own.map(({ statement }) => statement))];
    const advice = `If no run uses it, remove it with "${statements.join('; ')}"`;
    notes.push(
      creator === 'exited' && isIdle
        ? await drop(admin, dialect, name, statements).then(
            () => `removed ${name}, which a killed run had left on the server`,
            (error: Error) => `cannot remove the abandoned ${name}: ${error.message}. ${advice}`,
          )
        : `${name} may have been left by a killed run. ${advice}`,
    );
  }
  return notes;
}

async function drop(
  admin: SqlClient,
  dialect: Dialect,
  name: string,
  statements: readonly string[],
): Promise<void> {
  if (dialect === 'mysql') await admin.query('SET lock_wait_timeout = 2, foreign_key_checks = 1');
  else if (!statements[0]?.startsWith('DROP DATABASE')) {
    const [dependent] = await queryColumn(admin, DEPENDENTS, [name]);
    if (dependent !== undefined) throw new Error(`${dependent} depends on it`);
    return changeRoles(admin, ["SET LOCAL lock_timeout = '2s'", ...statements]);
  }
  for (const statement of statements) await admin.query(statement);
}
