/**
 * Implements the operations in SQL, on a table `(id varchar(99) primary key, val text)`. A register holds JSON. A
 * list holds its elements with a comma after each, so that an append needs no read.
 */
import {
  type Client,
  Definite,
  type Op,
  type Outcome,
  type Target,
  Unavailable,
  type Value,
} from '../../src/cluster/target-api.ts';
import { decodeValue } from '../shared/decode-value.ts';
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
/** MySQL's `text` holds only 64 KiB. */
export const SQL_COLUMNS = {
  postgres: '(id varchar(99) PRIMARY KEY, val text NOT NULL)',
  mysql: '(id varchar(99) PRIMARY KEY, val longtext NOT NULL)',
};

/** The caveat of a mode that runs at READ COMMITTED. */
export const LONG_FORK_CAVEAT =
  'READ COMMITTED takes a new snapshot for each statement, so it permits the anomaly that the long-fork workload reports.';

/**
 * The only errors of COMMIT that prove a rollback: serialization failure or, in MariaDB and Galera, deadlock (40001),
 * and PostgreSQL's deadlock (40P01). Both manuals tell clients to retry the transaction after them. Other errors may
 * follow a commit that took effect, such as a PostgreSQL PANIC or Galera's loss of its primary component. Galera may
 * report that loss as a deadlock too, which `verifyDeadlocks` detects.
 */
const CONFLICTS: ReadonlySet<string> = new Set(['40001', '40P01']);

/** YugabyteDB also gives these the state 40001, although its own Jepsen tests treat the commit as indeterminate. */
const POSSIBLY_COMMITTED = /operation expired|expired or aborted/i;

/**
 * The SQLSTATE classes for connection exceptions (08) and operator intervention (57), after which the client should
 * back off.
 */
const UNAVAILABLE = /^(08|57)/;

/** The states with which PostgreSQL and MariaDB report that a table, or its database, does not exist. */
const UNDEFINED_TABLE: ReadonlySet<string> = new Set(['42P01', '42S02']);

/** MySQL's errors for a write on a read-only server. They have the general SQLSTATE HY000 instead of 25006. */
const MYSQL_READ_ONLY: ReadonlySet<number> = new Set([1290, 1836]);

/** MariaDB's error for a record that has changed since the snapshot. */
const MYSQL_RECORD_CHANGED = 1020;
/** MySQL gives a deadlock the state of a serialization failure. */
const MYSQL_DEADLOCK = 1213;
/** A lock wait timeout, and a lock that NOWAIT did not get. */
const MYSQL_LOCK_TIMEOUTS: ReadonlySet<number> = new Set([1205, 3572]);
/** An error that a routine signals, and MySQL's violated CHECK constraint. Either may have the general state HY000. */
const MYSQL_REJECTIONS: ReadonlySet<number> = new Set([1644, 3819]);
/** The SQLSTATE classes for syntax, names, privileges, data, cardinality, transaction control and unsupported features. */
const MISTAKE = /^(?:42|2[12BD]|3[DF]|0A|25001)/;
/** An ambiguous column, a misused aggregate, a column without a value, and a write in a read-only transaction. */
const MYSQL_MISTAKES: ReadonlySet<number> = new Set([1052, 1111, 1364, 1792]);
/** The SQLSTATE classes for violated constraints, and for errors that a routine raises, which may use a class of its own. */
const REJECTION = /^(?:23|44|45|P0|[9I-WYZ])/;

type SqlAccess = NonNullable<Target['sql']>;
/** The settings with which a SQL workload overrides those of the target. */
export type SqlLogin = NonNullable<Parameters<SqlAccess['open']>[2]>;

type MicroOp = readonly [f: 'r' | 'w' | 'append', key: number, value: Value] | PredicateRead;
type PredicateRead = readonly [f: 'rp', predicate: readonly ['=', number], rows: Value];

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
    (f === 'txn' &&
      (value as readonly MicroOp[]).every(([microOp]) => microOp === 'r' || microOp === 'rp'))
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

/** Returns what a target needs to run a user's SQL file. */
export function sqlAccess(
  dialect: SqlAccess['dialect'],
  isolation: string,
  open: SqlAccess['open'],
): SqlAccess {
  return { dialect, isolation, open, classify };
}

function classify(error: unknown): ReturnType<SqlAccess['classify']> {
  if (!(error instanceof SqlError) || POSSIBLY_COMMITTED.test(error.message)) return 'other';
  if (error.state === '40P01' || error.number === MYSQL_DEADLOCK) return 'deadlock';
  if (error.state === '55P03' || MYSQL_LOCK_TIMEOUTS.has(error.number)) return 'lock-timeout';
  if (isConflict(error) || error.number === MYSQL_RECORD_CHANGED) return 'conflict';
  if (MYSQL_REJECTIONS.has(error.number)) return 'rejection';
  // MySQL gives an ambiguous column name the state of a violated constraint.
  if (MISTAKE.test(error.state) || MYSQL_MISTAKES.has(error.number)) return 'mistake';
  return REJECTION.test(error.state) ? 'rejection' : 'other';
}

function isReadOnly(error: unknown): boolean {
  return (
    error instanceof SqlError && (error.state === '25006' || MYSQL_READ_ONLY.has(error.number))
  );
}

function isConflict(error: unknown): boolean {
  return error instanceof SqlError && CONFLICTS.has(error.state);
}

/** Implements `Target.listObjects`. */
export async function listTable(session: SqlSession, { table }: SqlKeys): Promise<string[]> {
  try {
    await session.query(`SELECT 1 FROM ${table} LIMIT 1`);
    return [`table ${table}`];
  } catch (error) {
    if (error instanceof SqlError && UNDEFINED_TABLE.has(error.state)) return [];
    throw error;
  }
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
  return decodeColumn(rows[0]?.[0]);
}

/** Returns the key and the value of each of the run's registers that has this value. */
async function selectWhere(
  session: SqlSession,
  { table, run, routing = '' }: SqlKeys,
  value: number,
): Promise<Value> {
  const { rows } = await session.query(
    `${routing}SELECT id, val FROM ${table} WHERE val = '${encodeValue(value)}'`,
  );
  return rows
    .filter(([id]) => id?.startsWith(`${run}:`))
    .map(([id, text]) => [Number(id?.slice(run.length + 1)), decodeColumn(text)]);
}

async function perform(session: SqlSession, dialect: Dialect, op: Op): Promise<Value> {
  const { f, key, value } = op;
  if (f === 'cas') return compareAndSet(session, dialect, op);
  if (f === 'read') return executeMicroOp(session, dialect, ['r', key, null]);
  if (f !== 'txn')
    return executeMicroOp(session, dialect, [f === 'append' ? 'append' : 'w', key, value]);
  const result: Value[] = [];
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
  if (f === 'rp') return selectWhere(session, dialect, key[1]);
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

function decodeColumn(text: string | null | undefined): Value {
  if (text === null || text === undefined) return null;
  return text.endsWith(',') ? text.slice(0, -1).split(',').map(decodeValue) : decodeValue(text);
}
