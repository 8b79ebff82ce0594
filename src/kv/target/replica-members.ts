/** Membership changes and leader discovery for a cluster of built-in replicas. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { mostFrequentId } from '../../nemesis/cluster-state.ts';
import type { MemberChanges } from '../../cluster/target.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { MembershipCommands } from '../protocols/protocol.ts';
import { sendCommand, fetchStatus } from './replica-admin.ts';
import { ReplicaError } from '../../cluster/target/refused.ts';

/** The interval at which a joining or leaving node is polled, in ms. */
const POLL_INTERVAL_MS = 20;
const POLL_TIMEOUT_MS = 400;
const LEADER_TIMEOUT_MS = 300;

/** Under a protocol without a command for the removal of another member, the node itself asks to leave. */
export function createMemberChanges({ remove, mend }: MembershipCommands): MemberChanges {
  return {
    join: (node, signal) => change(node, 'JOIN', ({ state }) => state === 'serving', signal),
    async leave(node, signal, recipient) {
      if (recipient === undefined || remove === undefined)
        await change(node, 'LEAVE', ({ state }) => state === 'left', signal);
      else await sendCommand(recipient, ['HERMES', remove, node.name], signal);
    },
    ...(mend !== undefined && {
      mend: (node, signal) => change(node, 'MEND', ({ vote }) => vote === 'yes', signal),
    }),
  };
}

/**
 * Sends the command and polls until it has taken effect. The command is idempotent, so it is repeated after a lost
 * connection, which may have cancelled it.
 */
async function change(
  node: NodeInfo,
  subcommand: 'JOIN' | 'LEAVE' | 'MEND',
  done: (status: NodeStatus) => boolean,
  signal: AbortSignal,
): Promise<void> {
  let isSent = false;
  let lastProblem = 'no response';
  while (!signal.aborted) {
    try {
      if (!isSent) await sendCommand(node, ['HERMES', subcommand], signal);
      isSent = true;
      const pollSignal = AbortSignal.any([signal, AbortSignal.timeout(POLL_TIMEOUT_MS)]);
      const status = await fetchStatus(node, pollSignal);
      if (done(status)) return;
      lastProblem = `its state is "${status.state}"`;
    } catch (error) {
      if (error instanceof ReplicaError) throw new Error(error.reason);
      if (!signal.aborted) lastProblem = (error as Error).message;
      isSent = false;
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
  throw new Error(lastProblem);
}

/** Returns the leader that most responding nodes report, or undefined if none reports one. */
export async function findLeader(nodes: readonly NodeInfo[]): Promise<NodeName | undefined> {
  const reportedLeaders = await Promise.all(
    nodes.map(async (node) => {
      const status = await fetchStatus(node, AbortSignal.timeout(LEADER_TIMEOUT_MS)).catch(
        () => null,
      );
      return status?.leader;
    }),
  );
  const leader = mostFrequentId(reportedLeaders);
  return leader === undefined ? undefined : nodeName(leader);
}
