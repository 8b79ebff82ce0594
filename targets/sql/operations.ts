/**
 * Implements the operations in SQL, on a table `(id varchar(99) primary key, val text)`. A register holds a number. A
 * list holds its elements with a comma after each, so that an append needs no read.
 */
import {
  type Client,
  Definite,
  type Op,
  type Outcome,
  Unavailable,
  type Value,
} from '../../src/harness/target-api.ts';
import { type SqlConnection, SqlError, type SqlSession } from './connection.ts';

/** Identifies the table and the key prefix of a run. */
export interface SqlKeys {
  readonly table: string;
  /** The name of the run, which prefixes each key. */
  readonly run: string;
  /** A comment that precedes each SELECT, to tell a proxy where to send it. */
  readonly routing?: string;
}

export interface Dialect extends SqlKeys {
  /** The clause of an `INSERT` that updates an existing row, up to the assignment. */
  readonly onConflictUpdate: string;
  /** The clause of an `INSERT` that leaves an existing row unchanged. */
  readonly onConflictIgnore: string;
  /** The statement that begins a transaction. */
  readonly begin: string;
}

/** The table name in a cluster that hermes started. */
export const SQL_TABLE = 'hermes_kv';
export const SQL_COLUMNS = '(id varchar(99) PRIMARY KEY, val text NOT NULL)';

/** The caveat of a mode that runs at READ COMMITTED. */
export const LONG_FORK_CAVEAT =
  'READ COMMITTED takes a new snapshot for each statement, so it permits the anomaly that the long-fork workload reports.';

/**
 * The only errors of COMMIT that prove a rollback: serialization failure or, in MariaDB and Galera, deadlock (40001),
 * and PostgreSQL's deadlock (40P01). Both manuals tell clients to retry the transaction after them. Other errors may
 * follow a commit that took effect, such as a PostgreSQL PANIC or Galera's loss of its primary component.
 */
const CONFLICTS: ReadonlySet<string> = new Set(['40001', '40P01']);

/** YugabyteDB also gives these the state 40001, although its own Jepsen tests treat the commit as indeterminate. */
const POSSIBLY_COMMITTED = /operation expired|expired or aborted/i;

/**
 * The SQLSTATE classes for connection exceptions (08) and operator intervention (57), after which the client should
 * back off.
 */
const UNAVAILABLE = /^(08|57)/;

/** MySQL's errors for a write on a read-only server. They have the general SQLSTATE HY000 instead of 25006. */
const MYSQL_READ_ONLY: ReadonlySet<number> = new Set([1290, 1836]);

type MicroOp = readonly [f: 'r' | 'w' | 'append', key: number, value: Value];

/** Returns a client that sends read-only transactions to `reader` and all others to `writer`. */
export function sqlClient(dialect: Dialect, writer: SqlConnection, reader = writer): Client {
  return {
    invoke: (op) => invokeSql(onlyReads(op) ? reader : writer, dialect, op),
    close: async () => [writer, reader].forEach((each) => each.close()),
    closed: Promise.race([writer.closed, reader.closed]),
  };
}

function onlyReads({ f, value }: Op): boolean {
  return (
    f === 'read' ||
    (f === 'txn' && (value as readonly MicroOp[]).every(([microOp]) => microOp === 'r'))
  );
}

/**
 * Executes an operation in a transaction of its own. It never uses autocommit, so that only COMMIT can have an
 * indeterminate outcome.
 */
export async function invokeSql(
  session: SqlSession,
  dialect: Dialect,
  op: Op,
): Promise<Outcome | Value> {
  const result = await beforeCommit(session, dialect, op);
  try {
    await session.query('COMMIT');
  } catch (error) {
    const { message } = error as Error;
    if (isConflict(error) && !POSSIBLY_COMMITTED.test(message)) throw new Definite('conflict');
    // The state of the transaction is unknown, so the session cannot be reused.
    session.close();
    throw new Error(`COMMIT failed: ${message}`);
  }
  // An append returns a full outcome, because hermes would interpret a bare number as the length of the list, which the
  // server does not return.
  return op.f === 'append' ? { type: 'ok', value: op.value } : result;
}

async function beforeCommit(session: SqlSession, dialect: Dialect, op: Op): Promise<Value> {
  try {
    await session.query(dialect.begin);
    return await perform(session, dialect, op);
  } catch (error) {
    await rollBack(session);
    if (isReadOnly(error)) session.close(); // The next connection finds the writable node.
    throw error instanceof Definite ? error : asDefinite(error as Error);
  }
}

async function rollBack(session: SqlSession): Promise<void> {
  try {
    await session.query('ROLLBACK');
  } catch (error) {
    // Galera responds with a conflict if it has already aborted the transaction. After any other error the transaction
    // may still be open, and MariaDB's next BEGIN would commit it. Closing the connection rolls it back.
    if (!isConflict(error)) session.close();
  }
}

/** Classifies an error in a transaction that will never be committed. */
function asDefinite(error: Error): Definite {
  if (isConflict(error)) return new Definite('conflict');
  return isUnavailable(error) ? new Unavailable(error.message) : new Definite(error.message);
}

/** Returns whether the error concerns the connection or the state of the server, not the statement. */
export function isUnavailable(error: unknown): boolean {
  return !(error instanceof SqlError) || UNAVAILABLE.test(error.state) || isReadOnly(error);
}

function isReadOnly(error: unknown): boolean {
  return (
    error instanceof SqlError && (error.state === '25006' || MYSQL_READ_ONLY.has(error.number))
  );
}

function isConflict(error: unknown): boolean {
  return error instanceof SqlError && CONFLICTS.has(error.state);
}

/** Reads a register or a list. An absent key reads as null. */
export async function selectKey(
  session: SqlSession,
  { table, run, routing = '' }: SqlKeys,
  key: number,
): Promise<Value> {
  const { rows } = await session.query(
    `${routing}SELECT val FROM ${table} WHERE id = ${rowId(run, key)}`,
  );
  return decodeValue(rows[0]?.[0]);
}

async function perform(session: SqlSession, dialect: Dialect, op: Op): Promise<Value> {
  const { f, key, value } = op;
  if (f === 'cas') return compareAndSet(session, dialect, op);
  if (f === 'read') return executeMicroOp(session, dialect, ['r', key, null]);
  if (f !== 'txn')
    return executeMicroOp(session, dialect, [f === 'append' ? 'append' : 'w', key, value]);
  const result: MicroOp[] = [];
  for (const micro of value as readonly MicroOp[])
    result.push([micro[0], micro[1], await executeMicroOp(session, dialect, micro)]);
  return result;
}

async function compareAndSet(
  session: SqlSession,
  { table, run, onConflictIgnore }: Dialect,
  { key, value }: Op,
): Promise<Value> {
  const [expected, next] = (value as readonly [Value, Value]).map(encodeValue);
  const { changed } = await session.query(
    expected === 'null'
      ? `INSERT INTO ${table} (id, val) VALUES (${rowId(run, key)}, '${next}') ${onConflictIgnore}`
      : `UPDATE ${table} SET val = '${next}' WHERE id = ${rowId(run, key)} AND val = '${expected}'`,
  );
  if (changed === 0) throw new Definite('mismatch');
  return value;
}

async function executeMicroOp(
  session: SqlSession,
  dialect: Dialect,
  [f, key, value]: MicroOp,
): Promise<Value> {
  if (f === 'r') return selectKey(session, dialect, key);
  const { table, run, onConflictUpdate } = dialect;
  const text = f === 'append' ? `${encodeValue(value)},` : encodeValue(value);
  const next = f === 'append' ? `CONCAT(${table}.val, '${text}')` : `'${text}'`;
  await session.query(
    `INSERT INTO ${table} (id, val) VALUES (${rowId(run, key)}, '${text}') ${onConflictUpdate} val = ${next}`,
  );
  return value;
}

function rowId(run: string, key: number): string {
  return `'${run}:${key}'`;
}

function encodeValue(value: Value): string {
  return JSON.stringify(value);
}

function decodeValue(text: string | null | undefined): Value {
  if (text === null || text === undefined) return null;
  return text.endsWith(',') ? text.slice(0, -1).split(',').map(Number) : Number(text);
}
