/** Decides whether a test's process is ready, and explains why one never opens its port. */
import { setTimeout as sleep } from 'node:timers/promises';
import { logToStderr } from '../../../cluster/create-runtime.ts';
import { listOpenFiles, listTcpSockets } from '../../../cluster/local/open-files.ts';
import { findMarked } from '../../../cluster/local/process-tree.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import { openSocket } from '../../../cluster/target/open-socket.ts';
import { UserError } from '../../../base/user-error.ts';
import { LOCALHOST } from '../network.ts';
import type { Instance } from './instances.ts';
import { getMarker } from './program.ts';

/** A worker shows no sign of readiness, but one that cannot start has usually exited by then. */
const WORKER_START_MS = 1000;
/** A search for other ports reads the environment of every process. */
const SEARCH_INTERVAL_MS = 1000;
/** Build tools and debuggers open ports long before the application does, so other ports only cause a hint. */
const SEARCHES_BEFORE_HINT = 5;

export function createProbe(
  instance: Instance,
): (node: NodeInfo, signal: AbortSignal) => Promise<void> {
  let searchedMs = 0;
  let hint: string | undefined;
  let searchesWithHint = 0;
  const search = (node: NodeInfo): void => {
    searchedMs = performance.now();
    hint = explainOtherPorts(instance, node);
    if (hint !== undefined && ++searchesWithHint === SEARCHES_BEFORE_HINT)
      logToStderr(`  still waiting: ${hint}`);
  };
  return async (node, signal) => {
    if (instance.listens === false) return sleep(WORKER_START_MS, undefined, { signal });
    if (!(await isListening(node.port, signal))) {
      if (performance.now() - searchedMs > SEARCH_INTERVAL_MS) search(node);
      throw new Error(hint ?? `nothing listens on port ${node.port}`);
    }
    // The port has proved to be right, so a slow restart needs no hint.
    searchesWithHint = SEARCHES_BEFORE_HINT;
    if (instance.ready === undefined) return;
    const status = await fetchStatus(node.port, instance.ready, signal);
    // A server that redirects or demands a login is running.
    if (status > 403) throw new Error(`GET ${instance.ready} responded with HTTP ${status}`);
  };
}

/** Throws if another program has a fixed port, because the test would then change that program's data. */
export async function requireFreePorts(
  all: readonly Instance[],
  signal: AbortSignal,
): Promise<void> {
  for (const { name, port } of all)
    if (port !== undefined && (await isListening(port, signal)))
      throw new UserError(
        `the port ${port} of ${name} is already in use.`,
        'Stop the program that listens on it. To test a running service, remove "processes".',
      );
}

export function isListening(port: number, signal: AbortSignal): Promise<boolean> {
  return openSocket({ host: LOCALHOST, port }, signal, () => new Error('timeout')).then(
    (socket) => socket.destroy().destroyed,
    () => false,
  );
}

async function fetchStatus(port: number, path: string, signal: AbortSignal): Promise<number> {
  const response = await fetch(`http://${LOCALHOST}:${port}${path}`, {
    signal,
    redirect: 'manual',
  });
  await response.body?.cancel();
  return response.status;
}

function explainOtherPorts(instance: Instance, node: NodeInfo): string | undefined {
  const ports = listListeningPorts(findMarked(getMarker(node)));
  if (ports.length === 0 || ports.includes(node.port)) return undefined;
  const expected =
    instance.port === undefined ? `$PORT (${node.port})` : `its "port" (${node.port})`;
  const port = ports.join(' or ');
  return `${node.name} listens on port ${port}, but not on ${expected}. Unless it is still starting, pass $PORT to it in "command" or "env", or give the process port: ${port}.`;
}

function listListeningPorts(pids: readonly number[]): number[] {
  const files = new Set(pids.flatMap(listOpenFiles));
  const own = listTcpSockets().filter((each) => each.isListening && files.has(each.file));
  return [...new Set(own.map(({ localPort }) => localPort))];
}
