/** Lets the waits of a run or a command take account of the target's `afterStart`, which the supervisor runs. */
import { abortAfter } from '../base/timers.ts';
import type { SupervisorClient } from './supervisor/supervisor-client.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Target } from './target.ts';
import { poll, probePort, untilResponds } from './until-ready.ts';

type Supervisor = Pick<SupervisorClient, 'call'>;

/** The time for which a fault waits for the hook, once the node has opened its port. */
const HOOK_GRACE_MS = 3_000;

/** Returns the target with a `ready` and a `status` that reject with the last error of `afterStart` until it succeeds. */
export function withStartCheck<T extends Target>(target: T, supervisor: Supervisor): T {
  if (target.afterStart === undefined) return target;
  const guard =
    <R>(method: (node: NodeInfo, signal: AbortSignal) => Promise<R>) =>
    async (node: NodeInfo, signal: AbortSignal): Promise<R> => {
      await supervisor.call('checkStart', { node: node.name });
      return method.call(target, node, signal);
    };
  const { ready, status } = target;
  return { ...target, ready: guard(ready), ...(status && { status: guard(status) }) };
}

/**
 * Resolves when a restarted node responds, or when only its `afterStart` keeps it from that. An outage does not count
 * while a fault waits here, so a failing hook must not prolong the wait.
 */
export async function untilRestarted(
  target: Target,
  supervisor: Supervisor,
  node: NodeInfo,
  signal: AbortSignal,
): Promise<void> {
  if (target.afterStart !== undefined) {
    const failure = `${node.name} is not responding`;
    const check = (): Promise<void> => supervisor.call('checkStart', { node: node.name });
    await poll(() => check().catch(() => probePort(node, signal)), failure, signal);
    const grace = AbortSignal.any([signal, abortAfter(HOOK_GRACE_MS)]);
    try {
      await poll(check, failure, grace);
    } catch {
      return;
    }
  }
  await untilResponds(target, node, signal);
}
