/** Connects a client to a node, or to an address that the node named in a redirect. */
import type { Socket } from 'node:net';
import type { Endpoint } from './node-info.ts';
import type { HostPort } from './address.ts';
import { openSocket } from './open-socket.ts';

/** Returns the address by which the cluster knows a node. Its certificate and `Host` header must match this host. */
export function advertisedAddress(node: Endpoint): HostPort {
  const { host, port } = node.service ?? node;
  return { host, port };
}

/**
 * Opens a TCP connection to the node, or to another address in the node's network. If it rejects, nothing was sent.
 * A connection to `node.port` in a Compose project cannot promise that, because a forwarder accepts it first.
 */
export async function dial(
  node: Endpoint,
  signal: AbortSignal,
  { host, port }: HostPort = advertisedAddress(node),
): Promise<Socket> {
  const timeoutError = (): Error => new Error('connection timed out');
  if (node.service === undefined) return openSocket({ host, port }, signal, timeoutError);
  // An import of node:http also loads Node's WebSocket client, which slows down every import of the library.
  const { request } = process.getBuiltinModule('node:http');
  const socket = await openSocket({ path: node.service.gateway }, signal, timeoutError);
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void => {
      signal.removeEventListener('abort', onAbort);
      socket.destroy();
      reject(error);
    };
    const onAbort = (): void => fail(timeoutError());
    signal.addEventListener('abort', onAbort);
    request({ method: 'CONNECT', path: `${host}:${port}`, createConnection: () => socket })
      .on('error', fail)
      .on('connect', ({ statusCode, statusMessage: code }, _, head) => {
        if (statusCode !== 200)
          return fail(Object.assign(new Error(`connect ${code} ${host}:${port}`), { code }));
        signal.removeEventListener('abort', onAbort);
        // A server that speaks first, such as MySQL, may have sent its greeting already.
        if (head.length > 0) socket.unshift(head);
        resolve(socket);
      })
      .end();
  });
}
