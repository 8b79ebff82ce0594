/** Implements `hermes cluster kill|pause|resume`. */
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { SupervisorClient } from '../../cluster/supervisor/supervisor-client.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import type { Target } from '../../cluster/target.ts';
import { modeOfSpec, restoreTarget } from '../../cluster/target/restore-target.ts';
import { injectFault, manualFault, healNodeFaults } from '../../cluster/supervisor/faults.ts';
import { findProtocol } from './protocol-text.ts';
import { selectNodes } from './select-nodes.ts';
import { nameFlag } from './status-text.ts';
import { quorumSize } from './view-text.ts';
import { fetchVoters, hasQuorum } from './voters.ts';
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';

/** The affected nodes and the lines to print. */
export interface NodeCommandResult {
  readonly nodes: readonly NodeName[];
  readonly lines: readonly string[];
}

/** Runs `act` on each named node. Throws a `UserError` if no node is named. */
async function withNodes(
  cluster: string,
  words: readonly string[],
  act: (supervisor: SupervisorClient, node: NodeName) => Promise<string>,
  after: (
    description: ClusterDescription,
    nodes: readonly NodeName[],
  ) => readonly string[] | Promise<readonly string[]> = () => [],
): Promise<NodeCommandResult> {
  return withSupervisor(cluster, async (supervisor, description) => {
    const selectedNodes = selectNodes(description, words);
    const lines = await Promise.all(selectedNodes.map((node) => act(supervisor, node)));
    const summary = await after(await supervisor.call('describe', {}), selectedNodes);
    return { nodes: selectedNodes, lines: [...lines, ...summary] };
  });
}

export async function killNodes(
  cluster: string,
  words: readonly string[],
): Promise<NodeCommandResult> {
  return withNodes(
    cluster,
    words,
    async (supervisor, node) => {
      const report = await injectFault(supervisor, manualFault({ kind: 'kill', nodes: [node] }));
      return report.bitten ? `${node} was killed` : `${node} was already down`;
    },
    async (description, nodes) => {
      const restartCommand = `hermes cluster restart ${nodes.join(' ')}${nameFlag(cluster)}`;
      return [
        `  ${await describeRemainingCluster(description)}`,
        `  to restart: ${restartCommand}`,
      ];
    },
  );
}

/** Describes how the rest of the cluster will behave without the killed nodes. */
async function describeRemainingCluster(description: ClusterDescription): Promise<string> {
  const { nodes, target: spec } = description;
  const running = nodes.filter(({ state }) => state === 'running').map(({ name }) => name);
  const protocol = findProtocol(spec);
  if (protocol === undefined)
    return running.length === 0 ? 'no nodes are running' : `up: ${running.join(' ')}`;
  const target: Partial<Target> = (await restoreTarget(spec)) ?? {};
  const { voters, areFixed, members, available } = await fetchVoters(description, target);
  const isInMemory = target.survives?.data === 'memory';
  const holdsData = nodes.some(({ name, state }) => state !== 'down' && members.includes(name));
  if (isInMemory && !holdsData) return 'no members are left: all data is lost';
  if (running.length === 0)
    return `no nodes are running; the data remains ${isInMemory ? 'in the paused members' : 'on their disks'}`;
  const describeWait = (needed: readonly NodeName[]): string =>
    needed.length === 1
      ? `until ${needed[0]} is up again`
      : `until ${quorumSize(needed)} of ${needed.join(' ')} are up again`;
  if (!hasQuorum(voters, available))
    return `${running.join(' ')} will reject ${modeOfSpec(spec).mode === undefined ? 'all requests' : 'writes'} ${describeWait(voters)}`;
  if (!areFixed) return `the other nodes continue; the voters are still ${voters.join(' ')}`;
  if (protocol.members === undefined) return 'the other nodes continue without it';
  return hasQuorum(members, running)
    ? 'the other nodes continue once they have removed it from the view, in about half a second'
    : `writes wait ${describeWait(members)}`;
}

export async function pauseNodes(
  cluster: string,
  words: readonly string[],
): Promise<NodeCommandResult> {
  return withNodes(
    cluster,
    words,
    async (supervisor, node) => {
      const report = await injectFault(supervisor, manualFault({ kind: 'pause', nodes: [node] }));
      if (!report.bitten)
        throw new UserError(`${node} cannot be paused because it is not running.`);
      return `${node} is paused`;
    },
    (_, nodes) => [`  to resume: hermes cluster resume ${nodes.join(' ')}${nameFlag(cluster)}`],
  );
}

export async function resumeNodes(
  cluster: string,
  words: readonly string[],
): Promise<NodeCommandResult> {
  return withNodes(cluster, words, async (supervisor, node) => {
    const reports = await healNodeFaults(supervisor, 'pause', node);
    if (reports.length === 0) throw new UserError(`${node} is not paused.`);
    const ms = Math.max(...reports.map(({ counters }) => counters['stoppedMs'] ?? 0));
    return `${node} resumed after ${(ms / 1000).toFixed(1)} s`;
  });
}
