/** Follows one execution of a script, to learn which of its lines changed rows that were then committed. */
import type { Execute } from './sandbox/sandbox.ts';
import type { SqlClient, SqlRows } from '../../cluster/target/sql-access.ts';
import type { BoundStatement } from './statement.ts';
import { WRITE } from './statement-kinds.ts';
import type { Ending } from './transaction.ts';
import type { Workspace } from './workspace.ts';
import { countWrites } from './writes.ts';

export class Effects {
  readonly changedLines = new Set<number>();
  /** The lines that ran a statement such as UPDATE, whether or not it matched a row. */
  readonly attemptedLines = new Set<number>();
  hasCommitted = false;
  readonly #workspace: Workspace;
  readonly #client: SqlClient;
  #pendingLines: number[] = [];
  /** The first line since the last commit that may have changed rows indirectly, and the server's count before it. */
  #baseline: { readonly line: number; readonly count: number } | undefined;
  #isInDoubt = false;
  /** Whether the current statement can commit by itself if it runs outside a transaction block. */
  #isProcedure = false;

  constructor(workspace: Workspace, client: SqlClient) {
    this.#workspace = workspace;
    this.#client = client;
  }

  /** If this is false, a script that fails now has had no effect. */
  get mayHaveChanged(): boolean {
    return this.#isInDoubt || this.changedLines.size > 0;
  }

  async execute(statement: BoundStatement, send: Execute): Promise<SqlRows> {
    const { line, code } = statement;
    const { indirectWrites, hasCounters } = this.#workspace;
    const isIndirect = indirectWrites.has(code);
    if (isIndirect && !hasCounters) this.#pendingLines.push(line);
    else if (isIndirect) this.#baseline ??= { line, count: await this.#count() };
    this.#isProcedure = /^(?:CALL|DO|BEGIN NOT ATOMIC)\b/i.test(code);
    const result = await send(statement);
    if (!WRITE.test(code)) return result;
    if (!isIndirect) this.attemptedLines.add(line);
    // MariaDB reports no count for a statement with RETURNING.
    if (result.changed > 0 || result.rows.length > 0) this.#pendingLines.push(line);
    return result;
  }

  async end(how: Ending, request: () => Promise<SqlRows>): Promise<SqlRows> {
    if (how === 'rollback') {
      this.#pendingLines = [];
      this.#baseline = undefined;
      return request();
    }
    if (how === 'commit') await this.#compareCounts();
    const wasInDoubt = this.#isInDoubt;
    this.#isInDoubt = true;
    const result = await request().catch(async (error: unknown) => {
      const isDefinite = this.#workspace.context.access.classify(error) !== 'other';
      const isPartial = isDefinite && how === 'autocommit' && (await this.#mayHaveCommittedPart());
      if (isDefinite && !isPartial) this.#isInDoubt = wasInDoubt;
      throw error;
    });
    // After an autocommit, the count is not read yet, because the script may still ask for ROW_COUNT().
    this.#isInDoubt = this.#baseline !== undefined;
    this.hasCommitted = true;
    this.#confirm();
    return result;
  }

  /** Must be called when the script has ended. */
  async finish(): Promise<void> {
    await this.#compareCounts();
    this.#confirm();
  }

  /** A procedure that fails may have committed some of its writes. */
  async #mayHaveCommittedPart(): Promise<boolean> {
    return this.#isProcedure && (await this.#count().catch(() => NaN)) !== this.#baseline?.count;
  }

  #confirm(): void {
    for (const line of this.#pendingLines.splice(0)) this.changedLines.add(line);
  }

  /** The counts also include direct changes, so they tell something only if there were none. */
  async #compareCounts(): Promise<void> {
    const baseline = this.#baseline;
    this.#baseline = undefined;
    if (baseline === undefined || this.#pendingLines.length > 0) return;
    if ((await this.#count()) > baseline.count) this.#pendingLines.push(baseline.line);
  }

  #count(): Promise<number> {
    return countWrites(this.#client, this.#workspace.context.script.dialect);
  }
}
