/** The interface of the place on a server in which a SQL workload runs, and what its implementations share. */
import { randomBytes } from 'node:crypto';
import { rememberSecrets } from '../../../base/secrets.ts';
import type { WorkloadError } from '../../../base/client-error.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import { findNotification } from '../scope.ts';
import type { Script } from '../script.ts';
import type {
  SqlAccess,
  SqlClient,
  SqlLogin,
  SqlRows,
} from '../../../cluster/target/sql-access.ts';
import { type BoundStatement, scriptError, type Statement, toQuery } from '../statement.ts';
import { adviseCopy, USE_DUMP } from './reach.ts';

/** Opens a session, which is closed when the current task ends or is aborted. */
export type Connect = (login?: SqlLogin) => Promise<SqlClient>;
export type Execute = (statement: BoundStatement) => Promise<SqlRows>;

export interface SandboxContext {
  readonly script: Script;
  readonly access: SqlAccess<NodeInfo>;
  readonly node: NodeInfo;
  /** The name of the run's schema, and of its database or login if it has one. */
  readonly name: string;
}

export interface Sandbox {
  /** How the workload's sessions log in. */
  login: SqlLogin;
  /** The user's own code that the file can run, whose unqualified names refer to the sandbox. */
  readonly reachedCode?: Iterable<string>;
  /** The statement that makes unqualified names refer to the sandbox. In PostgreSQL, it lasts for one transaction. */
  readonly selection: string;
  /** Creates what lasts for the whole run. Throws a `UserError` if the user lacks a privilege. */
  create(connect: Connect): Promise<void>;
  /** Removes everything that the file has created, and returns a session on the run's empty schema. */
  clear(connect: Connect): Promise<SqlClient>;
  /** Runs the statements of the set-up on that session. */
  load(client: SqlClient, statements: readonly BoundStatement[], connect: Connect): Promise<void>;
  /** Sends a statement of the file. */
  send(client: SqlClient, statement: BoundStatement): Promise<SqlRows>;
  /** Ends the run's sessions, which may hold locks, and drops whatever exists of the sandbox. */
  drop(connect: Connect): Promise<void>;
}

export const USE_DATABASE =
  'To run the file in a temporary database, start its set-up with SET search_path = public;';
const INVALID_TERMINATION = '2D000';
/** PostgreSQL's errors for an object that does not exist. */
export const UNDEFINED: ReadonlySet<unknown> = new Set(['42P01', '42704', '42883', '3F000']);
/** The errors for a missing privilege on an object. */
const DENIALS: ReadonlySet<unknown> = new Set(['42501', 1044, 1142, 1143, 1370]);

export function sendAsWritten(
  client: SqlClient,
  statement: BoundStatement,
  { dialect }: Script,
): Promise<SqlRows> {
  const [text, values] = toQuery(statement, dialect);
  if (statement.data === undefined) return client.query(text, values);
  if (client.copy === undefined) throw new Error('the target does not support COPY');
  return client.copy(text, statement.data);
}

/** Adds the line to an error of the set-up, in which a violated constraint is a mistake too. */
export function toSetupError(
  { script, access }: SandboxContext,
  { line }: BoundStatement,
  error: Error,
): Error {
  const kind = access.classify(error);
  const isMistake = kind === 'mistake' || kind === 'rejection';
  return isMistake ? toMistake(script, line, error) : Object.assign(error, { line });
}

export function toMistake(script: Script, line: number, error: Error): WorkloadError {
  return scriptError(script.file, line, error.message, findHint(error, script));
}

function findHint(error: Error, script: Script): string | undefined {
  const { dialect } = script;
  if (UNDEFINED.has(getErrorCode(error)) && findNotification(script)) return USE_DUMP;
  // `postgres-schema.ts` hides the user's tables behind composite types.
  if (/is a composite type|is not a table|cannot open relation/.test(error.message))
    return 'The set-up does not create that table. Create it there, as a copy if it is one of your own, or qualify its name to use the original.';
  if (getErrorCode(error) === INVALID_TERMINATION)
    return 'hermes runs this statement in a transaction block. In a "-- script NAME" section, it adds none.';
  if (!DENIALS.has(getErrorCode(error))) return undefined;
  const alternative = dialect === 'postgres' ? ` ${USE_DATABASE}` : '';
  return `A run may change one of your tables only if the file names it, with its schema, as the target of a write. ${adviseCopy(dialect)}${alternative}`;
}

/** Returns the error for a file that needs a stronger sandbox than the user may create. */
export function cannotIsolate(
  { file }: Script,
  { line }: Statement,
  sandbox: string,
  cause: string,
  remedy: string,
): WorkloadError {
  return scriptError(
    file,
    line,
    `the statement reaches beyond the run's schema, so the file must run ${sandbox}, which is not possible: ${cause}`,
    `${remedy} Nothing in the file was executed.`,
  );
}

export async function queryColumn(
  client: SqlClient,
  query: string,
  parameters?: readonly string[],
): Promise<string[]> {
  return (await client.query(query, parameters)).rows.map(([value]) => value ?? '');
}

/** Returns the rows as objects whose fields are the columns. NULL becomes the empty string. */
export async function queryRecords<T>(
  client: SqlClient,
  query: string,
  parameters: readonly string[],
): Promise<T[]> {
  const { columns = [], rows } = await client.query(query, parameters);
  return rows.map((row) => Object.fromEntries(columns.map((name, i) => [name, row[i] ?? ''])) as T);
}

/** Returns the password of a temporary login. Its prefix satisfies the usual password policies. */
export function createPassword(): string {
  const password = `Aa1-${randomBytes(12).toString('hex')}`;
  rememberSecrets({ PASSWORD: password });
  return password;
}

/** Returns whether hermes started the server, which then has no data of the user. */
export function isDisposable({ dataDir, service }: NodeInfo): boolean {
  return dataDir !== '' && service === undefined;
}

/** Returns the SQLSTATE of a server's error, or MySQL's number, which is more specific. */
export function getErrorCode(error: unknown): string | number | undefined {
  const { state, number } = error as { readonly state?: string; readonly number?: number };
  return number === 0 ? state : number;
}
