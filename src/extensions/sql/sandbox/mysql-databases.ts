/**
 * Runs a file in MySQL databases of its own, under a temporary login if the user can create one. If the file selects or
 * defines databases, their names are redirected, and the login has no privileges anywhere else.
 */
import { createHash } from 'node:crypto';
import { redact } from '../../../base/secrets.ts';
import { UserError } from '../../../base/user-error.ts';
import { findEscape } from '../scope.ts';
import { listAllStatements } from '../script.ts';
import type { SqlClient, SqlLogin, SqlRows } from '../../../cluster/target/sql-access.ts';
import {
  type BoundStatement,
  formatStatement,
  scriptError,
  type Statement,
  toQuery,
} from '../statement.ts';
import { DEFINER, listQualifiers } from '../statement-kinds.ts';
import { runSetup } from '../transaction.ts';
import { listExposed, readCatalog } from './mysql-catalog.ts';
import { Reach } from './reach.ts';
import { Redirection } from './redirection.ts';
import {
  cannotIsolate,
  type Connect,
  createPassword,
  getErrorCode,
  isDisposable,
  queryColumn,
  type Sandbox,
  type SandboxContext,
} from './sandbox.ts';

const GRANT = 'Grant the user ALL ON `hermes\\_%`.*';
const REMEDY = `${GRANT} WITH GRANT OPTION, CREATE USER ON *.*, and the grant option for the tables that the file uses.`;
const COLLATIONS =
  'SELECT lower(schema_name), default_collation_name FROM information_schema.schemata';
/** With a binary log, only an administrator may create a trigger or a function. */
const NEEDS_SUPER = 1419;
/** The events of a dump would not run on such a server anyway. */
const EVENTS_DISABLED = 1577;
const OPTION_PREVENTS_STATEMENT = 1290;

export class MysqlDatabases implements Sandbox {
  login: SqlLogin = {};
  selection = '';
  readonly #context: SandboxContext;
  #redirection: Redirection;
  /** The temporary account, once it exists. */
  #account: string | undefined;
  /** The collation that each of the run's databases inherits, which implies its character set. */
  #collations: readonly string[] = [];
  #exists = false;

  constructor(context: SandboxContext) {
    this.#context = context;
    this.#redirection = new Redirection(context, []);
  }

  async create(connect: Connect): Promise<void> {
    const { script, name } = this.#context;
    const admin = await connect();
    const catalog = await readCatalog(admin);
    // A dump keeps the text of a trigger or a routine, which may name the database that it came from.
    const listSources = ({ code }: Statement): string[] =>
      /^CREATE/i.test(code) && DEFINER.test(code)
        ? listQualifiers(code).filter(
            (each) => catalog.schemas.includes(each) && !each.endsWith('_schema'),
          )
        : [];
    const statements = listAllStatements(script);
    this.#redirection = new Redirection(this.#context, statements.flatMap(listSources));
    const escape = findEscape(script) ?? statements.find((each) => listSources(each).length > 0);
    const reach = new Reach(script, catalog);
    const redirect = (each: Statement): string =>
      this.#redirection.apply(each.code, formatStatement(each));
    await reach.follow(
      statements.map((each) => ({ line: each.line, text: redirect(each) })),
      escape === undefined,
    );
    await this.#restrict(connect, admin, reach, escape);
    await this.#readCollations(admin);
    await admin.query(`CREATE DATABASE ${name}`).catch((error: Error) => {
      throw new UserError(
        `cannot create a database for ${script.file}: ${error.message}`,
        `${GRANT}.`,
      );
    });
    this.#exists = true;
  }

  async clear(connect: Connect): Promise<SqlClient> {
    const client = await connect(this.login);
    for (const [i, database] of this.#redirection.databases.entries()) {
      await client.query(`DROP DATABASE IF EXISTS ${database}`);
      await client.query(`CREATE DATABASE ${database} COLLATE ${this.#collations[i]}`);
    }
    await client.query(`USE ${this.#context.name}`);
    return client;
  }

  load(client: SqlClient, statements: readonly BoundStatement[], connect: Connect): Promise<void> {
    const { script, name } = this.#context;
    this.selection = `USE ${name}`;
    return runSetup(this.#context, this, client, statements, async (statement) => {
      const rows = await this.send(client, statement).catch(async (error: unknown) => {
        if (getErrorCode(error) === EVENTS_DISABLED) return { rows: [], changed: 0 };
        if (getErrorCode(error) !== NEEDS_SUPER || this.login.user === undefined) throw error;
        return this.#defineAsAdmin(await connect(), client, statement);
      });
      const [current = ''] = await queryColumn(client, 'SELECT DATABASE()');
      if (!this.#redirection.databases.includes(current))
        throw scriptError(script.file, statement.line, "the statement left the run's database");
      this.selection = `USE ${current}`;
      return rows;
    });
  }

  send(client: SqlClient, statement: BoundStatement): Promise<SqlRows> {
    const [text, values] = toQuery(statement, 'mysql');
    return client.query(this.#redirection.apply(statement.code, text), values);
  }

  async drop(connect: Connect): Promise<void> {
    const admin = await connect();
    if (this.#exists) {
      // Without privileges, only the same login can see and end the run's sessions.
      const owner = await connect(this.login).catch(() => admin);
      const sessions = `SELECT id FROM information_schema.processlist WHERE db LIKE '${this.#context.name}%'`;
      for (const id of await queryColumn(owner, sessions))
        await owner.query(`KILL ${id}`).catch(() => {});
      for (const database of this.#redirection.databases)
        await admin.query(`DROP DATABASE IF EXISTS ${database}`);
    }
    if (this.#account !== undefined) await admin.query(`DROP USER IF EXISTS ${this.#account}`);
    this.#exists = false;
  }

  /** Without a login, the file runs as the user, but only if it can reach nothing that it must not change. */
  async #restrict(
    connect: Connect,
    admin: SqlClient,
    reach: Reach,
    escape: Statement | undefined,
  ): Promise<void> {
    const { script, node } = this.#context;
    const listRisks = async (login?: SqlLogin): Promise<string[]> =>
      reach.dependsOnPrivileges ? listExposed(await connect(login)) : [];
    if (isDisposable(node) && (await listRisks()).length === 0) return;
    let exposed: string[];
    try {
      const login = await this.#createLogin(connect, admin);
      exposed = await listRisks(login);
      if (escape === undefined) await this.#grantPrivileges(admin, reach);
      this.login = login;
    } catch (error) {
      const cause = redact((error as Error).message);
      const hasNoAccounts = getErrorCode(error) === OPTION_PREVENTS_STATEMENT;
      const remedy = hasNoAccounts
        ? 'Use a server that checks privileges, or --target mariadb.'
        : REMEDY;
      if (escape !== undefined)
        throw cannotIsolate(script, escape, 'under a restricted login', cause, remedy);
      return reach.requireConfined(await listRisks(), { cause, remedy });
    }
    reach.requireConfined(exposed);
  }

  async #createLogin(connect: Connect, admin: SqlClient): Promise<SqlLogin> {
    const { name } = this.#context;
    const login = { user: name, password: createPassword(), database: '' };
    const [host] = await queryColumn(admin, "SELECT SUBSTRING_INDEX(CURRENT_USER(), '@', -1)");
    const account = `'${name}'@'${host}'`;
    // MariaDB logs the statement as it is, so it receives a hash. MySQL rejects that, but masks the password itself.
    await admin
      .query(`CREATE USER ${account} IDENTIFIED BY PASSWORD '${hashPassword(login.password)}'`)
      .catch(() => admin.query(`CREATE USER ${account} IDENTIFIED BY '${login.password}'`));
    this.#account = account;
    // An underscore is a wildcard in a grant, unless partial revokes are enabled.
    const { rows } = await admin.query("SHOW VARIABLES LIKE 'partial_revokes'");
    const underscore = rows[0]?.[1] === 'ON' ? '_' : '\\_';
    for (const database of this.#redirection.databases)
      await admin.query(`GRANT ALL ON \`${database.replaceAll('_', underscore)}\`.* TO ${account}`);
    const [current] = await queryColumn(await connect(login), 'SELECT CURRENT_USER()');
    if (!current?.startsWith(`${name}@`)) throw new Error(`the server logs it in as ${current}`);
    return login;
  }

  async #grantPrivileges(admin: SqlClient, { uses }: Reach): Promise<void> {
    for (const [{ identity }, used] of uses) {
      const privileges = [...used].map((use) => (use === 'LIKE' ? 'SELECT' : use));
      await admin.query(`GRANT ${privileges.join()} ON ${identity} TO ${this.#account}`);
    }
    // This only shows transactions and locks, which a file may observe.
    if (/innodb_/i.test(this.#context.script.text))
      await admin.query(`GRANT PROCESS ON *.* TO ${this.#account}`).catch(() => {});
  }

  /** A database that replaces an existing one has its collation, and any other that of the database in the URL. */
  async #readCollations(admin: SqlClient): Promise<void> {
    const [usual = ''] = await queryColumn(admin, 'SELECT @@collation_database');
    const { rows } = await admin.query(COLLATIONS);
    const { databases, originals } = this.#redirection;
    this.#collations = databases.map(
      (_, i) => rows.find(([name]) => name === originals[i])?.[1] ?? usual,
    );
  }

  /** A definition executes nothing, and its body later runs with the privileges of the temporary account. */
  async #defineAsAdmin(
    admin: SqlClient,
    client: SqlClient,
    statement: BoundStatement,
  ): Promise<SqlRows> {
    const [mode] = await queryColumn(client, 'SELECT @@sql_mode');
    await admin.query(`SET sql_mode = '${mode}'`);
    await admin.query(this.selection);
    const text = this.#redirection.apply(statement.code, toQuery(statement, 'mysql')[0]);
    const definer = /^CREATE/i.test(statement.code) ? `DEFINER = ${this.#account} ` : '';
    return admin.query(text.replace(/\b(?:TRIGGER|FUNCTION)\b/i, `${definer}$&`));
  }
}

/** Returns the hash of the plugin mysql_native_password. */
function hashPassword(password: string): string {
  const digest = createHash('sha1').update(password).digest();
  return `*${createHash('sha1').update(digest).digest('hex').toUpperCase()}`;
}
