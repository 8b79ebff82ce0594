/**
 * One connection to one MongoDB server through the official driver. It sends only raw commands, because the driver's
 * own methods resend `commitTransaction` even if retries are disabled.
 */
import { isIP, isIPv6 } from 'node:net';
import type * as Driver from 'mongodb';
import { advertisedAddress, closeOnFailure, type Endpoint } from '../../src/cluster/target-api.ts';
import { type Login, tlsOptions } from '../shared/login.ts';

export type Document = Readonly<Record<string, unknown>>;

export interface MongoLogin extends Login {
  readonly options?: Pick<Driver.MongoClientOptions, 'authSource' | 'authMechanism' | 'appName'>;
}

const ONE_ATTEMPT = {
  directConnection: true,
  retryReads: false,
  retryWrites: false,
  maxPoolSize: 1,
  // A streaming monitor notices at once that the server was killed.
  serverMonitoringMode: 'stream',
  // Closing does not interrupt a handshake, so this limits how long a paused server holds the socket.
  connectTimeoutMS: 5_000,
} as const;

/** Thrown when the server rejects a command. */
export class MongoError extends Error {
  /** The error code, as listed in MongoDB's `mongo/base/error_codes.yml`. */
  readonly code: unknown;
  readonly labels: readonly unknown[];

  constructor(response: Document) {
    const { code, errorLabels = [] } = response;
    super(describeError(response));
    this.code = code;
    this.labels = errorLabels as readonly unknown[];
  }
}

function describeError({ codeName, errmsg }: Document): string {
  return typeof codeName === 'string' ? `${codeName}: ${errmsg as string}` : (errmsg as string);
}

/** Classifies an error by the server's response alone, because the driver adds labels of its own. */
function rethrow(error: Error): never {
  const response = (error as { readonly errorResponse?: Document }).errorResponse;
  if (response === undefined) throw new Error(error.message);
  // After a write concern error, the command may have been applied without being replicated, so the outcome is
  // indeterminate regardless of the error code.
  const writeConcernError = response['writeConcernError'] as Document | undefined;
  if (writeConcernError === undefined) throw new MongoError(response);
  throw new Error(`write concern not satisfied: ${describeError(writeConcernError)}`);
}

/** Tracks the logical times that servers report, so that a read can wait for everything that the session has seen. */
export class ServerTimes {
  /** The time of the latest known operation. */
  operation: Driver.Timestamp | undefined;
  /** The latest cluster time, which is sent with every command. */
  cluster: Driver.ClusterTime | undefined;

  observe(operation: Driver.Timestamp | undefined, cluster: Driver.ClusterTime | undefined): void {
    if (operation === undefined || this.operation?.greaterThanOrEqual(operation) === true) return;
    this.operation = operation;
    this.cluster = cluster;
  }
}

export interface MongoClient {
  readonly closed: Promise<void>;
  /** The server's response to the initial `hello`. */
  readonly hello: Document;
  readonly times: ServerTimes;
  /** The logical session of this connection. Killing it aborts its commands and its open transaction. */
  readonly lsid: Document;
  /**
   * Runs a command. Rejects with a `MongoError` if the server rejects it, and with another error if its effect or
   * durability is indeterminate.
   */
  runCommand(command: Document, database: string): Promise<Document>;
  nextTxnNumber(): bigint;
  close(): void;
}

export const MongoClient = { open };

/** Connects to a server. Clients that share `times` form one causally consistent session. */
async function open(
  node: Endpoint,
  signal: AbortSignal,
  times: ServerTimes = new ServerTimes(),
  login: MongoLogin = {},
): Promise<MongoClient> {
  const driver = await import('./driver.ts');
  const host = isIPv6(node.host) ? `[${node.host}]` : node.host;
  const client = new driver.MongoClient(
    `mongodb://${host}:${node.port}`,
    clientOptions(node, login),
  );
  const lost = Promise.withResolvers<never>();
  const closed = lost.promise.catch(() => {});
  const close = (): void => {
    lost.reject(new Error('connection closed'));
    // The driver is not closed from within one of its own events.
    queueMicrotask(() => void client.close().catch(() => {}));
  };
  // Without these listeners the driver would reconnect, and might reach another server through a proxy.
  client.on('serverHeartbeatFailed', ({ failure }) => {
    lost.reject(failure);
    close();
  });
  const hello = await closeOnFailure({ close }, signal, () =>
    Promise.race([client.db('admin').command({ hello: 1 }), lost.promise]).catch(rethrow),
  );
  client.on('connectionClosed', close);
  const session = client.startSession({ causalConsistency: false });
  // Closing then sends no `endSessions`, whose response the driver would await without a timeout.
  session.serverSession.isDirty = true;
  let txnNumber = 0n;
  return {
    closed,
    hello,
    times,
    lsid: session.serverSession.id,
    close,
    nextTxnNumber: () => ++txnNumber,
    async runCommand({ $readPreference = { mode: 'primary' }, ...command }, database) {
      // On a direct connection the driver replaces `primary` by `primaryPreferred`, which would let a former primary
      // serve reads. It sends any other preference as it serializes.
      const readPreference = Object.assign(new driver.ReadPreference('nearest'), {
        toJSON: () => $readPreference,
      });
      // The driver overwrites the transaction number of these two commands with that of its session.
      if ('commitTransaction' in command || 'abortTransaction' in command)
        session.serverSession.txnNumber = Number(command['txnNumber']);
      if (times.cluster !== undefined) session.advanceClusterTime(times.cluster);
      const options = { session, readPreference, ignoreUndefined: true };
      const response = await client.db(database).command(command, options).catch(rethrow);
      times.observe(response['operationTime'] as Driver.Timestamp, session.clusterTime);
      return response;
    },
  };
}

function clientOptions(
  node: Endpoint,
  { user, password, tls, options }: MongoLogin,
): Driver.MongoClientOptions {
  const { host } = advertisedAddress(node);
  return {
    ...ONE_ATTEMPT,
    ...options,
    ...(user !== undefined && {
      auth: { username: user, ...(password !== undefined && { password }) },
    }),
    ...(tls && { tls: true, ...tlsOptions(node, tls), ...(!isIP(host) && { servername: host }) }),
  };
}
