/**
 * Runs a file in MySQL databases of its own. If the file selects or defines databases, their names are redirected, and
 * the sessions use a temporary login that has no privileges anywhere else.
 */
import { randomBytes } from 'node:crypto';
import { UserError } from '../../../base/user-error.ts';
import { findEscape } from '../scope.ts';
import { listAllStatements } from '../script.ts';
import type { SqlClient, SqlLogin, SqlRows } from '../sql-access.ts';
import { type BoundStatement, scriptError, type Statement, toQuery } from '../statement.ts';
import { DEFINER, listQualifiers } from '../statement-kinds.ts';
import { runSetup } from '../transaction.ts';
import { Redirection } from './redirection.ts';
import {
  cannotIsolate,
  type Connect,
  getErrorCode,
  queryColumn,
  type Sandbox,
  type SandboxContext,
} from './sandbox.ts';

const GRANT = 'Grant the user ALL ON `hermes\\_%`.*';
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
  #exists = false;

  constructor(context: SandboxContext) {
    this.#context = context;
    this.#redirection = new Redirection(context, []);
  }

  async create(connect: Connect): Promise<void> {
    const { script, name } = this.#context;
    const admin = await connect();
    // A dump keeps the text of a trigger or a routine, which may name the database that it came from.
    const existing = (await queryColumn(admin, 'SHOW DATABASES')).map((each) => each.toLowerCase());
    const listSources = ({ code }: Statement): string[] =>
      /^CREATE/i.test(code) && DEFINER.test(code)
        ? listQualifiers(code).filter(
            (each) => existing.includes(each) && !each.endsWith('_schema'),
          )
        : [];
    const statements = listAllStatements(script);
    this.#redirection = new Redirection(this.#context, statements.flatMap(listSources));
    const escape = findEscape(script) ?? statements.find((each) => listSources(each).length > 0);
    if (escape !== undefined) await this.#restrict(connect, admin, escape);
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
    for (const database of this.#redirection.databases) {
      await client.query(`DROP DATABASE IF EXISTS ${database}`);
      await client.query(`CREATE DATABASE ${database}`);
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
        if (getErrorCode(error) !== NEEDS_SUPER || this.#account === undefined) throw error;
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

  async #restrict(connect: Connect, admin: SqlClient, escape: Statement): Promise<void> {
    const { script, node } = this.#context;
    await this.#createLogin(connect, admin).catch((error: Error) => {
      // The servers that hermes starts have neither accounts nor data of the user.
      const isDisposable = node.dataDir !== '' && node.service === undefined;
      const hasNoAccounts = getErrorCode(error) === OPTION_PREVENTS_STATEMENT;
      if (isDisposable && hasNoAccounts) return;
      const remedy = hasNoAccounts
        ? 'Use a server that checks privileges, or --target mariadb.'
        : `${GRANT} WITH GRANT OPTION, and CREATE USER ON *.*.`;
      throw cannotIsolate(script, escape, 'under a restricted login', error.message, remedy);
    });
  }

  async #createLogin(connect: Connect, admin: SqlClient): Promise<void> {
    const { name } = this.#context;
    // The prefix satisfies the usual password policies.
    const login = { user: name, password: `Aa1-${randomBytes(12).toString('hex')}`, database: '' };
    const [host] = await queryColumn(admin, "SELECT SUBSTRING_INDEX(CURRENT_USER(), '@', -1)");
    const account = `'${name}'@'${host}'`;
    await admin.query(`CREATE USER ${account} IDENTIFIED BY '${login.password}'`);
    this.#account = account;
    // An underscore is a wildcard in a grant, unless partial revokes are enabled.
    const { rows } = await admin.query("SHOW VARIABLES LIKE 'partial_revokes'");
    const underscore = rows[0]?.[1] === 'ON' ? '_' : '\\_';
    for (const database of this.#redirection.databases)
      await admin.query(`GRANT ALL ON \`${database.replaceAll('_', underscore)}\`.* TO ${account}`);
    const [current] = await queryColumn(await connect(login), 'SELECT CURRENT_USER()');
    if (!current?.startsWith(`${name}@`)) throw new Error(`the server logs it in as ${current}`);
    this.login = login;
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
