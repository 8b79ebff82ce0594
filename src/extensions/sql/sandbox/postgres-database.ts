/** Runs a file in a temporary PostgreSQL database, from which no name can reach the user's objects. */
import { listAllStatements } from '../script.ts';
import type { SqlClient, SqlLogin, SqlRows } from '../../../cluster/target/sql-access.ts';
import type { BoundStatement, Statement } from '../statement.ts';
import { listNames } from '../statement-kinds.ts';
import { createSchema, terminate } from './postgres-schema.ts';
import {
  cannotIsolate,
  type Connect,
  getErrorCode,
  queryColumn,
  type Sandbox,
  type SandboxContext,
  sendAsWritten,
  toSetupError,
  UNDEFINED,
} from './sandbox.ts';

const SCHEMAS = `SELECT quote_ident(nspname) FROM pg_namespace
  WHERE nspname NOT LIKE 'pg\\_%' AND nspname <> 'information_schema' ORDER BY nspname <> 'public', oid`;
/** Lists the extensions of the user's database, and whether each defines a word of the file. */
const EXTENSIONS = `SELECT quote_ident(extname), extnamespace::regnamespace,
    bool_or(type IN ('type', 'function', 'aggregate', 'operator class', 'view')
      AND substring(identity FROM '^[^.]*\\."?(\\w+)') = ANY (string_to_array($1, '\n')))
  FROM pg_extension JOIN pg_depend ON refobjid = pg_extension.oid AND deptype = 'e', pg_identify_object(classid, objid, 0)
  WHERE extname <> 'plpgsql' GROUP BY 1, 2`;
/** The options that copy the encoding and the locale of the user's database. The columns vary between versions. */
const LOCALE = `SELECT option || ' ' || quote_literal(value)
  FROM (SELECT to_jsonb(d) AS db FROM pg_database d WHERE datname = current_database()) AS d,
    LATERAL (VALUES ('ENCODING', current_setting('server_encoding')), ('LC_COLLATE', db->>'datcollate'), ('LC_CTYPE', db->>'datctype'),
      ('LOCALE_PROVIDER', '{"b": "builtin", "c": "libc", "i": "icu"}'::jsonb->>(db->>'datlocprovider')),
      (CASE db->>'datlocprovider' WHEN 'b' THEN 'BUILTIN_LOCALE' ELSE 'ICU_LOCALE' END, coalesce(db->>'datlocale', db->>'daticulocale')),
      ('ICU_RULES', db->>'daticurules')) AS options (option, value)
  WHERE value IS NOT NULL`;
/** `pg_dump --clean` drops objects that an empty database lacks, and a dump grants to roles that the server may lack. */
const OPTIONAL = /^(?:DROP|ALTER\b.* DROP|SELECT pg_catalog.lo_unlink|GRANT|REVOKE)\b/i;
const INSUFFICIENT_PRIVILEGE = '42501';
const REMEDY =
  'Grant the user CREATEDB (ALTER ROLE … CREATEDB), and let it connect to any database.';

export class PostgresDatabase implements Sandbox {
  login: SqlLogin;
  selection = '';
  readonly #context: SandboxContext;
  readonly #escape: Statement;
  #extensions: SqlRows['rows'] = [];
  #exists = false;

  constructor(context: SandboxContext, escape: Statement) {
    this.#context = context;
    this.#escape = escape;
    this.login = { database: context.name };
  }

  async create(connect: Connect): Promise<void> {
    const { script, name } = this.#context;
    const admin = await connect();
    try {
      await this.#createDatabase(admin);
      const [current] = await queryColumn(await connect(this.login), 'SELECT current_database()');
      if (current !== name) throw new Error(`the connection leads to the database ${current}`);
    } catch (error) {
      const { message } = error as Error;
      throw cannotIsolate(script, this.#escape, 'in a temporary database', message, REMEDY);
    }
    this.#extensions = (await admin.query(EXTENSIONS, [listWords(this.#context)])).rows;
  }

  /** DROP DATABASE forces a checkpoint and ends every session, so this drops the schemas instead if it may. */
  async clear(connect: Connect): Promise<SqlClient> {
    let client = await connect(this.login);
    try {
      const schemas = await queryColumn(client, SCHEMAS);
      if (schemas.length > 0) await client.query(`DROP SCHEMA ${schemas.join(', ')} CASCADE`);
      await client.query('SELECT lo_unlink(oid) FROM pg_largeobject_metadata');
      await createSchema(client, 'public');
    } catch (error) {
      // Before PostgreSQL 15, the owner of a database does not own its schema public.
      if (getErrorCode(error) !== INSUFFICIENT_PRIVILEGE) throw error;
      await this.drop(connect);
      await this.#createDatabase(await connect());
      client = await connect(this.login);
    }
    await createSchema(client, this.#context.name);
    return client;
  }

  /** Each statement commits separately, as in psql. */
  async load(client: SqlClient, statements: readonly BoundStatement[]): Promise<void> {
    await this.#copyExtensions(client);
    await client.query('SET synchronous_commit = off');
    for (const statement of statements)
      await this.send(client, statement).catch((error: Error) => {
        if (!this.#isHarmless(statement, error))
          throw toSetupError(this.#context, statement, error);
      });
    await client.query('RESET synchronous_commit');
    // A dump empties the search path, but the application's transactions use unqualified names.
    const chosen = await queryColumn(client, 'SELECT quote_ident(unnest(current_schemas(false)))');
    const path = new Set([...chosen, ...(await queryColumn(client, SCHEMAS))]);
    this.selection = `SET LOCAL search_path = ${[...path].join(', ')}`;
  }

  /** The schema public, and that of an extension, exist before the file creates them. */
  send(client: SqlClient, statement: BoundStatement): Promise<SqlRows> {
    const [first, ...rest] = statement.parts;
    const parts =
      typeof first === 'string' && /^CREATE SCHEMA \S+$/i.test(statement.code)
        ? [first.replace(/SCHEMA/i, '$& IF NOT EXISTS'), ...rest]
        : statement.parts;
    return sendAsWritten(client, { ...statement, parts }, this.#context.script);
  }

  async drop(connect: Connect): Promise<void> {
    if (!this.#exists) return;
    const admin = await connect();
    await terminate(admin, `usename = session_user AND datname = '${this.#context.name}'`);
    await admin.query(`DROP DATABASE IF EXISTS ${this.#context.name}`);
  }

  /** The dump of a single table omits the extensions that it needs. */
  async #copyExtensions(client: SqlClient): Promise<void> {
    const { setup } = this.#context.script;
    for (const [extension, schema, isUsed] of this.#extensions) {
      if (isUsed !== 't' || setup.some(({ code }) => createsExtension(code, extension))) continue;
      await client.query(`CREATE SCHEMA IF NOT EXISTS ${schema}`);
      // The match may be a coincidence. If the file does need the extension, its own statement fails.
      await client.query(`CREATE EXTENSION ${extension} SCHEMA ${schema} CASCADE`).catch(() => {});
    }
  }

  /** A dump also creates the extensions that only an administrator uses and may install, such as pg_stat_statements. */
  #isHarmless({ code }: BoundStatement, error: Error): boolean {
    if (OPTIONAL.test(code)) return UNDEFINED.has(getErrorCode(error));
    return this.#extensions.some(
      ([name, , isUsed]) => isUsed !== 't' && createsExtension(code, name),
    );
  }

  async #createDatabase(admin: SqlClient): Promise<void> {
    const options = (await queryColumn(admin, LOCALE)).join(' ');
    this.#exists = true;
    await admin.query(`CREATE DATABASE ${this.#context.name} TEMPLATE template0 ${options}`);
  }
}

/** Returns the words of the file in lower case, one per line, except where it only names an extension. */
function listWords({ script }: SandboxContext): string {
  const names = listAllStatements(script)
    .filter(({ code }) => !/^\w+ (?:ON )?EXTENSION\b/i.test(code))
    .flatMap(({ code }) => listNames(code));
  return [...new Set(names.map(({ name }) => name))].join('\n');
}

function createsExtension(code: string, name: string | null | undefined): boolean {
  return /^CREATE EXTENSION (?:IF NOT EXISTS )?(\S+)/i.exec(code)?.[1] === name;
}
