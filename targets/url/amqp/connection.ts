/** Opens a connection with one channel, and never recovers either. */
import type { ConfirmChannel } from 'amqplib';
import type { NodeInfo } from '../../../src/cluster/target-api.ts';
import { asLoginError, CREDENTIALS_HINT, type Login, tlsOptions } from '../../shared/login.ts';

export interface Connection {
  readonly channel: ConfirmChannel;
  readonly closed: Promise<void>;
  close(): Promise<void>;
}

/** How long the server may take to confirm that the connection is closed. */
const CLOSE_TIMEOUT_MS = 200;

/** `login.database` is the virtual host. */
export async function openConnection(
  node: NodeInfo,
  login: Login,
  signal: AbortSignal,
): Promise<Connection> {
  const { connect } = await import('./driver.ts');
  const { user: username = 'guest', password = 'guest', database = '/', tls } = login;
  const socket = new AbortController();
  const destroy = (): void => socket.abort();
  signal.throwIfAborted();
  signal.addEventListener('abort', destroy);
  try {
    const address = { protocol: tls ? 'amqps' : 'amqp', hostname: node.host, port: node.port };
    const options = { noDelay: true, signal: socket.signal, ...(tls && tlsOptions(node, tls)) };
    const model = await connect(
      { ...address, username, password, vhost: encodeURIComponent(database) },
      options,
    );
    // Every error also rejects the pending request, and closes the channel.
    model.on('error', () => {});
    const channel = await model.createConfirmChannel();
    channel.on('error', () => {});
    return {
      channel,
      closed: new Promise((resolve) => void channel.on('close', () => resolve())),
      async close() {
        const timer = setTimeout(destroy, CLOSE_TIMEOUT_MS);
        await model.close().catch(() => {});
        clearTimeout(timer);
        destroy();
      },
    };
  } catch (error) {
    destroy();
    throw explainRefusal(node, error as Error, database);
  } finally {
    signal.removeEventListener('abort', destroy);
  }
}

export async function withChannel(
  node: NodeInfo,
  login: Login,
  signal: AbortSignal,
  use: (channel: ConfirmChannel) => Promise<unknown>,
): Promise<void> {
  const connection = await openConnection(node, login, signal);
  const close = (): void => void connection.close();
  signal.addEventListener('abort', close);
  try {
    await use(connection.channel);
  } catch (error) {
    throw explainRefusal(node, error as Error, login.database);
  } finally {
    signal.removeEventListener('abort', close);
    await connection.close();
  }
}

function explainRefusal(node: NodeInfo, error: Error, vhost = '/'): Error {
  const { message } = error;
  // The driver drops the server's reason at this step of the handshake.
  if (message.startsWith('Expected ConnectionOpenOk'))
    return asLoginError(
      node,
      new Error(`the server refused the virtual host ${vhost}`),
      'Check that it exists, and that the user has permissions in it.',
    );
  if (message.startsWith('Handshake terminated by server: 403'))
    return asLoginError(node, error, `${CREDENTIALS_HINT} HERMES_PASSWORD.`);
  const isDenied = /ACCESS.REFUSED|PRECONDITION.FAILED/.test(message);
  return asLoginError(
    node,
    error,
    isDenied
      ? 'The user must be able to declare, publish to and read from a queue whose name starts with hermes_.'
      : undefined,
  );
}
