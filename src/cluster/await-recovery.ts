/** Checks that running pods have recovered from a fault. Another fault could turn a degraded cluster into a lasting outage. */
import { abortAfter } from '../base/timers.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Target } from './target.ts';
import type { SupervisorClient } from './supervisor/supervisor-client.ts';
import { untilReady } from './until-ready.ts';

/**
 * Returns what is still wrong after `ms`, if anything. Both Kubernetes and the client are asked, because a pod may have no
 * readiness probe, and a Service hides a failed pod from the client.
 */
export async function awaitRecovery(
  target: Target,
  infos: readonly NodeInfo[],
  supervisor: Pick<SupervisorClient, 'call'>,
  ms: number,
  stopping: AbortSignal,
): Promise<string | undefined> {
  const deadline = AbortSignal.any([abortAfter(ms), stopping]);
  const results = await Promise.allSettled([
    supervisor.call('awaitReadiness', { ms }),
    ...infos.map((info) => untilReady(target, info, deadline, ms)),
  ]);
  const errors = results.flatMap((each) =>
    each.status === 'rejected' ? (each.reason as Error).message : [],
  );
  return errors.join('; ') || undefined;
}
