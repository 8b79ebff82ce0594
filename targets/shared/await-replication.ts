/** A replication barrier for modes whose reads may be stale. */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeInfo, Op, Target } from '../../src/cluster/target-api.ts';
import { withConnection } from './message-client.ts';
import { reportRetry } from './retry.ts';

/** The key of the replication marker. Workloads never use negative keys. */
const MARKER_KEY = -1;
const POLL_MS = 20;

/**
 * Writes a marker and resolves once a read on every node returns it. The nodes apply commits in order, so they then
 * have all earlier writes too. Without this barrier, a stale final read would be reported as a lost write.
 */
export async function awaitReplication(
  connect: Target['connect'],
  nodes: readonly NodeInfo[],
  signal: AbortSignal,
): Promise<void> {
  const invoke = (node: NodeInfo, op: Op): Promise<unknown> =>
    withConnection(connect(node, signal), signal, (client) => client.invoke(op, signal));
  const marker = randomInt(2 ** 31);
  await invoke(nodes[0] as NodeInfo, { f: 'write', key: MARKER_KEY, value: marker });
  for (const node of nodes) {
    // A read fails while the node lacks the table, which is also a matter of replication lag.
    const read = (): Promise<unknown> =>
      invoke(node, { f: 'read', key: MARKER_KEY, value: null }).catch((error: unknown) => error);
    for (let seen = await read(); seen !== marker; seen = await read()) {
      await sleep(POLL_MS);
      const reason = seen instanceof Error ? `: ${seen.message}` : '';
      const error = new Error(`${node.name} has not replicated the latest write${reason}`);
      if (signal.aborted) throw error;
      reportRetry(signal, error);
    }
  }
}
