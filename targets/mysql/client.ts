/** One MySQL or MariaDB session through `mysql2`, which neither retries nor reconnects. */
import type { FieldPacket, QueryError, ResultSetHeader } from 'mysql2';
import {
  advertisedAddress,
  dial,
  type Endpoint,
  type SqlRows,
} from '../../src/harness/target-api.ts';
import { type Login, tlsOptions, withOptionalTls } from '../shared/login.ts';
import { type SqlConnection, SqlError, sqlConnection } from '../sql/connection.ts';

export const MYSQL_DIALECT = {
  onConflictUpdate: 'ON DUPLICATE KEY UPDATE',
  onConflictIgnore: 'ON DUPLICATE KEY UPDATE id = id',
  begin: 'BEGIN',
};

/**
 * With FOUND_ROWS, an insert that leaves an existing row unchanged would count as a change, and a failed
 * compare-and-set as a success. LOCAL_FILES would let the server ask for files.
 */
const FLAGS = ['-FOUND_ROWS', '-LOCAL_FILES'];

/** The server limits the prepared statements of all its sessions together, including those of other applications. */
const MAX_PREPARED_STATEMENTS = 16;

export const MysqlClient = { open };

async function open(
  node: Endpoint,
  signal: AbortSignal,
  { user = 'root', password = '', database = '', tls: requested }: Login = {},
): Promise<SqlConnection> {
  const { createConnection } = await import('./driver.ts');
  const { host, port } = advertisedAddress(node);
  return withOptionalTls(requested, async (tls) => {
    // `mysql2` gives TLS no host if it is an IP address, and Node then checks the certificate against this property.
    const socket = Object.assign(await dial(node, signal), { _host: host });
    const connection = createConnection({
      host,
      port,
      user,
      password,
      database,
      ...(tls && { ssl: { ...tlsOptions(node, tls), verifyIdentity: tls.verify === 'full' } }),
      stream: socket,
      flags: FLAGS,
      connectTimeout: 0,
      maxPreparedStatements: MAX_PREPARED_STATEMENTS,
      rowsAsArray: true,
      dateStrings: true,
      jsonStrings: true,
      supportBigNumbers: true,
      typeCast: (field) => field.string('utf8'),
    });
    const login = new Promise((resolve, reject) => {
      connection.on('connect', resolve).on('error', (error: QueryError) => {
        reject(convertError(error));
        socket.destroy();
      });
    });
    return sqlConnection(socket, signal, {
      login,
      query: (sql, [...values] = []) =>
        new Promise((resolve, reject) => {
          const done = (error: QueryError | null, result: unknown, fields?: FieldPacket[]): void =>
            error ? reject(convertError(error)) : resolve(convertResult(result, fields));
          // Only a prepared statement sends its parameters apart from its text. Its rows are binary, so the driver decodes them.
          if (values.length === 0) connection.query(sql, done);
          else connection.execute({ sql, typeCast: (_, decode) => decode() }, values, done);
        }),
      // Without COM_QUIT, the server logs a warning for each closed connection.
      quit: () => connection.end(() => {}),
    });
  });
}

function convertResult(result: unknown, fields: readonly FieldPacket[] = []): SqlRows {
  if (!Array.isArray(result))
    return { rows: [], changed: (result as ResultSetHeader).affectedRows };
  // CALL returns a list of result sets, each with its own fields.
  if (Array.isArray(fields[0])) return convertResult(result[0], fields[0]);
  const rows = (result as (string | number | Buffer | null)[][]).map((row) =>
    row.map((value) => value?.toString() ?? null),
  );
  return { columns: fields.map(({ name }) => name), rows, changed: 0 };
}

function convertError(error: QueryError): Error {
  const { errno, sqlState, message } = error;
  if (!('sqlMessage' in error)) return error;
  // Errors before the login have no SQLSTATE. Most others share HY000, so the manual identifies them by number.
  return new SqlError(sqlState || '08000', `${message} (error ${errno})`, errno);
}
