/** Finds free ports on this machine, and the owner of a port that is in use. */
import { randomInt } from 'node:crypto';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { runTool } from './netns/tool.ts';

export const LOOPBACK = '127.0.0.1';
/** The peer port of a member that has its own address. */
export const PEER_PORT = 7000;

/** The range from which ports are chosen. It lies below the ephemeral ports that outgoing connections use. */
const MIN_PORT = 20_000;
const MAX_PORT = 32_000;
const MAX_ATTEMPTS = 200;

/** Returns a listener on the port, or undefined if the port cannot be bound right now. */
export function tryListen(port: number, host = LOOPBACK): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer({ noDelay: true });
    server.once('error', () => resolve(undefined));
    server.listen({ host, port, exclusive: true }, () => resolve(server));
  });
}

/** Closes listeners, and resolves when another process can bind their ports. */
export async function releasePorts(servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
}

/**
 * Finds `count` distinct free ports. Another process may take one before it is used, in which case the caller must
 * retry.
 */
export async function freePorts(host: string, count: number): Promise<number[]> {
  const servers = new Map<number, Server>();
  for (let i = 0; i < MAX_ATTEMPTS && servers.size < count; i++) {
    const port = randomInt(MIN_PORT, MAX_PORT);
    const server = await tryListen(port, host);
    if (server !== undefined) servers.set(port, server);
  }
  await releasePorts([...servers.values()]);
  if (servers.size < count) throw new Error(`could not find ${count} free ports on ${host}`);
  return [...servers.keys()];
}

/** Describes the process that listens on a TCP port, such as `pid 4711, redis-server`, if this user can see it. */
export async function findPortOwner(port: number): Promise<string | undefined> {
  const output = await runTool(['ss', '-Hltnp', `sport = :${port}`])
    .catch(() => runTool(['lsof', '-nP', `-iTCP:${port}`, '-sTCP:LISTEN', '-Fpc']))
    .catch(() => '');
  const match =
    /"(?<name>.*?)",pid=(?<pid>\d+)/.exec(output) ?? /^p(?<pid>\d+)\nc(?<name>.*)/m.exec(output);
  return match?.groups && `pid ${match.groups['pid']}, ${match.groups['name']}`;
}

export function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}
