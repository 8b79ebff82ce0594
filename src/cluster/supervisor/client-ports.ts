/**
 * Allocates the client ports of a cluster in blocks of 20, with node n at base + n. hermes binds the ports as soon as
 * it chooses them. It keeps them if it forwards connections to the nodes (`Driver.forward`), and otherwise
 * releases them just before the nodes bind them. It holds the unused base port for the cluster's lifetime, so that no
 * other cluster takes the block in between.
 */
import type { Server } from 'node:net';
import { UserError } from '../../base/user-error.ts';
import { findPortOwner, freePorts, LOOPBACK, releasePorts, tryListen } from '../ports.ts';

const FIRST_BASE = 7_100;
const LAST_BASE = 9_900;
const BLOCK = 20;

/** The listeners on the ports from `base + 1` upward, in order. */
export interface ReservedPorts {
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
export async function reservePorts(
  requested: number | undefined,
  count: number,
  skip = 0,
): Promise<ReservedPorts> {
  if (requested !== undefined) return reserveExactPorts(requested, listPorts(requested, count));
  const step = Math.ceil((count + 1) / BLOCK) * BLOCK;
  for (let base = FIRST_BASE + skip * step; base <= LAST_BASE; base += step) {
    const guard = await tryListen(base);
    if (guard === undefined) continue;
    const servers = await listenOnAll(listPorts(base, count));
    if (typeof servers !== 'number') return { base, guard, servers };
    guard.close();
  }
  throw new UserError(
    `could not find ${count} consecutive free ports between ${FIRST_BASE} and ${LAST_BASE + BLOCK}.`,
    'Choose another range with --base-port, or stop clusters with: hermes cluster down --all',
  );
}

/** Like `reservePorts`, for these ports of the block at `base`. */
export async function reserveExactPorts(
  base: number,
  ports: readonly number[],
): Promise<ReservedPorts> {
  const servers = await listenOnAll(ports);
  if (typeof servers === 'number') throw await portInUseError(servers, base, ports.length);
  return { base, guard: await tryListen(base), servers };
}

function listPorts(base: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => base + 1 + i);
}

/** Returns whether a search for free ports takes this port as the base of a block. */
export function guardsBlock(port: number): boolean {
  return port % BLOCK === 0;
}

/**
 * Listens on a port of the block at `base`, or else on any free one. Beyond the block, a port that seems free may be
 * that of another cluster's node, which is down.
 */
export async function reservePort(base: number, offset: number): Promise<Server> {
  const requested = offset < BLOCK ? await tryListen(base + offset) : undefined;
  const server = requested ?? (await tryListen((await freePorts(LOOPBACK, 1))[0] as number));
  if (server === undefined) throw new Error(`no free port on ${LOOPBACK}`);
  return server;
}

/** Listens on all of the ports. Returns the listeners, or the first port that is in use. */
async function listenOnAll(ports: readonly number[]): Promise<Server[] | number> {
  const results = await Promise.all(ports.map((port) => tryListen(port)));
  const servers = results.filter((server) => server !== undefined);
  if (servers.length === ports.length) return servers;
  await releasePorts(servers);
  return ports[results.indexOf(undefined)] as number;
}

async function portInUseError(port: number, base: number, count: number): Promise<UserError> {
  const owner = await findPortOwner(port);
  const next = base + Math.ceil((count + 1) / BLOCK) * BLOCK;
  return new UserError(
    `port ${port} is in use by another process${owner === undefined ? '' : ` (${owner})`}.`,
    `Choose another range with --base-port ${next}, or stop that process.`,
  );
}
