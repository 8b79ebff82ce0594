/** Implements `hermes cluster kill|pause|resume|restart`. */
import { plural } from '../../base/format.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { SupervisorClient } from '../../cluster/supervisor/supervisor-client.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import type { Target } from '../../cluster/target.ts';
import { modeOfSpec, restoreTarget } from '../../cluster/target/restore-target.ts';
import { clientNodes } from '../../cluster/find-node.ts';
import { untilResponds } from '../../cluster/until-ready.ts';
import {
  parseNodeNames,
  injectFault,
  manualFault,
  healNodeFaults,
} from '../../cluster/supervisor/faults.ts';
import { restartNode } from './members.ts';
import { explainLostState, findProtocol } from './protocol-text.ts';
import { nameFlag } from './status-text.ts';
import { quorumSize, formatTransfer } from './view-text.ts';
import { fetchVoters, hasQuorum } from './voters.ts';
import { requireNode, withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';

/** The affected nodes and the lines to print. */
export interface NodeCommandResult {
  readonly nodes: readonly NodeName[];
  readonly lines: readonly string[];
}

const RESPONSE_TIMEOUT_MS = 30_000;
/** How long to wait for a restarted node to start serving. */
const SERVING_TIMEOUT_MS = 5_000;
const POLL_INTERVAL_MS = 50;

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
  return withSupervisor(cluster, async (supervisor, { nodes }) => {
    const names = nodes.map(({ name }) => name);
    const selectedNodes = parseNodeNames(words, names);
    if (selectedNodes.length === 0)
      throw new UserError(
        'expected at least one node.',
        `Nodes of this cluster: ${names.join(', ')}.`,
      );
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

export async function restartNodes(
  cluster: string,
  words: readonly string[],
): Promise<NodeCommandResult> {
  return withNodes(cluster, words, async (supervisor, node) => {
    const { state } = requireNode(await supervisor.call('describe', {}), node);
    if (state !== 'down') {
      throw new UserError(
        `${node} is already running.`,
        `To restart it, kill it first: hermes cluster kill ${node}${nameFlag(cluster)}`,
      );
    }
    await restartNode(supervisor, node);
    return `${node} restarted${await describeRestartedNode(supervisor, node, cluster)}`;
  });
}

/** Waits briefly for a restarted node to start serving, and describes its state. */
async function describeRestartedNode(
  supervisor: SupervisorClient,
  name: NodeName,
  cluster: string,
): Promise<string> {
  const description = await supervisor.call('describe', {});
  const target = await restoreTarget(description.target);
  const [node] = clientNodes([requireNode(description, name)]);
  if (target === undefined || node === undefined) return '';
  const explain = ({ message }: Error): never => {
    throw new UserError(
      `${name} was restarted but does not respond.`,
      `${message}. See its log: hermes cluster logs ${name}${nameFlag(cluster)}`,
    );
  };
  await untilResponds(target, node, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)).catch(explain);
  const end = performance.now() + SERVING_TIMEOUT_MS;
  for (;;) {
    const status = await target
      .status?.(node, AbortSignal.timeout(RESPONSE_TIMEOUT_MS))
      .catch(explain);
    if (status === undefined) return '';
    const { state, incarnation, epoch } = status;
    if (state === 'serving') {
      const view = epoch === 0 ? '' : ` in view ${epoch}`;
      return `, incarnation ${incarnation}: serving${view} with ${plural(status.keys['all'] ?? 0, 'key')}`;
    }
    // Restarted nodes report a configuration from before this one joined, until they have applied their logs.
    const mayBeApplying = !description.left.includes(name) && performance.now() <= end;
    const isStale =
      state === 'left' &&
      (mayBeApplying || (await fetchVoters(description, target)).members.includes(name));
    if (state === 'left' && !isStale)
      return `, incarnation ${incarnation}: it has left the cluster; to rejoin: hermes cluster join --node ${name}${nameFlag(cluster)}`;
    if (state === 'lost') {
      const protocol = findProtocol(description.target);
      const { problem, remedy } = explainLostState(protocol, name, nameFlag(cluster));
      return `: ${problem} (LOST); ${remedy}`;
    }
    if (performance.now() > end)
      return `, incarnation ${incarnation}: not serving yet (${isStale ? 'no leader' : formatTransfer(status) || state}); to follow it: hermes cluster status --watch${nameFlag(cluster)}`;
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
}
