/**
 * Runs a file in a private schema of the user's PostgreSQL database, as a temporary role if the user can create one.
 * Extensions are usually installed beside the user's tables, so their schemas must be on the search path, and the other
 * objects there must be hidden.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../../base/user-error.ts';
import { definesTable } from '../references.ts';
import { isSkipped } from '../scope.ts';
import { listAllStatements } from '../script.ts';
import type { SqlClient, SqlLogin, SqlRows } from '../../../cluster/target/sql-access.ts';
import { type BoundStatement, formatStatement, scriptError } from '../statement.ts';
import { BEGIN, END } from '../statement-kinds.ts';
import { runSetup } from '../transaction.ts';
import {
  EXTENSION_SCHEMAS,
  HIDES_RELATION,
  HIDES_ROUTINE,
  listExposed,
  readCatalog,
} from './postgres-catalog.ts';
import { createRole, dropRole, grantPrivileges } from './postgres-role.ts';
import { Reach } from './reach.ts';
import {
  type Connect,
  isDisposable,
  queryColumn,
  type Sandbox,
  type SandboxContext,
  sendAsWritten,
  USE_DATABASE,
} from './sandbox.ts';

/** Each row is a statement that hides a relation among the names `$2`, or a routine among `$3`, in the schema `$1`. */
const SHADOWS = `SELECT format('CREATE TYPE %I.%I AS ()', $1::text, relname) FROM pg_class
    WHERE relnamespace IN (${EXTENSION_SCHEMAS}) AND ${HIDES_RELATION}
    AND lower(relname) = ANY (string_to_array($2, '\n'))
  UNION SELECT format('CREATE OR REPLACE %s %I.%I(%s) %s LANGUAGE plpgsql AS %L',
      CASE prokind WHEN 'p' THEN 'PROCEDURE' ELSE 'FUNCTION' END, $1, proname, pg_get_function_arguments(oid),
      'RETURNS ' || pg_get_function_result(oid), format('BEGIN RAISE undefined_function USING MESSAGE = %L; END',
        format('the set-up does not create the function %s; to call your own, qualify its name', oid::regprocedure)))
    FROM pg_proc WHERE pronamespace IN (${EXTENSION_SCHEMAS}) AND ${HIDES_ROUTINE}
    AND lower(proname) = ANY (string_to_array($3, '\n'))`;
/** The statements that make the defaults in the schema `$1` use copies of the user's sequences, at the same positions. */
const SEQUENCE_COPIES = `SELECT format('CREATE SEQUENCE IF NOT EXISTS %s INCREMENT %s MINVALUE %s MAXVALUE %s START %s',
      copy, increment_by, min_value, max_value, coalesce(last_value + increment_by, start_value)),
    format('ALTER TABLE ONLY %s ALTER %I SET DEFAULT %s', adrelid::regclass, attname,
      replace(pg_get_expr(adbin, adrelid), quote_literal(refobjid::regclass), quote_literal(copy)))
  FROM pg_attrdef d JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum JOIN pg_class t ON t.oid = adrelid
    JOIN pg_depend ON classid = d.tableoid AND objid = d.oid JOIN pg_class s ON s.oid = refobjid AND refclassid = s.tableoid
    JOIN pg_namespace n ON n.oid = s.relnamespace JOIN pg_sequences ON schemaname = nspname AND sequencename = s.relname,
    format('%I.%I', $1::text, s.relname) AS copy
  WHERE t.relnamespace IN ($1::regnamespace, pg_my_temp_schema()) AND s.relnamespace NOT IN ($1::regnamespace, t.relnamespace)`;
/** Creating, altering or dropping an object locks it exclusively. One that is older than the schema is the user's. */
const SCHEMA_AND_FOREIGN_LOCKS = `SELECT current_schema(), count(*) FROM pg_locks LEFT JOIN pg_class ON oid = relation
  WHERE pid = pg_backend_pid() AND mode = 'AccessExclusiveLock' AND locktype IN ('relation', 'object')
  AND (coalesce(relation, objid) < to_regnamespace($1)::oid
    OR relnamespace <> to_regnamespace($1)::oid AND relnamespace::regnamespace::text NOT LIKE 'pg\\_%')`;
/** These statements need no extension, and `IF EXISTS` must not find the user's object of that name. */
const NEEDS_NO_EXTENSION = /^(?:DROP|ALTER (?:TYPE|DOMAIN) \S+ (?:ADD VALUE|RENAME|DROP))\b/i;
const POLL_MS = 20;
const REMEDY = `Grant the user CREATEROLE (ALTER ROLE … CREATEROLE) and the grant option for the objects that the file uses, on a server that lets new roles log in. ${USE_DATABASE}`;

export class PostgresSchema implements Sandbox {
  login: SqlLogin;
  selection = '';
  reachedCode: Iterable<string> = [];
  readonly #context: SandboxContext;
  /** This schema precedes those of the extensions, and has a placeholder for each object there that the run could name. */
  readonly #shadow: string;
  #exists = false;
  #mayHaveRole = false;

  constructor(context: SandboxContext) {
    this.#context = context;
    this.#shadow = `${context.name}_shadow`;
    this.login = { application: context.name };
  }

  async create(connect: Connect): Promise<void> {
    const { script, name } = this.#context;
    const admin = await connect(this.login);
    const schemas = await queryColumn(
      admin,
      `SELECT oid::regnamespace FROM (${EXTENSION_SCHEMAS}) AS schemas`,
    );
    const path = [name, this.#shadow, ...schemas].join(',');
    this.selection = `SET LOCAL search_path = ${path}`;
    const reach = await findReach(admin, this.#context);
    this.reachedCode = reach.routines;
    this.#exists = true;
    await createSchema(admin, this.#shadow).catch((error: Error) => {
      throw new UserError(
        `cannot create a schema for ${script.file}: ${error.message}`,
        'Grant the user CREATE on the database.',
      );
    });
    await this.#restrict(connect, admin, reach);
    if (script.autocommitted.size > 0) await this.#pinSearchPath(connect, path);
    if (schemas.length > 0) await this.#hideUserObjects(admin, reach);
  }

  async clear(connect: Connect): Promise<SqlClient> {
    const { name } = this.#context;
    const admin = await connect({ application: name });
    await admin.query(`DROP SCHEMA IF EXISTS ${name} CASCADE`);
    await createSchema(admin, name);
    if (this.login.user === undefined) return admin;
    await admin.query(`GRANT CREATE ON SCHEMA ${name} TO ${name}`);
    return connect(this.login);
  }

  load(client: SqlClient, statements: readonly BoundStatement[]): Promise<void> {
    return runSetup(this.#context, this, client, statements, async (statement) => {
      const rows = await this.send(client, statement);
      if (!BEGIN.test(statement.code) && !END.test(statement.code))
        await this.#requireConfined(client, statement);
      return rows;
    });
  }

  async send(client: SqlClient, statement: BoundStatement): Promise<SqlRows> {
    const { script, name } = this.#context;
    const hidesExtensions = NEEDS_NO_EXTENSION.test(statement.code);
    // A file with a `-- script` has its sessions to itself, and may be outside a transaction block.
    const set = script.autocommitted.size > 0 ? 'SET' : 'SET LOCAL';
    if (hidesExtensions) await client.query(`${set} search_path = ${name}`);
    const rows = await sendAsWritten(client, statement, script);
    if (hidesExtensions) await client.query(this.selection.replace('SET LOCAL', set));
    if (definesTable(statement.code) && /\bLIKE\b|nextval/i.test(statement.code))
      for (const copy of (await client.query(SEQUENCE_COPIES, [name])).rows.flat())
        await client.query(copy ?? '');
    return rows;
  }

  async drop(connect: Connect): Promise<void> {
    if (!this.#exists) return;
    const { name } = this.#context;
    const client = await connect();
    // An idle connection of a pooler keeps the name of its last client.
    await terminate(
      client,
      `usename = session_user AND application_name LIKE '%${name}' AND xact_start IS NOT NULL OR usename = '${name}'`,
    );
    await client.query(`DROP SCHEMA IF EXISTS ${name}, ${this.#shadow} CASCADE`);
    if (this.#mayHaveRole) await dropRole(client, name);
  }

  /** Without a role, the file runs as the user, but only if it can reach nothing that it must not change. */
  async #restrict(connect: Connect, admin: SqlClient, reach: Reach): Promise<void> {
    const { name, node } = this.#context;
    if (isDisposable(node) && (await listExposed(admin)).length === 0) return;
    const listRisks = async (client: SqlClient): Promise<string[]> =>
      reach.dependsOnPrivileges ? listExposed(client) : [];
    let exposed: string[];
    try {
      this.#mayHaveRole = true;
      const login = { ...this.login, ...(await createRole(admin, this.#context, reach)) };
      const client = await connect(login);
      const [current] = await queryColumn(client, 'SELECT session_user');
      if (current !== name) throw new Error(`the server logs it in as ${current}`);
      exposed = await listRisks(client);
      await grantPrivileges(admin, name, reach);
      this.login = login;
    } catch (error) {
      return reach.requireConfined(await listRisks(admin), {
        cause: (error as Error).message,
        remedy: REMEDY,
      });
    }
    reach.requireConfined(exposed);
  }

  async #hideUserObjects(admin: SqlClient, { words, calls }: Reach): Promise<void> {
    const names = [words, calls].map((each) => [...each].join('\n'));
    await admin.query('BEGIN');
    // PL/pgSQL rejects some signatures that other languages accept.
    await admin.query('SET LOCAL check_function_bodies = off');
    for (const statement of await queryColumn(admin, SHADOWS, [this.#shadow, ...names]))
      await admin.query(statement);
    await admin.query('COMMIT');
  }

  /** A pooler would run each statement of a `-- script` in any of its sessions, whose search path leads to the user's tables. */
  async #pinSearchPath(connect: Connect, path: string): Promise<void> {
    this.login = { ...this.login, options: `-c search_path=${path.replaceAll(/[\s\\]/g, '\\$&')}` };
    const [actual] = await connect(this.login).then(
      (client) => queryColumn(client, 'SHOW search_path'),
      (error: Error) => [error.message],
    );
    if (actual !== path)
      throw new UserError(
        `${this.#context.script.file} has a "-- script" section, which needs a session of its own, but its search path was not accepted: ${actual}`,
        'Connect to the server directly, not through a pooler.',
      );
  }

  /** The error makes the caller roll the statement back. */
  async #requireConfined(client: SqlClient, { line }: BoundStatement): Promise<void> {
    const { script, name } = this.#context;
    const [schema, locks] = (await client.query(SCHEMA_AND_FOREIGN_LOCKS, [name])).rows[0] ?? [];
    if (schema === name && locks === '0') return;
    throw scriptError(
      script.file,
      line,
      `the statement ${schema === name ? 'changed an object outside' : 'left'} the run's schema, so it was rolled back`,
      USE_DATABASE,
    );
  }
}

async function findReach(admin: SqlClient, { script }: SandboxContext): Promise<Reach> {
  await admin.query('BEGIN');
  await admin.query("SET LOCAL search_path = ''");
  const reach = new Reach(script, await readCatalog(admin));
  const statements = listAllStatements(script).filter(
    (each) => !isSkipped(each, 'postgres') || !script.setup.includes(each),
  );
  await reach.follow(statements.map((each) => ({ line: each.line, text: formatStatement(each) })));
  await admin.query('COMMIT');
  return reach;
}

/** The grant keeps the schema on the search path after SET ROLE. */
export async function createSchema(client: SqlClient, name: string): Promise<void> {
  await client.query(`CREATE SCHEMA ${name}`);
  await client.query(`GRANT USAGE ON SCHEMA ${name} TO PUBLIC`);
}

/** A server notices that a client has left only after its statement, so a long one would keep its locks. */
export async function terminate(client: SqlClient, condition: string): Promise<void> {
  const query = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE pid <> pg_backend_pid() AND (${condition})`;
  // Some compatible systems lack the function.
  while ((await queryColumn(client, query).catch(() => [])).length > 0) await sleep(POLL_MS);
}
