/** Finds the node that accepts writes among the addresses of a URL. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Endpoint,
  LoginError,
  type NodeInfo,
  Unavailable,
} from '../../src/cluster/target-api.ts';
import { reportRetry } from './retry.ts';

/** How long a client waits for its own node before it also tries the others. */
const OWN_NODE_MS = 300;
const LEADER_TIMEOUT_MS = 1_500;
const POLL_MS = 200;

interface Closable {
  close(): void;
}

/** Connects to a node, and rejects unless that same connection accepts writes: a proxy may route the next elsewhere. */
export type OpenWritable<C> = (node: Endpoint, signal: AbortSignal) => Promise<C>;

/** Prefers the client's own node. The others are tried concurrently, so that a paused one delays nothing. */
export async function openAnyWritable<C extends Closable>(
  open: OpenWritable<C>,
  node: NodeInfo,
  signal: AbortSignal,
): Promise<C> {
  const finished = new AbortController();
  const searching = AbortSignal.any([signal, finished.signal]);
  const own = open(node, searching);
  const headStart = Promise.race([own, sleep(OWN_NODE_MS, undefined, { ref: false })]);
  const early = await headStart.catch(() => undefined);
  if (early !== undefined) return early;
  const others = (node.endpoints ?? []).filter(({ name }) => name !== node.name);
  const attempts = [own, ...others.map((other) => open(other, searching))];
  const winner = await Promise.any(attempts).catch(({ errors }: { errors: Error[] }) => {
    if (errors.every((error) => error instanceof LoginError)) throw errors[0] as Error;
    const reasons = new Set(errors.map(({ message }) => message));
    throw new Unavailable(`no node accepts writes: ${[...reasons].join('; ')}`);
  });
  finished.abort();
  for (const attempt of attempts)
    attempt.then((connection) => connection === winner || connection.close(), ignore);
  return winner;
}

/** Returns the only writable node. A single address may be a proxy, and several writable nodes have no leader. */
export async function findLeader(
  open: OpenWritable<Closable>,
  nodes: readonly NodeInfo[],
): Promise<string | undefined> {
  const writable = await listWritable(open, nodes);
  return writable.length === 1 && nodes.length > 1 ? writable[0]?.name : undefined;
}

/** Returns whether `findLeader` can name no leader, as opposed to one that has not responded in time. */
export async function isLeaderless(
  open: OpenWritable<Closable>,
  nodes: readonly NodeInfo[],
): Promise<boolean> {
  return nodes.length === 1 || (await listWritable(open, nodes)).length > 1;
}

async function listWritable(
  open: OpenWritable<Closable>,
  nodes: readonly NodeInfo[],
): Promise<NodeInfo[]> {
  const signal = AbortSignal.timeout(LEADER_TIMEOUT_MS);
  const results = await Promise.allSettled(
    nodes.map(async (node) => (await open(node, signal)).close()),
  );
  return nodes.filter((_, i) => results[i]?.status === 'fulfilled');
}

/** Repeats an idempotent action while it throws `Unavailable`, as it does until a failover has finished. */
export async function whileUnavailable(
  signal: AbortSignal,
  action: () => Promise<void>,
): Promise<void> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!isUnavailable(error)) throw error;
      reportRetry(signal, error);
      await sleep(POLL_MS);
      if (signal.aborted) throw error;
    }
  }
}

/** `instanceof Unavailable` would match every `Definite`, because that class compares by name. */
function isUnavailable(error: unknown): boolean {
  return error instanceof Error && error.constructor === Unavailable;
}

function ignore(): void {}
