/** Membership changes and leader discovery for a cluster of built-in replicas. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { mostNamed } from '../../harness/nemesis/standing.ts';
import type { MemberChanges, NodeInfo } from '../../harness/target.ts';
import { command, statusOf } from './replica-admin.ts';
import { Refused } from '../../harness/target/refused.ts';

/** The interval at which a joining or leaving node is polled, in ms. */
const LOOK_EVERY_MS = 20;
const LOOK_WITHIN_MS = 400;
const LEADER_WITHIN_MS = 300;

export const MEMBERS: MemberChanges = {
  join: (node, signal) => change(node, 'JOIN', ({ state }) => state === 'serving', signal),
  leave: (node, signal) => change(node, 'LEAVE', ({ state }) => state === 'left', signal),
  mend: (node, signal) => change(node, 'MEND', ({ vote }) => vote === 'yes', signal),
};

/**
 * Sends the command and polls until it has taken effect. A replica persists its intent first and continues after a lost
 * connection, so the command can safely be repeated.
 */
async function change(
  node: NodeInfo,
  word: 'JOIN' | 'LEAVE' | 'MEND',
  done: (status: NodeStatus) => boolean,
  signal: AbortSignal,
): Promise<void> {
  let said = false;
  let last = 'no response';
  while (!signal.aborted) {
    try {
      if (!said) await command(node, ['HERMES', word], signal);
      said = true;
      const late = AbortSignal.any([signal, AbortSignal.timeout(LOOK_WITHIN_MS)]);
      const status = await statusOf(node, late);
      if (done(status)) return;
      last = `its state is "${status.state}"`;
    } catch (error) {
      if (error instanceof Refused) throw new Error(error.reason);
      if (!signal.aborted) last = (error as Error).message;
      said = false;
    }
    await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
  }
  throw new Error(last);
}

/** Returns the leader that most responding nodes report, or undefined if none reports one. */
export async function leaderOf(nodes: readonly NodeInfo[]): Promise<NodeName | undefined> {
  const named = await Promise.all(
    nodes.map(async (node) => {
      const status = await statusOf(node, AbortSignal.timeout(LEADER_WITHIN_MS)).catch(() => null);
      return status?.leader;
    }),
  );
  const leader = mostNamed(named);
  return leader === undefined ? undefined : nodeName(leader);
}
