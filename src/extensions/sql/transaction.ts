/**
 * Sends the statements of one execution of a script as they are written, and adds what makes `--mode` the default
 * isolation level. A `-- transaction` without BEGIN is one transaction. Otherwise, a statement outside BEGIN commits by itself.
 */
import {
  type Execute,
  type Sandbox,
  type SandboxContext,
  toSetupError,
} from './sandbox/sandbox.ts';
import type { Dialect, SqlClient, SqlRows } from '../../cluster/target/sql-access.ts';
import { type BoundStatement, withLiterals } from './statement.ts';
import { BEGIN, END, SETS_LATER_LEVEL, SETS_SEARCH_PATH, SETTING } from './statement-kinds.ts';

/**
 * Runs one step of a transaction, which is a statement or the commit. `statements` are what a person would type for it.
 * The search for a schedule uses this to decide when each step runs.
 */
export type Stepper = (
  statements: readonly string[],
  run: () => Promise<SqlRows>,
) => Promise<SqlRows>;

export interface TransactionOptions {
  readonly client: SqlClient;
  readonly dialect: Dialect;
  readonly level: string;
  /** The statement that selects the sandbox in each of PostgreSQL's transactions. */
  readonly selection: string;
  /** All statements of the script, including those that this execution skips. */
  readonly script: readonly Pick<BoundStatement, 'code'>[];
  /** Whether it is a `-- script` section, whose statements outside BEGIN are sent without a transaction block. */
  readonly autocommits?: boolean;
  readonly execute: Execute;
  readonly step?: Stepper | undefined;
  /** Wraps each request that ends a transaction. With `autocommit`, the request is the whole transaction. */
  readonly end?: (how: Ending, request: () => Promise<SqlRows>) => Promise<SqlRows>;
}

export type Ending = 'commit' | 'autocommit' | 'rollback';

/** BEGIN releases MySQL's table locks, and does not outlast a COMMIT, so these scripts disable autocommit instead. */
const MANAGES_SESSION = /^(?:LOCK TABLES?|SET .*autocommit)\b/i;

export class Transaction {
  readonly #options: Required<TransactionOptions> & { readonly step: Stepper };
  readonly #isImplicit: boolean;
  readonly #managesSession: boolean;
  /** A `single` transaction ends after its statement, or after the last one of its batch. */
  #state: 'idle' | 'single' | 'open' = 'idle';
  #batch: number | undefined;
  #hasStarted = false;
  /** Whether the script has chosen PostgreSQL's default level or search path, which must not be overridden. */
  #ownsLevel = false;
  #ownsPath = false;

  constructor(options: TransactionOptions) {
    const { script, dialect, autocommits = false, step = (_, run) => run() } = options;
    this.#options = { end: (_, request) => request(), ...options, autocommits, step };
    this.#isImplicit = !autocommits && !script.some(({ code }) => BEGIN.test(code));
    this.#managesSession =
      dialect === 'mysql' &&
      script.some(({ code }) => MANAGES_SESSION.test(code) || (this.#isImplicit && END.test(code)));
  }

  async run(original: BoundStatement): Promise<SqlRows> {
    if (this.#state === 'single' && original.batch !== this.#batch) await this.#commitStep();
    const statement = this.#withLevel(original);
    const begin = this.#needsBegin(statement) ? [this.#formatBegin()] : [];
    const opening = [...this.#listSessionSettings(), ...begin];
    const selection = this.#listSessionSelection();
    this.#hasStarted = true;
    const shown = [...opening.map((each) => `${each};`), withLiterals(statement)];
    return this.#options.step(shown, async () => {
      for (const each of [...selection, ...opening]) await this.#options.client.query(each);
      if (begin.length > 0) await this.#enter(this.#isImplicit ? 'open' : 'single');
      return this.#send(statement);
    });
  }

  /** Whether the script has begun a transaction and not ended it. */
  get isOpen(): boolean {
    return this.#state === 'open';
  }

  async finish(): Promise<void> {
    if (this.#state !== 'idle' || this.#managesSession) await this.#commitStep();
    await this.restoreSession();
  }

  /** Must be called after the rollback if the script failed. */
  async restoreSession(): Promise<void> {
    if (!this.#managesSession) return;
    await this.#options.client.query('UNLOCK TABLES');
    await this.#options.client.query('SET autocommit = 1');
  }

  async #send(statement: BoundStatement): Promise<SqlRows> {
    const { code, batch } = statement;
    const { execute, end, dialect } = this.#options;
    const [isEnd, rollback, chain] = END.exec(code) ?? [];
    if (isEnd !== undefined) {
      this.#state = 'idle';
      const rows = await end(rollback ? 'rollback' : 'commit', () => execute(statement));
      if (chain !== undefined) await this.#enter('open');
      return rows;
    }
    if (BEGIN.test(code)) {
      // In MySQL, BEGIN commits the open transaction.
      const commits = dialect === 'mysql' && this.#state !== 'idle';
      const rows = await (commits ? end('commit', () => execute(statement)) : execute(statement));
      await this.#enter('open');
      return rows;
    }
    this.#ownsLevel ||= SETS_LATER_LEVEL[dialect].test(code);
    this.#ownsPath ||= /^SET (?!LOCAL)/i.test(code) && SETS_SEARCH_PATH.test(code);
    if (this.#state === 'idle' && SETTING[dialect].test(code)) return execute(statement);
    if (this.#state === 'idle') return end('autocommit', () => execute(statement));
    const rows = await execute(statement);
    this.#batch = batch;
    if (this.#state === 'single' && batch === undefined) await this.#commit();
    return rows;
  }

  #listSessionSettings(): string[] {
    const { dialect, level, autocommits } = this.#options;
    if (this.#hasStarted || (dialect === 'postgres' && !autocommits)) return [];
    const scope = dialect === 'mysql' ? 'SESSION' : 'SESSION CHARACTERISTICS AS';
    return [`SET ${scope} TRANSACTION ISOLATION LEVEL ${level.toUpperCase()}`];
  }

  /** Without a transaction block, the search path must belong to the session. */
  #listSessionSelection(): string[] {
    const { dialect, selection, autocommits } = this.#options;
    const isNeeded = autocommits && dialect === 'postgres' && !this.#hasStarted;
    return isNeeded ? [selection.replace('SET LOCAL', 'SET')] : [];
  }

  /** Except in a `-- script`, PostgreSQL needs a transaction for every statement, because the search path is local to it. */
  #needsBegin({ code, batch }: BoundStatement): boolean {
    if (this.#state !== 'idle' || BEGIN.test(code) || END.test(code)) return false;
    const { dialect, script, autocommits } = this.#options;
    if (autocommits && batch === undefined) return false;
    const choosesLevel = script.some((each) => SETS_LATER_LEVEL[dialect].test(each.code));
    // The level must be chosen before the transaction begins, and other settings may precede that statement.
    if (choosesLevel && SETTING[dialect].test(code) && !MANAGES_SESSION.test(code)) return false;
    return dialect === 'postgres' || this.#isImplicit;
  }

  #formatBegin(): string {
    if (this.#managesSession) return 'SET autocommit = 0';
    return `BEGIN${this.#formatLevel()}`;
  }

  #formatLevel(): string {
    const { dialect, level } = this.#options;
    return dialect === 'mysql' || this.#ownsLevel ? '' : ` ISOLATION LEVEL ${level.toUpperCase()}`;
  }

  #withLevel(statement: BoundStatement): BoundStatement {
    const { code, parts } = statement;
    const lacksLevel = this.#state === 'idle' && BEGIN.test(code) && !/ISOLATION/i.test(code);
    return lacksLevel ? { ...statement, parts: [...parts, this.#formatLevel()] } : statement;
  }

  /** A setting of the session would reach other applications through a pooler such as PgBouncer. */
  async #enter(state: 'single' | 'open'): Promise<void> {
    const { client, dialect, selection } = this.#options;
    const isNew = this.#state === 'idle';
    this.#state = state;
    if (isNew && dialect === 'postgres' && !this.#ownsPath) await client.query(selection);
  }

  #commit(): Promise<SqlRows> {
    this.#state = 'idle';
    return this.#options.end('commit', () => this.#options.client.query('COMMIT'));
  }

  #commitStep(): Promise<SqlRows> {
    return this.#options.step(['COMMIT;'], () => this.#commit());
  }
}

/** Runs the set-up by the same rules as a transaction. After an error, the caller must close the session. */
export async function runSetup(
  context: SandboxContext,
  { selection }: Sandbox,
  client: SqlClient,
  script: readonly BoundStatement[],
  send: Execute,
): Promise<void> {
  const execute: Execute = (statement) =>
    send(statement).catch((error: Error) => {
      throw toSetupError(context, statement, error);
    });
  const { dialect } = context.script;
  const level = 'read committed';
  const transaction = new Transaction({ client, dialect, level, selection, script, execute });
  for (const statement of script) await transaction.run(statement);
  await transaction.finish();
}
