/** What a target provides so that it can run a user's SQL workload. */
export interface SqlAccess<Node> {
  readonly dialect: 'postgres' | 'mysql';
  /** The isolation level of the target's mode, such as `read committed`. */
  readonly isolation: string;
  /** Opens a session on a node that accepts writes. */
  open(node: Node, signal: AbortSignal): Promise<SqlClient>;
  /**
   * Classifies an error of a statement. After a `conflict` or a `rejection` by a constraint, the transaction certainly
   * did not commit. A `mistake` is an error in the statement itself.
   */
  classify(error: unknown): 'conflict' | 'rejection' | 'mistake' | 'other';
}

export interface SqlClient {
  /** Executes one statement, with the dialect's placeholders for the parameters. */
  query(statement: string, parameters?: readonly SqlParameter[]): Promise<SqlRows>;
  close(): void;
  readonly closed: Promise<void>;
}

export type SqlParameter = number | string | boolean | null;

export interface SqlRows {
  readonly columns?: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
  /** The number of rows that the statement changed. */
  readonly changed: number;
}
