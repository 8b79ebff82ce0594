/** What a target provides so that it can run a user's SQL workload. */
export interface SqlAccess<Node> {
  readonly dialect: Dialect;
  /** The isolation level of the target's mode, such as `read committed`. */
  readonly isolation: string;
  /** Replaces the target's `setup` and `teardown`, whose tables a SQL workload does not need. */
  setup?(nodes: readonly Node[], signal: AbortSignal): Promise<void>;
  /** Throws if writing to this new table would harm the deployment. */
  checkTable?(client: SqlClient, table: string, node: Node): Promise<void>;
  /** Opens a session on a node that accepts writes. `login` overrides the target's own settings. */
  open(node: Node, signal: AbortSignal, login?: SqlLogin): Promise<SqlClient>;
  /**
   * Classifies an error of a statement. A `mistake` is an error in the statement itself, and a `rejection` comes from a
   * constraint. After any of them except `other`, the transaction certainly did not commit.
   */
  classify(
    error: unknown,
  ): 'conflict' | 'deadlock' | 'lock-timeout' | 'rejection' | 'mistake' | 'other';
}

export type Dialect = 'postgres' | 'mysql';

export interface SqlLogin {
  readonly user?: string;
  readonly password?: string;
  readonly database?: string;
  /** Identifies the sessions of a run in PostgreSQL's `application_name`. */
  readonly application?: string;
  /** Further command-line options of a PostgreSQL session, such as `-c search_path=app`. */
  readonly options?: string;
}

export interface SqlClient {
  /** Executes one statement, with the dialect's placeholders for the parameters. */
  query(statement: string, parameters?: readonly SqlParameter[]): Promise<SqlRows>;
  /** Executes PostgreSQL's `COPY … FROM stdin` with this input. */
  copy?(statement: string, data: string): Promise<SqlRows>;
  close(): void;
  readonly closed: Promise<void>;
}

export type SqlParameter = number | string | boolean | null;

export interface SqlRows {
  readonly columns?: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
  /** For each row, the bytes of its binary values in hexadecimal, since their text in `rows` is only for display. */
  readonly hex?: readonly (readonly (string | undefined)[])[];
  /** The number of rows that the statement changed. */
  readonly changed: number;
}
