/** One PostgreSQL session through `pg`, which neither retries nor reconnects. */
import type { Connection } from 'pg';
import {
  advertisedAddress,
  dial,
  type Endpoint,
  type SqlRows,
} from '../../src/cluster/target-api.ts';
import { type Login, tlsOptions, withOptionalTls } from '../shared/login.ts';
import { type SqlConnection, SqlError, sqlConnection } from '../sql/connection.ts';
import type { SqlLogin } from '../sql/operations.ts';

export interface PostgresLogin extends Login {
  readonly options?: string | undefined;
  readonly application_name?: string | undefined;
}

export const POSTGRES_UPSERT = {
  onConflictUpdate: 'ON CONFLICT (id) DO UPDATE SET',
  onConflictIgnore: 'ON CONFLICT DO NOTHING',
};

/** The login of `--target postgres`. The blank options keep `pg` from reading PGOPTIONS. */
const SUPERUSER: PostgresLogin = { user: 'postgres', database: 'postgres', options: ' ' };

export const PostgresClient = { open };

/** The methods of `pg`'s connection for the COPY protocol, which its types omit. */
interface CopyConnection extends Connection {
  sendCopyFromChunk(chunk: Buffer): void;
  endCopyFrom(): void;
}

/** Applies the settings of a SQL workload to a login. The name of the application is kept as a prefix. */
export function overrideLogin(
  login: PostgresLogin,
  { application, options, ...overrides }: SqlLogin = {},
): PostgresLogin {
  const name = [login.application_name, application].filter(Boolean).join(' ');
  const allOptions = [login.options, options].filter(Boolean).join(' ');
  return {
    ...login,
    ...overrides,
    application_name: name || undefined,
    options: allOptions || undefined,
  };
}

async function open(
  node: Endpoint,
  signal: AbortSignal,
  { password = node.password, tls: requested, ...login }: PostgresLogin = SUPERUSER,
): Promise<SqlConnection> {
  const { Client, DatabaseError, Query } = await import('./driver.ts');
  const rethrow = (error: unknown): never => {
    throw error instanceof DatabaseError ? new SqlError(error.code ?? '', error.message) : error;
  };
  return withOptionalTls(requested, async (tls) => {
    const socket = await dial(node, signal);
    // `pg` connects its stream itself, but this one is connected already.
    Object.assign(socket, { connect: () => process.nextTick(() => socket.emit('connect')) });
    const client = new Client({
      ...login,
      ...advertisedAddress(node),
      stream: () => socket,
      ssl: tls !== undefined && tlsOptions(node, tls),
      sslnegotiation: 'postgres',
      // A function keeps `pg` from looking for a password in the environment or in ~/.pgpass.
      password: () =>
        password ?? Promise.reject(new SqlError('28000', 'the server requires a password')),
      types: { getTypeParser: () => String },
    });
    client.on('error', () => socket.destroy());
    const connection = await sqlConnection(socket, signal, {
      login: client.connect().catch(rethrow),
      async query(text, [...values] = []) {
        const { fields, rows, rowCount } = await client
          .query({ text, values, rowMode: 'array' })
          .catch(rethrow);
        return { columns: fields.map(({ name }) => name), rows, changed: rowCount ?? 0 };
      },
    });
    const copy = (text: string, data: string): Promise<SqlRows> =>
      new Promise<SqlRows>((resolve, reject) => {
        const query = Object.assign(new Query(text), {
          handleCopyInResponse(stream: CopyConnection): void {
            stream.sendCopyFromChunk(Buffer.from(data));
            stream.endCopyFrom();
          },
        });
        query.on('end', ({ rowCount }) => resolve({ rows: [], changed: rowCount ?? 0 }));
        client.query(query.on('error', reject));
      }).catch(rethrow);
    return { ...connection, copy };
  });
}
