/**
 * Lets a `--setup` script on the host reach the services, whose images may have no shell for `docker compose exec`. The
 * listeners are on loopback, and exist only while the script runs.
 */
import { once } from 'node:events';
import { request, type RequestListener } from 'node:http';
import { createServer, type Server } from 'node:net';
import { dial } from '../target/dial.ts';
import type { Tunnel } from '../docker/tunnel.ts';
import { LOOPBACK } from '../ports.ts';
import { portOf } from '../ports.ts';
import type { ComposeConfig } from './compose-config.ts';
import { createGateway } from './gateway.ts';

const DIAL_TIMEOUT_MS = 10_000;

/** Calls `use` with the variables `HERMES_PROXY` and `HERMES_PORT_<SERVICE>_<PORT>`. `gateway` is the socket of `dial`. */
export async function withSetupAccess<T>(
  { project, layout }: ComposeConfig,
  tunnel: Tunnel,
  gateway: string,
  use: (variables: Record<string, string>) => Promise<T>,
): Promise<T> {
  const servers: Server[] = [];
  const listen = async (server: Server): Promise<number> => {
    servers.push(server);
    await once(server.listen(0, LOOPBACK), 'listening');
    return portOf(server);
  };
  try {
    const proxy = await listen(createGateway(tunnel).on('request', relayRequests(gateway)));
    const variables: Record<string, string> = { HERMES_PROXY: `http://${LOOPBACK}:${proxy}` };
    for (const [host, { ports = [], expose = [] }] of Object.entries(project.services)) {
      const declared = [
        ...ports.map(({ target }) => target),
        ...(expose as string[]).map((each) => parseInt(each)),
      ];
      for (const port of new Set([...layout.endpoints.map((each) => each.port), ...declared])) {
        const server = createServer((client) => tunnel.forward(client, { host, port }));
        variables[`HERMES_PORT_${host.toUpperCase().replaceAll(/\W/g, '_')}_${port}`] = String(
          await listen(server),
        );
      }
    }
    return await use(variables);
  } finally {
    for (const server of servers) server.close();
  }
}

/** Serves plain HTTP requests, for which clients do not use CONNECT. */
function relayRequests(gateway: string): RequestListener {
  return (incoming, response) => {
    const relay = async (): Promise<void> => {
      const url = new URL(incoming.url ?? '');
      const address = { host: url.hostname, port: Number(url.port || 80) };
      const node = { name: '', ...address, service: { ...address, gateway } };
      const socket = await dial(node, AbortSignal.timeout(DIAL_TIMEOUT_MS));
      const { method, headers } = incoming;
      const outgoing = request(url, { method, headers, createConnection: () => socket.resume() });
      const [reply] = await once(incoming.pipe(outgoing.on('error', () => {})), 'response');
      reply
        .on('error', () => response.destroy())
        .pipe(response.writeHead(reply.statusCode, reply.headers));
    };
    // As with a refused connection, the client gets no response that a script could mistake for the service's.
    relay().catch(() => response.destroy());
  };
}
