/** Runs the transactions and the invariants of a SQL workload on one session. */
import { WorkloadError } from '../../base/client-error.ts';
import { Definite, Unavailable } from '../../base/operation.ts';
import { CONFLICTS, type Violation } from '../../checkers/properties/invariants.ts';
import { Effects } from './effects.ts';
import { interpret, type Invocation } from './interpreter.ts';
import { BYPASS_POLICIES } from './sandbox/postgres-policies.ts';
import { getErrorCode, toMistake, toSetupError } from './sandbox/sandbox.ts';
import type { Dialect, SqlClient, SqlRows } from '../../cluster/target/sql-access.ts';
import { bindKey, type BoundStatement, scriptError } from './statement.ts';
import { SESSION_LOCK } from './statement-kinds.ts';
import { type Stepper, Transaction } from './transaction.ts';
import type { Variables } from './value.ts';
import type { Workspace } from './workspace.ts';

const MAX_ROWS = 10;
const RELEASE_LOCKS: Readonly<Record<Dialect, string>> = {
  postgres: 'SELECT pg_advisory_unlock_all()',
  mysql: 'DO RELEASE_ALL_LOCKS()',
};
/** TiDB rejects READ ONLY with this error, unless `tidb_enable_noop_functions` is on. */
const NOT_SUPPORTED_YET = 1235;

export class ScriptSession {
  readonly client: SqlClient;
  isClosed = false;
  readonly #workspace: Workspace;
  /** A failover may lose the set-up of a key, so it is remembered only as long as the connection lasts. */
  readonly #preparedKeys = new Set<number>();
  #generation = 0;
  #hasDatabase = false;
  #supportsReadOnly = true;

  constructor(workspace: Workspace, client: SqlClient) {
    this.#workspace = workspace;
    this.client = client;
    void client.closed.then(() => (this.isClosed = true));
  }

  /** Returns whether the node has the whole of the current set-up, which a crash or a failover may have lost. */
  async hasSetup(): Promise<boolean> {
    const { keysTable, generation, context } = this.#workspace;
    try {
      await this.#begin('read committed');
      const { rows } = await this.client.query(
        `SELECT 1 FROM ${keysTable} WHERE id = ${-generation}`,
      );
      await this.client.query('COMMIT');
      return rows.length > 0;
    } catch (error) {
      const reported = await this.#abort(error, false);
      if (context.access.classify(error) === 'mistake') return false;
      throw reported;
    }
  }

  /** Runs the set-up of a key, unless another session has. The row in `hermes_keys` commits together with it. */
  async prepareKey(key: number): Promise<void> {
    const { context, sandbox, keysTable } = this.#workspace;
    const { keySetup, dialect } = context.script;
    this.#followGeneration();
    if (keySetup.length === 0 || this.#preparedKeys.has(key)) return;
    const insert =
      dialect === 'postgres'
        ? `INSERT INTO ${keysTable} VALUES (${key}) ON CONFLICT DO NOTHING`
        : `INSERT IGNORE INTO ${keysTable} VALUES (${key})`;
    await this.#inTransaction('read committed', async () => {
      if ((await this.client.query(insert)).changed === 0) return;
      for (const statement of keySetup.map((each) => bindKey(context.script, each, key)))
        await sandbox.send(this.client, statement).catch((error: Error) => {
          throw toSetupError(context, statement, error);
        });
    });
    this.#preparedKeys.add(key);
  }

  /** Evaluates all invariants on one snapshot. */
  findViolations(key: number): Promise<Violation[]> {
    const { context, isolation } = this.#workspace;
    const { script } = context;
    // Under PostgreSQL's SERIALIZABLE, a plain snapshot may show a state that no serial order has.
    const level =
      script.dialect === 'postgres' && isolation === 'serializable' ? isolation : 'repeatable read';
    return this.#inTransaction(`${level}, READ ONLY`, async () => {
      const violations: Violation[] = [];
      for (const [name, statement] of script.invariants) {
        const { columns, rows } = await this.#execute(bindKey(script, statement, key));
        if (columns === undefined || columns.length === 0)
          throw scriptError(script.file, statement.line, `the invariant ${name} must be a query`);
        if (rows.length > 0) violations.push([name, rows.length, columns, rows.slice(0, MAX_ROWS)]);
      }
      return violations;
    });
  }

  /** Runs a transaction. Throws `Definite` if it has certainly changed nothing. */
  async transact(invocation: Invocation, step?: Stepper): Promise<[Variables, Effects]> {
    const { context, sandbox } = this.#workspace;
    const { script } = context;
    const effects = new Effects(this.#workspace, this.client);
    const statements = (script.transactions.get(invocation.name) ?? []).filter(
      (each) => 'code' in each,
    );
    const autocommits = script.autocommitted.has(invocation.name);
    const transaction = new Transaction({
      client: this.client,
      dialect: script.dialect,
      level: this.#workspace.isolation,
      selection: sandbox.selection,
      script: statements,
      autocommits,
      execute: (statement) => effects.execute(statement, (each) => this.#execute(each)),
      step,
      // A deferred trigger runs at the commit, so its mistake belongs to the last statement.
      end: (how, request) =>
        effects.end(how, request).catch((error: Error) => this.#rethrow(error, statements.at(-1))),
    });
    try {
      await this.#selectDatabase();
      const program = interpret(script, invocation);
      let next = program.next();
      while (next.done !== true) next = program.next(await transaction.run(next.value));
      if (autocommits && transaction.isOpen)
        throw new WorkloadError(
          `${script.file}: the script ${invocation.name} ends inside a transaction.`,
          'Add COMMIT.',
        );
      await transaction.finish();
      await effects.finish();
      if (!effects.hasCommitted) throw new Definite('rolled back');
      return [next.value, effects];
    } catch (error) {
      const reported = await this.#abort(error, effects.mayHaveChanged);
      await transaction.restoreSession().catch(() => this.close());
      // The script has not reached the statement that releases its lock, for which all other sessions would wait.
      if (SESSION_LOCK.test(script.text))
        await this.client.query(RELEASE_LOCKS[script.dialect]).catch(() => this.close());
      throw reported;
    }
  }

  close(): void {
    this.isClosed = true;
    this.client.close();
  }

  #followGeneration(): void {
    if (this.#generation === this.#workspace.generation) return;
    this.#generation = this.#workspace.generation;
    this.#preparedKeys.clear();
    this.#hasDatabase = false;
  }

  async #selectDatabase(): Promise<void> {
    const { context, sandbox } = this.#workspace;
    this.#followGeneration();
    if (context.script.dialect === 'mysql' && !this.#hasDatabase)
      await this.client.query(sandbox.selection);
    this.#hasDatabase = true;
  }

  async #begin(characteristics: string): Promise<void> {
    const { context, sandbox } = this.#workspace;
    if (context.script.dialect === 'postgres') {
      await this.client.query(`BEGIN ISOLATION LEVEL ${characteristics}`);
      await this.client.query(sandbox.selection);
      if (this.#workspace.supplement.forcesPolicies) await this.client.query(BYPASS_POLICIES);
      return;
    }
    await this.#selectDatabase();
    const level = this.#supportsReadOnly ? characteristics : characteristics.split(',')[0];
    try {
      await this.client.query(`SET TRANSACTION ISOLATION LEVEL ${level}`);
    } catch (error) {
      if (getErrorCode(error) !== NOT_SUPPORTED_YET || !this.#supportsReadOnly) throw error;
      this.#supportsReadOnly = false;
      return this.#begin(characteristics);
    }
    await this.client.query('BEGIN');
  }

  /** Runs statements whose outcome is not part of the history. */
  async #inTransaction<T>(characteristics: string, use: () => Promise<T>): Promise<T> {
    try {
      await this.#begin(characteristics);
      const result = await use();
      await this.client.query('COMMIT');
      return result;
    } catch (error) {
      throw await this.#abort(error, false);
    }
  }

  #execute(statement: BoundStatement): Promise<SqlRows> {
    const { sandbox } = this.#workspace;
    if (/^USE\b/i.test(statement.code)) this.#hasDatabase = false;
    return sandbox
      .send(this.client, statement)
      .catch((error: Error) => this.#rethrow(error, statement));
  }

  #rethrow(error: Error, { line }: { readonly line: number } = { line: 0 }): never {
    const { access, script } = this.#workspace.context;
    throw access.classify(error) === 'mistake' ? toMistake(script, line, error) : error;
  }

  /** Rolls back, and returns the error to report. */
  async #abort(error: unknown, mayHaveChanged: boolean): Promise<unknown> {
    const kind = this.#workspace.context.access.classify(error);
    await this.client.query('ROLLBACK').catch(() => this.close());
    if (error instanceof WorkloadError || error instanceof Definite) return error;
    const message = CONFLICTS[kind] ?? (error as Error).message;
    if (mayHaveChanged) return kind in CONFLICTS ? new Error(`${message} after a commit`) : error;
    if (kind !== 'other') return new Definite(message);
    // The next connection finds the writable node.
    this.close();
    return new Unavailable(message);
  }
}
