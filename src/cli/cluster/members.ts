/** Implements `hermes cluster join`. */
import { capitalize, duration, plural } from '../../base/format.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { withStartCheck } from '../../cluster/after-start.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { Target } from '../../cluster/target.ts';
import type { SupervisorClient } from '../../cluster/supervisor/supervisor-client.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { healNodeFaults } from '../../cluster/supervisor/faults.ts';
import { explainLostState, findProtocol } from './protocol-text.ts';
import { nameFlag } from './status-text.ts';
import { formatTransfer, extractView, formatView } from './view-text.ts';
import { fetchVoters, requireQuorum, type Voters } from './voters.ts';
import {
  type ChangeableTarget,
  loadChangeableTarget,
  fetchStatus,
  withSupervisor,
} from '../../cluster/supervisor/with-supervisor.ts';

export const POLL_INTERVAL_MS = 100;
/** How long to wait for a joining or leaving node that makes no progress. */
export const STALL_TIMEOUT_MS = 15_000;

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
    const target = await loadChangeableTarget(description.target);
    const before = await fetchVoters(description, target);
    if (name !== undefined) observer.onPhase('starting the node');
    const node =
      name === undefined
        ? await addNode(supervisor, before, cluster, observer)
        : await ensureRunning(supervisor, description, target, name);
    observer.onState(describeOpenJoin(node.name, before, cluster));
    const checked = withStartCheck(target, supervisor);
    const status = await waitUntilMember(checked, node, { ...description, ...before }, observer);
    const ms = Math.round(performance.now() - startedAt);
    const keys = status.keys['all'] ?? 0;
    const address = `${node.host}:${node.port}`;
    const lines = [
      `✔ ${node.name} has joined: ${formatView(extractView(status))}   ${plural(keys, 'key')}   ${address}   ${duration(ms)}`,
    ];
    if (before.areFixed && !before.voters.includes(node.name))
      lines.push(
        `  it stores all data but does not vote on views; the voters are still ${before.voters.join(' ')}`,
      );
    lines.push(...describeEvictions(before, extractView(status).members, cluster));
    return { ...buildChange(node.name, status, ms, lines), address, keys };
  });
}

/** When the leader of a log-based protocol adds a voter, it removes those that have not responded for a long time. */
export function describeEvictions(
  { voters, areFixed }: Voters,
  expected: readonly NodeName[],
  cluster: string,
): string[] {
  return voters
    .filter((name) => !areFixed && !expected.includes(name))
    .map(
      (name) =>
        `  ${name} was removed, because it did not respond; to rejoin: hermes cluster join --node ${name}${nameFlag(cluster)}`,
    );
}

/** Starts a new node. If it must become a voter, this first checks that a quorum is available to add it. */
export async function addNode(
  supervisor: SupervisorClient,
  { voters, areFixed, available }: Voters,
  cluster: string,
  { onPhase }: ProgressObserver,
): Promise<NodeInfo> {
  if (!areFixed) requireQuorum('adding a node', voters, available, cluster);
  onPhase('starting a new node');
  return supervisor.call('add', {});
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
export async function waitUntilMember(
  target: ChangeableTarget,
  node: NodeInfo,
  cluster: Pick<ClusterDescription, 'name' | 'target'> & Pick<Voters, 'areFixed'>,
  { onPhase, signal }: ProgressObserver,
): Promise<NodeStatus> {
  const stop = new AbortController();
  const combinedSignal = AbortSignal.any([signal, stop.signal]);
  let reason: string | undefined;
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
      if (isDataLost) throw createLostError(node.name, cluster);
      throw new UserError(
        `${node.name} has not joined: ${reason ?? `no progress for ${duration(STALL_TIMEOUT_MS)} while ${describePhase(status)}`}.`,
        describeOpenJoin(node.name, cluster, cluster.name),
      );
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
}

/** Returns a string that changes whenever the node makes progress. */
export function progressKey(status: NodeStatus | undefined): string {
  return status === undefined
    ? ''
    : `${status.state} ${status.epoch} ${status.incarnation} ${status.transfer?.keys} ${status.transfer?.progress}`;
}

export function describePhase(status: Pick<NodeStatus, 'state' | 'transfer'> | undefined): string {
  // A node of a log-based protocol receives a snapshot before it learns of any view that includes it.
  if (status?.transfer && status.transfer.keys < status.transfer.of) return 'copying the data';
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

function createLostError(
  name: NodeName,
  cluster: Pick<ClusterDescription, 'name' | 'target'>,
): UserError {
  const protocol = findProtocol(cluster.target);
  const { problem, remedy } = explainLostState(protocol, name, nameFlag(cluster.name));
  return new UserError(`${name} cannot join: ${problem} (LOST).`, capitalize(remedy));
}

/** A node of a log-based protocol does not retry its join after the command has ended, although a Raft leader may complete it. */
export function describeOpenJoin(
  name: NodeName,
  { areFixed }: Pick<Voters, 'areFixed'>,
  cluster: string,
): string {
  const flag = nameFlag(cluster);
  return areFixed
    ? `${name} is running and still trying to join. To check: hermes cluster status${flag}. To cancel: hermes cluster leave ${name}${flag}`
    : `${name} is running, but may not be a voter. To continue: hermes cluster join --node ${name}${flag}. To stop it: hermes cluster leave ${name}${flag}`;
}

export function buildChange(
  node: NodeName,
  status: NodeStatus | undefined,
  ms: number,
  lines: readonly string[],
): MembershipChange {
  const members = (status?.members ?? []).map(({ id }) => nodeName(id));
  return { node, epoch: status?.epoch ?? 0, members, ms, lines };
}
