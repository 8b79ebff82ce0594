/** Waiting for a node: the target is asked again until it says yes. */
import { aborted } from '../../base/aborted.ts';
import { describeError, targetError } from '../../base/client-error.ts';
import type { NodeInfo, Target } from '../target.ts';

/** Pause between two questions, in ms. It grows, so that a slow node is not kept busy with answers. */
const ASK_AGAIN_MS = 5;
const ASK_AT_MOST_MS = 50;

/** Resolves when the target calls the node ready. Rejects, with what it said last, when `signal` aborts. */
export function untilReady(target: Target, node: NodeInfo, signal: AbortSignal): Promise<void> {
  const ready = async (): Promise<void> => target.ready(node, signal);
  // A `TypeError` may come from the incomplete response of a starting node, but a `ReferenceError` never passes.
  const ask = (): Promise<unknown> =>
    ready().catch((error: unknown) => {
      if (error instanceof ReferenceError) return error;
      throw error;
    });
  return until(ask, `${node.name} is not ready`, signal).then((bug) => {
    if (bug instanceof ReferenceError) throw targetError('ready', bug);
  });
}

/**
 * Resolves when the node reports its status, whether it serves or not; for a target without `status`, when the node
 * is ready.
 */
export async function untilAnswers(
  target: Target,
  node: NodeInfo,
  signal: AbortSignal,
): Promise<void> {
  const ask = (): Promise<unknown> =>
    target.status === undefined ? target.ready(node, signal) : target.status(node, signal);
  await until(ask, `${node.name} does not answer`, signal);
}

/** Resolves when the system has recovered from faults, as its target sees it. */
export async function untilSettled(
  target: Target,
  nodes: readonly NodeInfo[],
  signal: AbortSignal,
): Promise<void> {
  await until(async () => target.settled?.(nodes, signal), 'it has not come to rest', signal);
}

async function until(
  ask: () => Promise<unknown>,
  what: string,
  signal: AbortSignal,
): Promise<unknown> {
  let said = 'no answer';
  // A target that ignores the signal must not make hermes wait forever.
  const timeout = aborted(signal);
  timeout.catch(() => {});
  let pauseMs = ASK_AGAIN_MS;
  while (!signal.aborted) {
    try {
      return await Promise.race([ask(), timeout]);
    } catch (error) {
      if (!signal.aborted) said = describeError(error);
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      pauseMs = Math.min(ASK_AT_MOST_MS, pauseMs * 1.2);
    }
  }
  throw new Error(`${what}: ${said}`);
}
