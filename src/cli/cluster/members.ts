/** Implements `hermes cluster join|leave|replace`. */
import { duration, plural } from '../../base/format.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Target } from '../../cluster/target.ts';
import type { SupervisorClient } from '../../cluster/supervisor/supervisor-client.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { healNodeFaults } from '../../cluster/supervisor/faults.ts';
import { nameFlag } from './status-text.ts';
import {
  formatAcceptors,
  latestStatus,
  quorumSize,
  formatTransfer,
  extractView,
  formatView,
} from './view-text.ts';
import {
  type ChangeableTarget,
  loadChangeableTarget,
  requireNode,
  fetchStatus,
  withSupervisor,
} from '../../cluster/supervisor/with-supervisor.ts';

const POLL_INTERVAL_MS = 100;
/** How long to wait for a joining or leaving node that makes no progress. */
const STALL_TIMEOUT_MS = 15_000;

/** Lets a caller follow the progress of a membership change and cancel it. */
export interface ProgressObserver {
  /** Reports the current step. `detail` is for display only and may change often. */
  readonly onPhase: (phase: string, detail?: string) => void;
  /** Reports what would be left unfinished if the change were cancelled now, and how to continue. */
  readonly onState: (text: string) => void;
  readonly signal: AbortSignal;
}

export interface MembershipChange {
  readonly node: NodeName;
  readonly epoch: number;
  readonly members: readonly NodeName[];
  readonly ms: number;
  readonly lines: readonly string[];
}

/** Adds a new node to the cluster or, if `name` is given, rejoins that node. */
export async function joinNode(
  cluster: string,
  name: NodeName | undefined,
  observer: ProgressObserver,
): Promise<MembershipChange & { readonly address: string; readonly keys: number }> {
  return withSupervisor(cluster, async (supervisor, description) => {
    const startedAt = performance.now();
    const { founders: initialMembers } = description;
    observer.onPhase('starting the node');
    const target = await loadChangeableTarget(description.target);
    const node =
      name === undefined
        ? await supervisor.call('add', {})
        : await ensureRunning(supervisor, description, target, name);
    observer.onState(stillJoiningHint(node.name, cluster));
    const status = await waitUntilMember(target, node, cluster, observer);
    const ms = Math.round(performance.now() - startedAt);
    const keys = status.keys['all'] ?? 0;
    const address = `${node.host}:${node.port}`;
    const lines = [
      `✔ ${node.name} has joined: ${formatView(extractView(status))}   ${plural(keys, 'key')}   ${address}   ${duration(ms)}`,
    ];
    if (status.acceptors !== undefined && !initialMembers.includes(node.name))
      lines.push(
        `  it stores all data but does not vote on views; the voters are still ${initialMembers.join(' ')}`,
      );
    return { ...buildChange(node.name, status, ms, lines), address, keys };
  });
}

/** Returns the named node, after starting it if it is down. */
async function ensureRunning(
  supervisor: SupervisorClient,
  { nodes }: ClusterDescription,
  target: Target,
  name: NodeName,
): Promise<NodeInfo> {
  const node = nodes.find((each) => each.name === name);
  if (node === undefined) {
    throw new UserError(
      `unknown node ${name}.`,
      `Nodes: ${nodes.map((each) => each.name).join(', ')}. Omit --node to add a new one.`,
    );
  }
  if (node.state === 'paused')
    throw new UserError(`${name} is paused.`, `Resume it with: hermes cluster resume ${name}`);
  if (node.state === 'down') await restartNode(supervisor, name);
  else if ((await fetchStatus(target, node))?.state === 'serving')
    throw new UserError(
      `${name} is already a member.`,
      'List the members with: hermes cluster status',
    );
  return node;
}

/** Restarts a node that is down, whether it was killed or exited on its own. */
export async function restartNode(supervisor: SupervisorClient, name: NodeName): Promise<void> {
  const healReports = await healNodeFaults(supervisor, 'kill', name);
  const failed = healReports.find(({ error }) => error !== undefined);
  if (failed?.error !== undefined) throw new UserError(`${failed.error}.`);
  if (healReports.length === 0) await supervisor.call('restart', { node: name });
}

/** Resolves when the node is serving as a member. Throws a `UserError` with the reason if the join stalls. */
async function waitUntilMember(
  target: ChangeableTarget,
  node: NodeInfo,
  cluster: string,
  { onPhase, signal }: ProgressObserver,
): Promise<NodeStatus> {
  const stop = new AbortController();
  const combinedSignal = AbortSignal.any([signal, stop.signal]);
  let reason = 'no response';
  let joined = false;
  const joinLoop = (async () => {
    while (!combinedSignal.aborted && !joined) {
      await target.members.join(node, combinedSignal).then(
        () => (joined = true),
        (error: Error) => (reason = combinedSignal.aborted ? reason : error.message),
      );
    }
  })();
  let lastProgress = '';
  let lastProgressMs = performance.now();
  for (;;) {
    const status = await fetchStatus(target, node);
    if (joined && status !== undefined) return status;
    const progress = progressKey(status);
    if (progress !== lastProgress) lastProgressMs = performance.now();
    lastProgress = progress;
    onPhase(describePhase(status), status === undefined ? '' : formatTransfer(status));
    const isDataLost = status?.state === 'lost';
    if (signal.aborted || isDataLost || performance.now() - lastProgressMs > STALL_TIMEOUT_MS) {
      stop.abort();
      await joinLoop;
      if (signal.aborted) throw signal.reason;
      throw joinError(node.name, cluster, reason, isDataLost);
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
}

/** Returns a string that changes whenever the node makes progress. */
function progressKey(status: NodeStatus | undefined): string {
  return status === undefined
    ? ''
    : `${status.state} ${status.epoch} ${status.incarnation} ${status.transfer?.keys}`;
}

function describePhase(status: NodeStatus | undefined): string {
  switch (status?.state) {
    case undefined:
      return 'waiting for the node to respond';
    case 'joining':
      return 'copying the data';
    case 'no-lease':
      return 'waiting for its lease';
    case 'serving':
      return 'serving';
    default:
      return 'waiting for a view that includes the node';
  }
}

function joinError(
  name: NodeName,
  cluster: string,
  reason: string,
  isDataLost: boolean,
): UserError {
  const flag = nameFlag(cluster);
  return isDataLost
    ? new UserError(
        `${name} cannot join: no node has the data any longer (LOST).`,
        `Restart with an empty store: hermes cluster reset${flag}`,
      )
    : new UserError(`${name} has not joined: ${reason}.`, stillJoiningHint(name, cluster));
}

function stillJoiningHint(name: NodeName, cluster: string): string {
  const flag = nameFlag(cluster);
  return `${name} is running and still trying to join. To check: hermes cluster status${flag}. To cancel: hermes cluster leave ${name}${flag}`;
}

/** Removes a member gracefully and stops its process. An acceptor's process is stopped only if `stop` is set. */
export async function leaveNode(
  cluster: string,
  name: NodeName,
  stop: boolean,
  { onPhase, onState, signal }: ProgressObserver,
): Promise<MembershipChange & { readonly stopped: boolean }> {
  return withSupervisor(cluster, async (supervisor, description) => {
    const startedAt = performance.now();
    const node = requireNode(description, name);
    const target = await loadChangeableTarget(description.target);
    if (node.state !== 'running') {
      throw new UserError(
        `${name} is ${node.state}, so it cannot leave gracefully.`,
        node.state === 'paused'
          ? `Resume it with: hermes cluster resume ${name}${nameFlag(cluster)}`
          : `The other nodes remove it from the view automatically. To replace it: hermes cluster replace ${name}${nameFlag(cluster)}`,
      );
    }
    onPhase('waiting for a view without the node');
    onState(
      `${name} is still leaving. To check: hermes cluster status${nameFlag(cluster)}. To cancel: hermes cluster join --node ${name}${nameFlag(cluster)}`,
    );
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(STALL_TIMEOUT_MS)]);
    await target.members.leave(node, deadline).catch((error: Error) => {
      if (signal.aborted) throw signal.reason;
      throw new UserError(
        `${name} has not left: ${error.message}.`,
        `Check the cluster with: hermes cluster status${nameFlag(cluster)}`,
      );
    });
    const isVoter = description.founders.includes(name);
    const stopped = stop || !isVoter;
    if (stopped) await supervisor.call('retire', { node: name });
    const others = description.nodes.filter((each) => each.name !== name);
    const status = latestStatus(await Promise.all(others.map((each) => fetchStatus(target, each))));
    const ms = Math.round(performance.now() - startedAt);
    const rejoinCommand = `hermes cluster join --node ${name}${nameFlag(cluster)}`;
    const lines = [
      `✔ ${name} has left${status === undefined ? '' : `: ${formatView(extractView(status))}`}   ${duration(ms)}`,
      stopped
        ? `  its process has stopped; to rejoin: ${rejoinCommand}`
        : `  its process keeps running because it votes on views (use --stop to stop it); to rejoin: ${rejoinCommand}`,
    ];
    return { ...buildChange(name, status, ms, lines), stopped };
  });
}

/**
 * Replaces a node with a new one. If the old node is still running, it leaves gracefully after the new one has joined.
 * Its process and data are then removed.
 */
export async function replaceNode(
  cluster: string,
  name: NodeName,
  observer: ProgressObserver,
): Promise<
  MembershipChange & { readonly replaced: NodeName; readonly acceptors: readonly NodeName[] }
> {
  return withSupervisor(cluster, async (supervisor, description) => {
    const startedAt = performance.now();
    const { founders: initialMembers, nodes } = description;
    const oldNode = requireNode(description, name);
    const target = await loadChangeableTarget(description.target);
    const removedVoters = initialMembers.filter(
      (each) => !nodes.some((node) => node.name === each),
    );
    assertQuorumRemains(name, initialMembers, removedVoters, cluster);
    observer.onPhase('starting a new node');
    const node = await supervisor.call('add', {});
    observer.onState(`${stillJoiningHint(node.name, cluster)}. ${name} is unchanged`);
    await waitUntilMember(target, node, cluster, observer);
    observer.onPhase(`waiting for a view without ${name}`);
    const deadline = AbortSignal.any([observer.signal, AbortSignal.timeout(STALL_TIMEOUT_MS)]);
    if (oldNode.state === 'running') await target.members.leave(oldNode, deadline).catch(() => {});
    await supervisor.call('remove', { node: name });
    const status = await waitUntilRemoved(() => fetchStatus(target, node), oldNode, deadline);
    const ms = Math.round(performance.now() - startedAt);
    const lines = [
      `✔ ${node.name} has replaced ${name}${status === undefined ? '' : `: ${formatView(extractView(status))}`}   ${node.host}:${node.port}   ${duration(ms)}`,
    ];
    const lostVoters = [...removedVoters, ...(initialMembers.includes(name) ? [name] : [])];
    if (lostVoters.length > 0) lines.push(`  ${formatAcceptors(initialMembers, lostVoters)}`);
    const acceptors = initialMembers.filter((each) => !lostVoters.includes(each));
    return { ...buildChange(node.name, status, ms, lines), replaced: name, acceptors };
  });
}

/**
 * Rejects a removal that would leave fewer than a majority of the initial members, since no view could be committed
 * afterwards.
 */
function assertQuorumRemains(
  name: NodeName,
  initialMembers: readonly NodeName[],
  removedVoters: readonly NodeName[],
  cluster: string,
): void {
  const remainingVoters = initialMembers.length - removedVoters.length - 1;
  if (!initialMembers.includes(name) || remainingVoters >= quorumSize(initialMembers)) return;
  throw new UserError(
    `removing ${name} would leave ${remainingVoters} of ${initialMembers.length} voters and lose quorum permanently.`,
    `Restart it on its existing disk instead: hermes cluster restart ${name}${nameFlag(cluster)}`,
  );
}

/** Polls a node until its view no longer contains `oldNode`, and returns its status. */
async function waitUntilRemoved(
  fetchStatus: () => Promise<NodeStatus | undefined>,
  oldNode: NodeInfo,
  signal: AbortSignal,
): Promise<NodeStatus | undefined> {
  for (;;) {
    const status = await fetchStatus();
    const inView = status?.members.some(({ id }) => nodeName(id) === oldNode.name) ?? true;
    if (!inView || signal.aborted) return status;
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
}

function buildChange(
  node: NodeName,
  status: NodeStatus | undefined,
  ms: number,
  lines: readonly string[],
): MembershipChange {
  const members = (status?.members ?? []).map(({ id }) => nodeName(id));
  return { node, epoch: status?.epoch ?? 0, members, ms, lines };
}
