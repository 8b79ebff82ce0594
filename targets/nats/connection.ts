/** A connection to one NATS server that sends each request of the JetStream API once. */
import type { Msg, NatsConnection, RequestOptions } from '@nats-io/transport-node';
import { closeOnFailure, type NodeInfo, Unavailable } from '../../src/cluster/target-api.ts';
import { asLoginError, CREDENTIALS_HINT, type Login, tlsOptions } from '../shared/login.ts';

/** The driver cannot abort a login, so this limits how long a paused server holds the socket of an abandoned one. */
const CONNECT_TIMEOUT_MS = 15_000;
/** A server drops a request for which it knows no leader, so requests time out well before the client does. */
export const REQUEST_TIMEOUT_MS = 1_000;
/** The driver's error for a connection that is closed before the server's greeting, as a forwarder does. */
const NO_GREETING = /provided an undefined error/;
const LOGIN_REJECTED = /authorization violation|permissions violation/i;

/** The `err_code` values of the JetStream API that the client handles. */
export const ERROR_CODES = {
  unavailable: 10_008,
  noConsumer: 10_014,
  noMessage: 10_037,
  noStream: 10_059,
  wrongLastSequence: 10_071,
  /** NATS 2.11 and later reject a conditional write with this code while another write to its key is in flight. */
  concurrentWrite: 10_164,
} as const;

/**
 * A cluster that is forming may report that it has no suitable peers, is unavailable, lacks the consumer, lacks resources,
 * lacks the stream, or has the stream or the consumer offline.
 */
const FORMING_CODES: readonly number[] = [10_005, 10_008, 10_014, 10_023, 10_059, 10_118, 10_119];

/** An error response of the JetStream API. */
export class JetStreamError extends Error {
  readonly code: number;
  constructor(description: string, code: number) {
    super(description);
    this.code = code;
  }
}

export function hasCode(error: unknown, code: keyof typeof ERROR_CODES): boolean {
  return error instanceof JetStreamError && error.code === ERROR_CODES[code];
}

/** A cluster reports this with the code for "no suitable peers", so only the description identifies it. */
export function lacksStorage(error: unknown): boolean {
  return error instanceof JetStreamError && error.message.includes('insufficient storage');
}

export function isRejection(error: unknown): boolean {
  return (
    error instanceof JetStreamError && (!FORMING_CODES.includes(error.code) || lacksStorage(error))
  );
}

/**
 * Connects to the node and to no other server. Reconnects are off, because the driver would then resend the requests
 * that it has buffered.
 */
export async function openConnection(
  node: NodeInfo,
  { user, password, tls }: Login,
  signal: AbortSignal,
): Promise<NatsConnection> {
  const { connect } = await import('./driver.ts');
  const credentials = user === undefined ? { token: password } : { user, pass: password };
  const opening = connect({
    servers: `${node.host.includes(':') ? `[${node.host}]` : node.host}:${node.port}`,
    ...(password !== undefined && (credentials as object)),
    // Without null, the driver would switch to TLS if the server offers it, and ignore the node's name.
    tls: tls === undefined ? null : tlsOptions(node, tls),
    reconnect: false,
    ignoreClusterUpdates: true,
    noAsyncTraces: true,
    timeout: CONNECT_TIMEOUT_MS,
  }).catch((error: Error) =>
    rethrowLoginError(
      node,
      NO_GREETING.test(error.message) ? new Error('connection closed') : error,
    ),
  );
  const abandoned = Promise.withResolvers<undefined>();
  const close = (): void => abandoned.resolve(undefined);
  const connection = await closeOnFailure({ close }, signal, () =>
    Promise.race([abandoned.promise, opening]),
  );
  if (connection !== undefined) return connection;
  opening.then((late) => late.close()).catch(() => {});
  throw new Error('connection timed out');
}

/** Runs `use` on a new connection, which is closed afterwards or when `signal` aborts. */
export async function withConnection<T>(
  node: NodeInfo,
  login: Login,
  signal: AbortSignal,
  use: (connection: NatsConnection) => Promise<T>,
): Promise<T> {
  const connection = await openConnection(node, login, signal);
  const close = (): void => void connection.close();
  return closeOnFailure({ close }, signal, () => use(connection))
    .catch((error: Error) => rethrowLoginError(node, error))
    .finally(close);
}

function rethrowLoginError(node: NodeInfo, error: Error): never {
  const fix = `${CREDENTIALS_HINT} NATS_PASSWORD. The user needs access to the JetStream API.`;
  throw asLoginError(node, error, LOGIN_REJECTED.test(error.message) ? fix : undefined);
}

/** Sends a request. Throws `Unavailable` if its subject has no subscriber, because the server then discards it. */
export async function request(
  connection: NatsConnection,
  subject: string,
  body: unknown,
  options: Partial<RequestOptions> = {},
): Promise<Msg> {
  const payload = body === undefined ? '' : JSON.stringify(body);
  try {
    return await connection.request(subject, payload, { timeout: REQUEST_TIMEOUT_MS, ...options });
  } catch (error) {
    const { cause } = error as { readonly cause?: Error };
    throw cause?.name === 'NoResponders' ? new Unavailable('no responders') : error;
  }
}

/** Sends a request and parses the response. Throws a `JetStreamError` if the response is an error. */
export async function requestJson<T>(...args: Parameters<typeof request>): Promise<T> {
  const response = await request(...args);
  const body = response.json<T & { error?: { description: string; err_code: number } }>();
  if (body.error === undefined) return body;
  throw new JetStreamError(body.error.description, body.error.err_code);
}
