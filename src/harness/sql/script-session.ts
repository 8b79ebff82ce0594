/** Runs the parts of a SQL workload on one session, inside the run's own schema. */
import { WorkloadError } from '../../base/client-error.ts';
import { Definite, Unavailable } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Violation } from '../../checkers/properties/invariants.ts';
import type { NodeInfo } from '../target.ts';
import type { SqlValue } from './expression.ts';
import {
  bind,
  type BoundStatement,
  formatVariables,
  interpret,
  type Invocation,
  withLiterals,
  withPlaceholders,
} from './interpreter.ts';
import { type Script, scriptError, type Statement } from './script.ts';
import type { SqlAccess, SqlClient, SqlRows } from './sql-access.ts';

export interface ScriptContext {
  readonly script: Script;
  readonly access: SqlAccess<NodeInfo>;
  /** The name of the run's schema, which is a database in MySQL. */
  readonly schema: string;
}

/**
 * Runs one step of a transaction, which is a statement or the commit. `statements` are what a person would type for it.
 * The search for a schedule uses this to decide when each step runs.
 */
export type Stepper = (
  statements: readonly string[],
  run: () => Promise<SqlRows>,
) => Promise<SqlRows>;

const BEGIN = /^(?:BEGIN|START\s+TRANSACTION)\b/i;
const END = /^(?:COMMIT|END|(ROLLBACK|ABORT))(?:\s+(?:WORK|TRANSACTION))?$/i;
const MAX_ROWS = 10;
const GRANTS = {
  postgres: 'Grant the user CREATE on the database.',
  mysql: 'Grant the user all privileges on `hermes\\_%`.*.',
};

export class ScriptSession {
  readonly client: SqlClient;
  readonly #context: ScriptContext;
  /** A failover may lose the set-up of a key, so it is remembered only as long as the connection lasts. */
  readonly #preparedKeys = new Set<number>();
  #hasDatabase = false;

  constructor(context: ScriptContext, client: SqlClient) {
    this.#context = context;
    this.client = client;
  }

  /** Must be called after any session has dropped the schema. */
  forgetSchema(): void {
    this.#preparedKeys.clear();
    this.#hasDatabase = false;
  }

  async dropSchema(): Promise<void> {
    const { access, schema } = this.#context;
    await this.client.query(
      `DROP SCHEMA IF EXISTS ${schema}${access.dialect === 'postgres' ? ' CASCADE' : ''}`,
    );
  }

  /** Throws a `UserError` if the schema cannot be created or a set-up statement fails. */
  async createSchema(): Promise<void> {
    const { access, schema, script } = this.#context;
    await this.client.query(`CREATE SCHEMA ${schema}`).catch((error: Error) => {
      throw new UserError(
        `cannot create a schema for ${script.file}: ${error.message}`,
        GRANTS[access.dialect],
      );
    });
    await this.#inTransaction('read committed', async () => {
      await this.client.query('CREATE TABLE hermes_keys (id bigint PRIMARY KEY)');
      for (const statement of script.setup) await this.#execute(this.#bind(statement, 0), true);
    });
  }

  /** Runs the set-up of a key, unless another session has. The row in `hermes_keys` commits together with it. */
  async prepareKey(key: number): Promise<void> {
    const { access, script } = this.#context;
    if (script.keySetup.length === 0 || this.#preparedKeys.has(key)) return;
    const insert =
      access.dialect === 'postgres'
        ? `INSERT INTO hermes_keys VALUES (${key}) ON CONFLICT DO NOTHING`
        : `INSERT IGNORE INTO hermes_keys VALUES (${key})`;
    await this.#inTransaction('read committed', async () => {
      if ((await this.client.query(insert)).changed === 0) return;
      for (const statement of script.keySetup)
        await this.#execute(this.#bind(statement, key), true);
    });
    this.#preparedKeys.add(key);
  }

  /** Evaluates all invariants on one snapshot. */
  async findViolations(key: number): Promise<Violation[]> {
    const { access, script } = this.#context;
    // Under PostgreSQL's SERIALIZABLE, a plain snapshot may show a state that no serial order has.
    const level =
      access.dialect === 'postgres' && access.isolation === 'serializable'
        ? access.isolation
        : 'repeatable read';
    const violations: Violation[] = [];
    await this.#inTransaction(`${level}, READ ONLY`, async () => {
      for (const [name, statement] of script.invariants) {
        const { columns, rows } = await this.#execute(this.#bind(statement, key));
        if (columns === undefined || columns.length === 0)
          throw scriptError(script.file, statement.line, `the invariant ${name} must be a query`);
        if (rows.length > 0) violations.push([name, rows.length, columns, rows.slice(0, MAX_ROWS)]);
      }
    });
    return violations;
  }

  /**
   * Runs a transaction and returns its variables as text. A script with its own BEGIN commits each statement outside it
   * separately, as in pgbench. Throws `Definite` if nothing was committed.
   */
  async transact(invocation: Invocation, step: Stepper = (_, run) => run()): Promise<string> {
    const { access, script } = this.#context;
    const hasBegin = script.transactions
      .get(invocation.name)
      ?.some((each) => each.type === 'sql' && BEGIN.test(each.parts[0] ?? ''));
    const program = interpret(script, invocation);
    let [level, isOpen, isExplicit, mayHaveCommitted] = [access.isolation, false, !hasBegin, false];
    const end = async (word: string): Promise<SqlRows> => {
      const hadCommitted = mayHaveCommitted;
      mayHaveCommitted ||= word === 'COMMIT';
      [level, isOpen] = [access.isolation, false];
      return this.client.query(word).catch((error: unknown) => {
        if (['conflict', 'rejection'].includes(access.classify(error)))
          mayHaveCommitted = hadCommitted;
        throw error;
      });
    };
    try {
      let next = program.next();
      for (
        let result: SqlRows = { rows: [], changed: 0 };
        next.done !== true;
        next = program.next(result)
      ) {
        const statement = next.value;
        const text = statement.parts.join('?');
        const [isEnd, rollback] = END.exec(text) ?? [];
        if (BEGIN.test(text)) {
          isExplicit = true;
          level = /ISOLATION LEVEL (.*)$/is.exec(text)?.[1] ?? level;
        } else if (isEnd !== undefined) {
          const word = rollback === undefined ? 'COMMIT' : 'ROLLBACK';
          if (isOpen) await step([`${word};`], () => end(word));
          isExplicit = !hasBegin;
        } else {
          const opening =
            isOpen || !isExplicit ? [] : this.#beginStatements(level).map((each) => `${each};`);
          result = await step([...opening, withLiterals(statement)], async () => {
            if (!isOpen) await this.#begin(level);
            isOpen = true;
            const rows = await this.#execute(statement);
            if (!isExplicit) await end('COMMIT');
            return rows;
          });
        }
      }
      if (isOpen) await step(['COMMIT;'], () => end('COMMIT'));
      if (!mayHaveCommitted) throw new Definite('rolled back');
      return formatVariables(next.value);
    } catch (error) {
      throw await this.#abort(error, mayHaveCommitted);
    }
  }

  #bind(statement: Statement, key: number): BoundStatement {
    return bind(this.#context.script.file, statement, new Map<string, SqlValue>([['key', key]]));
  }

  #beginStatements(level: string): string[] {
    const characteristics = `ISOLATION LEVEL ${level.toUpperCase()}`;
    return this.#context.access.dialect === 'postgres'
      ? [`BEGIN ${characteristics}`]
      : [`SET TRANSACTION ${characteristics}`, 'BEGIN'];
  }

  async #begin(level: string): Promise<void> {
    const { access, schema } = this.#context;
    if (access.dialect === 'mysql' && !this.#hasDatabase) await this.client.query(`USE ${schema}`);
    this.#hasDatabase = true;
    for (const statement of this.#beginStatements(level)) await this.client.query(statement);
    // A setting of the session would reach other applications through a pooler such as PgBouncer.
    if (access.dialect === 'postgres') await this.client.query(`SET LOCAL search_path = ${schema}`);
  }

  /** Runs statements whose outcome is not part of the history. */
  async #inTransaction(level: string, use: () => Promise<void>): Promise<void> {
    try {
      await this.#begin(level);
      await use();
      await this.client.query('COMMIT');
    } catch (error) {
      throw await this.#abort(error, false);
    }
  }

  /** In the set-up, a violated constraint is a mistake too. */
  #execute(statement: BoundStatement, isSetup = false): Promise<SqlRows> {
    const { access, script } = this.#context;
    return this.client
      .query(withPlaceholders(statement, access.dialect), statement.values)
      .catch((error: Error) => {
        const kind = access.classify(error);
        const isMistake = kind === 'mistake' || (isSetup && kind === 'rejection');
        throw isMistake ? scriptError(script.file, statement.line, error.message) : error;
      });
  }

  /** Rolls back, and returns the error to report. */
  async #abort(error: unknown, mayHaveCommitted: boolean): Promise<unknown> {
    const kind = this.#context.access.classify(error);
    await this.client.query('ROLLBACK').catch(() => this.client.close());
    if (error instanceof WorkloadError || error instanceof Definite || mayHaveCommitted)
      return error;
    const { message } = error as Error;
    if (kind !== 'other')
      return new Definite(kind === 'conflict' ? 'serialization failure' : message);
    // The next connection finds the writable node.
    this.client.close();
    return new Unavailable(message);
  }
}
