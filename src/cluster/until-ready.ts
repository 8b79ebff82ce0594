/** Polls a target until a node is ready, responds or has recovered. */
import { aborted } from '../base/aborted.ts';
import { describeError, targetError } from '../base/client-error.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Target } from './target.ts';
import { LoginError } from './target/login-error.ts';

/** The initial and maximum polling intervals. The interval grows so that a slow node is not flooded with requests. */
const INITIAL_POLL_MS = 5;
const MAX_POLL_MS = 50;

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
  const isFinal = (error: unknown): boolean => {
    if (!(error instanceof LoginError)) return false;
    firstRejection ??= performance.now();
    return performance.now() - firstRejection >= loginGraceMs;
  };
  const ready = async (): Promise<void> => target.ready(node, signal);
  // A `TypeError` may come from the incomplete response of a starting node, but a `ReferenceError` is never transient.
  const probe = (): Promise<unknown> =>
    ready().catch((error: unknown) => {
      if (error instanceof ReferenceError || isFinal(error)) return error;
      throw error;
    });
  return poll(probe, `${node.name} is not ready`, signal).then((bug) => {
    if (bug instanceof LoginError) throw bug;
    if (bug instanceof ReferenceError) throw targetError('ready', bug);
  });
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

/** Resolves when the target reports that the system has recovered from faults. */
export async function untilSettled(
  target: Target,
  nodes: readonly NodeInfo[],
  signal: AbortSignal,
): Promise<void> {
  await poll(async () => target.settled?.(nodes, signal), 'the system has not recovered', signal);
}

async function poll(
  probe: () => Promise<unknown>,
  failure: string,
  signal: AbortSignal,
): Promise<unknown> {
  let lastError = 'no response';
  // A target that ignores the signal must not make hermes wait forever.
  using timeout = aborted(signal);
  timeout.catch(() => {});
  let pauseMs = INITIAL_POLL_MS;
  while (!signal.aborted) {
    try {
      return await Promise.race([probe(), timeout]);
    } catch (error) {
      if (!signal.aborted) lastError = describeError(error);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      pauseMs = Math.min(MAX_POLL_MS, pauseMs * 1.2);
    }
  }
  throw new Error(`${failure}: ${lastError}`);
}
