/** Polls a target until a node is ready, responds or has recovered. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { raceAbort } from '../base/aborted.ts';
import { describeError, targetError } from '../base/client-error.ts';
import { waitUntil } from '../base/timers.ts';
import type { NodeName } from '../base/operation.ts';
import { LIST_SOCKETS, parseListeningPorts } from './listening-ports.ts';
import type { SupervisorClient } from './supervisor/supervisor-client.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Target } from './target.ts';
import { LoginError } from './target/login-error.ts';

const POLLING = { intervalMs: 5, maxIntervalMs: 50 };
const REPORT_INTERVAL_MS = 5000;

/** Receives the current error of a long wait, without secrets. */
export type OnWait = (reason: string) => void;

/** Reports the errors that a loop dispatches as `retry` events of its signal, if the wait is long and they have changed. */
export function watchRetries(signal: AbortSignal, onWait: OnWait | undefined): void {
  let reported = { reason: '', ms: performance.now() };
  signal.addEventListener('retry', (event) => {
    if (signal.aborted || performance.now() - reported.ms < REPORT_INTERVAL_MS) return;
    const reason = `still waiting: ${describeError((event as CustomEvent).detail)}`;
    if (reason === reported.reason) return;
    reported = { reason, ms: performance.now() };
    onWait?.(reason);
  });
}

/**
 * Resolves when the target reports the node as ready. If `signal` aborts, rejects with the last error. A `LoginError`
 * is final once it has persisted for `loginGraceMs`.
 */
export function untilReady(
  target: Target,
  node: NodeInfo,
  signal: AbortSignal,
  loginGraceMs = 0,
): Promise<void> {
  let firstRejection: number | undefined;
  const throwIfFinal = (error: unknown): void => {
    // A `TypeError` may come from the incomplete response of a starting node, but a `ReferenceError` is never transient.
    if (error instanceof ReferenceError) throw targetError('ready', error);
    if (!(error instanceof LoginError)) return;
    firstRejection ??= performance.now();
    if (performance.now() - firstRejection >= loginGraceMs) throw error;
  };
  return poll(() => target.ready(node, signal), `${node.name} is not ready`, signal, throwIfFinal);
}

/**
 * Resolves when the node reports a status, whether or not it is serving. For a target without `status`, it waits until
 * the node is ready.
 */
export async function untilResponds(
  target: Target,
  node: NodeInfo,
  signal: AbortSignal,
): Promise<void> {
  const probe = (): Promise<unknown> =>
    target.status === undefined ? target.ready(node, signal) : target.status(node, signal);
  await poll(probe, `${node.name} is not responding`, signal);
}

/** Resolves when a service that no client connects to has opened a port, or if that cannot be seen before `signal` aborts. */
export async function untilListens(
  client: Pick<SupervisorClient, 'call'>,
  node: NodeName,
  signal: AbortSignal,
): Promise<void> {
  const probe = async (): Promise<void> => {
    const sockets = await client.call('exec', { node, argv: LIST_SOCKETS });
    if (parseListeningPorts(sockets).length === 0) throw new Error('it has no open port');
  };
  await poll(probe, `${node} is not ready`, signal).catch(() => {});
}

/** Resolves when the target reports that the system has recovered from faults. */
export async function untilSettled(
  target: Target,
  nodes: readonly NodeInfo[],
  signal: AbortSignal,
): Promise<void> {
  await poll(async () => target.settled?.(nodes, signal), 'the system has not recovered', signal);
}

/** Repeats `probe` until it succeeds. If `signal` aborts, rejects with `failure` and the last error. */
export async function poll(
  probe: () => unknown,
  failure: string,
  signal: AbortSignal,
  throwIfFinal?: (error: unknown) => void,
): Promise<void> {
  let lastError = 'no response';
  const succeeds = async (): Promise<boolean> => {
    try {
      // A target that ignores the signal must not make hermes wait forever.
      await raceAbort(probe(), signal);
      return true;
    } catch (error) {
      throwIfFinal?.(error);
      if (!signal.aborted) lastError = describeError(error);
      signal.dispatchEvent(new CustomEvent('retry', { detail: `${failure}: ${lastError}` }));
      return false;
    }
  };
  if (!(await waitUntil(succeeds, { ...POLLING, signal })))
    throw new Error(`${failure}: ${lastError}`);
}

/** Rejects unless the node's client port accepts a connection. */
export async function probePort({ host, port }: NodeInfo, signal: AbortSignal): Promise<void> {
  const socket = connect({ host, port }).on('error', () => {});
  await once(socket, 'connect', { signal }).finally(() => socket.destroy());
}
