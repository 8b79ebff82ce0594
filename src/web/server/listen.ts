/** Starts the server of `hermes serve`, on loopback by default. */
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createAdaptorServer } from '@hono/node-server';
import { UserError } from '../../base/user-error.ts';
import { type ServedStore, servedStore } from './app.ts';

/** The default port. If it is taken, the ports after it are tried. */
export const USUAL_PORT = 7400;
const TRIED = 20;

export interface Serving {
  readonly url: string;
  readonly server: Server;
}

/** Starts listening. If `port` is given, no other port is tried. Throws a `UserError` on failure. */
export async function listen(
  served: ServedStore,
  port: number | undefined,
  host = '127.0.0.1',
): Promise<Serving> {
  const ports =
    port === undefined ? Array.from({ length: TRIED }, (_, i) => USUAL_PORT + i) : [port];
  const app = servedStore({ ...served, readOnly: host !== '127.0.0.1' });
  for (const each of ports) {
    const server = createAdaptorServer({ fetch: app.fetch }) as Server;
    const failed = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
      server.once('error', resolve).listen(each, host, () => resolve(undefined));
    });
    if (failed === undefined) {
      const { port: got } = server.address() as AddressInfo;
      return {
        url: `http://${host === '127.0.0.1' ? 'localhost' : urlHost(host)}:${got}/`,
        server,
      };
    }
    if (failed.code !== 'EADDRINUSE')
      throw new UserError(
        `Cannot listen on port ${each}: ${failed.message}.`,
        'Choose another port, such as --port 8000.',
      );
  }
  throw new UserError(
    port === undefined
      ? `Ports ${USUAL_PORT} to ${USUAL_PORT + TRIED - 1} are all in use.`
      : `Port ${port} is in use.`,
    'Choose another port, such as --port 8000, or omit --port to use the next free one.',
  );
}

function urlHost(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}
