/**
 * Allocates the client ports of a cluster in blocks of 20, with node n at base + n. hermes binds the ports as soon as
 * it chooses them. It keeps them if it forwards connections to the nodes (`forwardsClientPorts`), and otherwise
 * releases them just before the nodes bind them. It holds the unused base port for the cluster's lifetime, so that no
 * other cluster takes the block in between.
 */
import { createServer, type AddressInfo, type Server } from 'node:net';
import { UserError } from '../../../base/user-error.ts';
import { whoHas } from '../testbed/ports.ts';

const FIRST_BASE = 7_100;
const LAST_BASE = 9_900;
const BLOCK = 20;
const HOST = '127.0.0.1';

/** The listeners on the ports from `base + 1` upward, in order. */
export interface TakenPorts {
  readonly base: number;
  /**
   * The listener on the base port. It is undefined if the user requested this block and another process has that port.
   */
  readonly guard: Server | undefined;
  readonly servers: readonly Server[];
}

/**
 * Reserves the requested block of ports, or else the first free one after skipping `skip` blocks. If a requested port
 * is in use, throws a `UserError` that names it and, if possible, its owner.
 */
export async function takePorts(
  wanted: number | undefined,
  count: number,
  skip = 0,
): Promise<TakenPorts> {
  if (wanted !== undefined) {
    const servers = await takeAll(wanted, count);
    if (typeof servers === 'number') throw await portTaken(servers, wanted, count);
    return { base: wanted, guard: await take(wanted), servers };
  }
  const step = Math.ceil((count + 1) / BLOCK) * BLOCK;
  for (let base = FIRST_BASE + skip * step; base <= LAST_BASE; base += step) {
    const guard = await take(base);
    if (guard === undefined) continue;
    const servers = await takeAll(base, count);
    if (typeof servers !== 'number') return { base, guard, servers };
    guard.close();
  }
  throw new UserError(
    `could not find ${count} consecutive free ports between ${FIRST_BASE} and ${LAST_BASE + BLOCK}.`,
    'Choose another range with --base-port, or stop clusters with: hermes cluster down --all',
  );
}

/** Listens on the requested port or, if it is in use, on any free one. */
export async function takePort(wanted: number): Promise<{ port: number; server: Server }> {
  const server = (await take(wanted)) ?? (await take(0));
  if (server === undefined) throw new Error(`no free port on ${HOST}`);
  return { port: (server.address() as AddressInfo).port, server };
}

/** Closes the listeners on the nodes' ports, and resolves when the nodes can bind them. */
export async function freePortsAgain({ servers }: Pick<TakenPorts, 'servers'>): Promise<void> {
  await Promise.all(
    servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve()))),
  );
}

/** Listens on all of the ports. Returns the listeners, or the first port that is in use. */
async function takeAll(base: number, count: number): Promise<Server[] | number> {
  const tried = await Promise.all(Array.from({ length: count }, (_, i) => take(base + 1 + i)));
  const servers = tried.filter((server) => server !== undefined);
  if (servers.length === count) return servers;
  await freePortsAgain({ servers });
  return base + 1 + tried.indexOf(undefined);
}

function take(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer({ noDelay: true });
    server.once('error', () => resolve(undefined));
    server.listen({ host: HOST, port, exclusive: true }, () => resolve(server));
  });
}

async function portTaken(port: number, base: number, count: number): Promise<UserError> {
  const owner = await whoHas(port);
  const next = base + Math.ceil((count + 1) / BLOCK) * BLOCK;
  return new UserError(
    `port ${port} is in use by another process${owner === undefined ? '' : ` (${owner})`}.`,
    `Choose another range with --base-port ${next}, or stop that process.`,
  );
}
