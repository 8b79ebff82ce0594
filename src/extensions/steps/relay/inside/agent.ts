/**
 * Runs in the network of a Compose service, and passes its connections to the addresses in the arguments through hermes.
 * The bytes return here to be sent, so network faults apply to them as usual. It exits when stdin closes.
 */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { join, toDuplex } from '../../../../cluster/docker/tunnel.ts';
import { type AgentMessage, HEADER, SESSION_OPTIONS } from '../agent-protocol.ts';
import { resetConnection } from '../reset.ts';
import { type Destination, Redirection } from './redirection.ts';

/** The listeners avoid the range of ephemeral ports, in which a service may want a particular one. */
const FIRST_PORT = 29_100;
const SOCKET_OPTIONS = { noDelay: true, allowHalfOpen: true };

const createConnection = (): Duplex => toDuplex(process.stdin, process.stdout);
const session = connectHttp2('http://relay', { ...SESSION_OPTIONS, createConnection });
const redirection = new Redirection(process.argv.slice(2), listen);
let nextPort = FIRST_PORT;
let nextId = 0;

function send(message: AgentMessage): Duplex {
  const headers = { ':method': 'POST', [HEADER]: JSON.stringify(message) };
  return session.request(headers).on('error', () => {});
}

async function listen(destination: Destination): Promise<number> {
  const server = createServer(SOCKET_OPTIONS, (client) => relay(client, destination));
  const isListening = await once(server.listen(nextPort++, '127.0.0.1'), 'listening').catch(
    () => false,
  );
  return isListening ? (server.address() as AddressInfo).port : listen(destination);
}

function relay(client: Socket, destination: Destination): void {
  const server = connect({ ...SOCKET_OPTIONS, ...destination });
  const abandon = (): void => void server.destroy();
  const refuse = ({ code }: NodeJS.ErrnoException): void => {
    client.resetAndDestroy();
    if (code === 'ECONNREFUSED') redirection.markClosed(destination);
  };
  client.on('error', () => {}).once('close', abandon);
  server.once('error', refuse).once('connect', () => {
    client.off('close', abandon);
    server.off('error', refuse);
    const id = nextId++;
    const reset = (): void => resetConnection(client);
    // A stream can only end cleanly, so a reset of the server's side is passed on here, behind the bytes that preceded it.
    const stream = send({ type: 'client', id }).once('end', () => server.errored && reset());
    join(client, stream.once('trailers', reset));
    join(server, send({ type: 'server', id, host: destination.host }));
  });
}

process.once('exit', () => redirection.remove());
process.stdin.once('end', () => process.exit(0));
session.on('error', () => {}).once('close', () => process.exit(0));
try {
  redirection.install();
  send({ type: 'ready' });
} catch (error) {
  redirection.remove();
  send({ type: 'error', text: (error as Error).message });
}
