/**
 * Runs a file in a private schema of the user's PostgreSQL database. Extensions are usually installed beside the user's
 * tables, so their schemas must be on the search path, and the other objects there must be kept out of reach.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../../base/user-error.ts';
import { listAllStatements } from '../script.ts';
import type { SqlClient, SqlLogin, SqlRows } from '../sql-access.ts';
import { type BoundStatement, scriptError } from '../statement.ts';
import { BEGIN, END, listNames, listTargets } from '../statement-kinds.ts';
import { runSetup } from '../transaction.ts';
import {
  type Connect,
  queryColumn,
  type Sandbox,
  type SandboxContext,
  sendAsWritten,
} from './sandbox.ts';

const EXTENSION_SCHEMAS = `SELECT oid FROM pg_namespace WHERE oid IN (SELECT extnamespace FROM pg_extension)
  AND nspname <> 'pg_catalog'`;
const NOT_IN_EXTENSION = "oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e')";
const USER_RELATIONS = `SELECT DISTINCT quote_ident(relname) FROM pg_class WHERE relnamespace IN (${EXTENSION_SCHEMAS})
  AND relkind <> 'c' AND lower(relname) = ANY (string_to_array($1, '\n')) AND ${NOT_IN_EXTENSION}`;
const USER_ROUTINES = `SELECT lower(proname) FROM pg_proc WHERE pronamespace IN (${EXTENSION_SCHEMAS}) AND ${NOT_IN_EXTENSION}
  EXCEPT SELECT proname FROM pg_proc WHERE pronamespace = 'pg_catalog'::regnamespace OR NOT ${NOT_IN_EXTENSION}`;
/** Creating, altering or dropping an object locks it exclusively. One that is older than the schema is the user's. */
const SCHEMA_AND_FOREIGN_LOCKS = `SELECT current_schema(), count(*) FROM pg_locks LEFT JOIN pg_class ON oid = relation
  WHERE pid = pg_backend_pid() AND mode = 'AccessExclusiveLock' AND locktype IN ('relation', 'object')
  AND (coalesce(relation, objid) < to_regnamespace($1)::oid
    OR relnamespace <> to_regnamespace($1)::oid AND relnamespace::regnamespace::text NOT LIKE 'pg\\_%')`;
/** These statements need no extension, and `IF EXISTS` must not find the user's object of that name. */
const NEEDS_NO_EXTENSION = /^(?:DROP|ALTER (?:TYPE|DOMAIN) \S+ (?:ADD VALUE|RENAME|DROP))\b/i;
const POLL_MS = 20;

export class PostgresSchema implements Sandbox {
  readonly login: SqlLogin;
  selection = '';
  readonly #context: SandboxContext;
  /** This schema precedes those of the extensions, and has an empty type for each table there that the file names. */
  readonly #shadow: string;
  #exists = false;

  constructor(context: SandboxContext) {
    this.#context = context;
    this.#shadow = `${context.name}_shadow`;
    this.login = { application: context.name };
  }

  async create(connect: Connect): Promise<void> {
    const { script, name } = this.#context;
    const client = await connect(this.login);
    const schemas = await queryColumn(
      client,
      `SELECT oid::regnamespace FROM (${EXTENSION_SCHEMAS}) AS schemas`,
    );
    this.selection = `SET LOCAL search_path = ${[name, this.#shadow, ...schemas].join(', ')}`;
    if (schemas.length > 0) await this.#rejectUserRoutines(client);
    this.#exists = true;
    await createSchema(client, this.#shadow).catch((error: Error) => {
      throw new UserError(
        `cannot create a schema for ${script.file}: ${error.message}`,
        'Grant the user CREATE on the database.',
      );
    });
    if (schemas.length === 0) return;
    for (const table of await queryColumn(client, USER_RELATIONS, [listWords(this.#context)]))
      await client.query(`CREATE TYPE ${this.#shadow}.${table} AS ()`);
  }

  async clear(connect: Connect): Promise<SqlClient> {
    const client = await connect(this.login);
    await client.query(`DROP SCHEMA IF EXISTS ${this.#context.name} CASCADE`);
    await createSchema(client, this.#context.name);
    return client;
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
    if (!NEEDS_NO_EXTENSION.test(statement.code)) return sendAsWritten(client, statement, script);
    await client.query(`SET LOCAL search_path = ${name}`);
    const rows = await sendAsWritten(client, statement, script);
    await client.query(this.selection);
    return rows;
  }

  async drop(connect: Connect): Promise<void> {
    if (!this.#exists) return;
    const { name } = this.#context;
    const client = await connect();
    // An idle connection of a pooler keeps the name of its last client.
    await terminate(client, `application_name LIKE '%${name}' AND xact_start IS NOT NULL`);
    await client.query(`DROP SCHEMA IF EXISTS ${name}, ${this.#shadow} CASCADE`);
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
      'To run the file in a temporary database, start its set-up with SET search_path = public;',
    );
  }

  async #rejectUserRoutines(client: SqlClient): Promise<void> {
    const { script } = this.#context;
    const routines = new Set(await queryColumn(client, USER_ROUTINES));
    const statements = listAllStatements(script);
    for (const target of statements.flatMap(({ code }) => listTargets(code)))
      if (/^CREATE/i.test(target)) for (const { name } of listNames(target)) routines.delete(name);
    for (const { code, line } of statements.filter(({ code }) => !/^DROP\b/i.test(code)))
      for (const [, name = ''] of code.matchAll(/(?<![.\w]"?)\b(\w+)"? ?\(/g))
        if (routines.has(name.toLowerCase()))
          throw scriptError(
            script.file,
            line,
            `the set-up does not create the function ${name}`,
            'To call one of your own, qualify its name.',
          );
  }
}

/** The grant keeps the schema on the search path after SET ROLE. */
export async function createSchema(client: SqlClient, name: string): Promise<void> {
  await client.query(`CREATE SCHEMA ${name}`);
  await client.query(`GRANT USAGE ON SCHEMA ${name} TO PUBLIC`);
}

/** Returns the words of the file in lower case, one per line, except where it only names an extension. */
export function listWords({ script }: SandboxContext): string {
  const names = listAllStatements(script)
    .filter(({ code }) => !/^\w+ (?:ON )?EXTENSION\b/i.test(code))
    .flatMap(({ code }) => listNames(code));
  return [...new Set(names.map(({ name }) => name))].join('\n');
}

/** A server notices that a client has left only after its statement, so a long one would keep its locks. */
export async function terminate(client: SqlClient, condition: string): Promise<void> {
  const query = `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE usename = session_user AND pid <> pg_backend_pid() AND ${condition}`;
  // Some compatible systems lack the function.
  while ((await queryColumn(client, query).catch(() => [])).length > 0) await sleep(POLL_MS);
}
