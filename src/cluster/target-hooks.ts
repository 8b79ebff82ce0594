/** Calls a target's `setup` and `teardown` with a timeout, and attributes their errors to the target. */
import { outcomeFromResponse } from '../base/client-outcome.ts';
import { describeError, targetError } from '../base/client-error.ts';
import { UserError } from '../base/user-error.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Target } from './target.ts';
import { withTimeout } from '../base/timers.ts';
import { type OnWait, watchRetries } from './until-ready.ts';

const SETUP_TIMEOUT_MS = 60_000;
/** How long an aborted `setup` may take to report what it was waiting for. */
const ABORT_GRACE_MS = 500;
const TEARDOWN_TIMEOUT_MS = 30_000;

/** The `setup` of a target that declares `isolatesRuns` has failed on a cluster that it had already set up. */
export class SharedSetupError extends UserError {
  constructor({ message, hint }: UserError) {
    const fix =
      'setup() is called again for each run that shares the cluster. Skip its one-time steps if node.sharedWith is set, or remove isolatesRuns.';
    super(
      `with isolatesRuns, a repeated setup() failed: ${message}`,
      // A stack trace would include the frames of hermes' own bundle.
      hint === undefined || hint.startsWith('at ') ? fix : `${fix}\n${hint}`,
    );
  }
}

/** Throws a `UserError` if `setup` throws or times out. */
export async function setUp(
  target: Target,
  nodes: readonly NodeInfo[],
  timeoutMs: number = SETUP_TIMEOUT_MS,
  onWait?: OnWait,
): Promise<void> {
  const signal = AbortSignal.timeout(timeoutMs);
  watchRetries(signal, onWait);
  const timeout = (cause: unknown): UserError =>
    new UserError(
      `the setup() of the target ${target.name} did not finish within ${timeoutMs / 1000} s.`,
      cause === signal.reason
        ? 'Check what it waits for: ready() had succeeded on every node.'
        : `Its last error was: ${describeError(cause)}`,
    );
  try {
    const work = Promise.resolve(target.setup?.(nodes, signal));
    await withTimeout(timeoutMs + ABORT_GRACE_MS, work, () => signal.reason as Error);
  } catch (error) {
    throw signal.aborted ? timeout(error) : targetError('setup', error);
  }
}

/** Returns a description of what is left if the data could not be removed. It never throws. */
export async function tearDown(target: Target, nodes: readonly NodeInfo[]): Promise<string[]> {
  const describeLeftovers = (reason: string): string[] => [
    `the data of the run ${nodes[0]?.run}: ${reason}`,
  ];
  if (target.teardown === undefined) return describeLeftovers('the target has no teardown()');
  try {
    const teardown = target.teardown(nodes, AbortSignal.timeout(TEARDOWN_TIMEOUT_MS));
    await withTimeout(TEARDOWN_TIMEOUT_MS, teardown, () => new Error('timeout'));
    return [];
  } catch (error) {
    return describeLeftovers(`teardown() failed (${describeError(error)})`);
  }
}

/** Gives a target that has `delete` but no `teardown` one that deletes every key its clients have used. */
export function withDefaultTeardown(target: Target): Target {
  if (target.teardown !== undefined || !target.operations.includes('delete')) return target;
  const keys = new Set<number>();
  return {
    ...target,
    async connect(node, signal) {
      const client = await target.connect(node, signal);
      return {
        ...(client.closed !== undefined && { closed: client.closed }),
        close: () => client.close(),
        invoke(op, timeout) {
          keys.add(op.key);
          return client.invoke(op, timeout);
        },
      };
    },
    async teardown(nodes, signal) {
      const errors: unknown[] = [];
      // A node may be down, or refuse the deletions because it is not the leader.
      for (const node of nodes) {
        await deleteKeys(target, node, keys, signal).catch((error: unknown) => errors.push(error));
        if (keys.size === 0) return;
      }
      throw errors[0];
    },
  };
}

/** Removes each key from the set once the node has deleted it. */
async function deleteKeys(
  target: Target,
  node: NodeInfo,
  keys: Set<number>,
  signal: AbortSignal,
): Promise<void> {
  const client = await target.connect(node, signal);
  try {
    for (const key of keys) {
      const op = { f: 'delete', key, value: null };
      const outcome = outcomeFromResponse(op, await client.invoke(op, signal));
      if (outcome.type !== 'ok') throw new Error(outcome.error);
      keys.delete(key);
    }
  } finally {
    await client.close();
  }
}
