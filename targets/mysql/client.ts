/** One MySQL or MariaDB session through `mysql2`, which neither retries nor reconnects. */
import { isUtf8 } from 'node:buffer';
import type { FieldPacket, QueryError, ResultSetHeader, TypeCast } from 'mysql2';
import {
  advertisedAddress,
  dial,
  type Endpoint,
  type SqlRows,
} from '../../src/cluster/target-api.ts';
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

/** The protocol's numbers for the type BIT, for the first of the string types, and for the character set `binary`. */
const BIT = 16;
const TINY_BLOB = 249;
const BINARY = 63;

type Field = string | number | Buffer | null;

export const MysqlClient = { open };

async function open(
  node: Endpoint,
  signal: AbortSignal,
  { user = 'root', password = node.password ?? '', database = '', tls: requested }: Login = {},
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
      typeCast: (field) => field.buffer(),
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
          else connection.execute({ sql, typeCast: decodeBinaryRow }, values, done);
        }),
      // Without COM_QUIT, the server logs a warning for each closed connection.
      quit: () => connection.end(() => {}),
    });
  });
}

/** The driver would turn a geometry into an object, which cannot be sent back. */
const decodeBinaryRow: TypeCast = (field, decode) =>
  field.type === 'GEOMETRY' ? field.buffer() : decode();

function convertResult(result: unknown, fields: readonly FieldPacket[] = []): SqlRows {
  if (!Array.isArray(result))
    return { rows: [], changed: (result as ResultSetHeader).affectedRows };
  // CALL returns a list of result sets, each with its own fields.
  if (Array.isArray(fields[0])) return convertResult(result[0], fields[0]);
  const values = result as Field[][];
  const rows = values.map((row) => row.map((value, i) => toText(value, fields[i])));
  const hex = values.map((row) =>
    row.map((value, i) =>
      isBinary(fields[i]) ? (value as Buffer | null)?.toString('hex') : undefined,
    ),
  );
  return {
    columns: fields.map(({ name }) => name),
    rows,
    ...(fields.some(isBinary) && { hex }),
    changed: 0,
  };
}

/** Numbers and dates have the character set `binary` too. */
function isBinary(field: FieldPacket | undefined): boolean {
  return field?.characterSet === BINARY && (field.columnType ?? 0) >= TINY_BLOB;
}

function toText(value: Field, field: FieldPacket | undefined): string | null {
  if (!Buffer.isBuffer(value)) return value?.toString() ?? null;
  if (field?.columnType === BIT) return BigInt(`0x0${value.toString('hex')}`).toString();
  const isReadable = !isBinary(field) || (isUtf8(value) && !/\p{Cc}/u.test(value.toString()));
  return isReadable ? value.toString() : `0x${value.toString('hex')}`;
}

function convertError(error: QueryError): Error {
  const { errno, sqlState, message } = error;
  if (!('sqlMessage' in error)) return error;
  // Errors before the login have no SQLSTATE. Most others share HY000, so the manual identifies them by number.
  return new SqlError(sqlState || '08000', `${message} (error ${errno})`, errno);
}
