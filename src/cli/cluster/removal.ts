/** Implements `hermes cluster leave|replace`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { duration } from '../../base/format.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { withStartCheck } from '../../cluster/after-start.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import {
  type ChangeableTarget,
  loadChangeableTarget,
  requireNode,
  withSupervisor,
} from '../../cluster/supervisor/with-supervisor.ts';
import {
  addNode,
  buildChange,
  describeEvictions,
  describeOpenJoin,
  type MembershipChange,
  POLL_INTERVAL_MS,
  type ProgressObserver,
  STALL_TIMEOUT_MS,
  waitUntilMember,
} from './members.ts';
import { nameFlag } from './status-text.ts';
import { extractView, formatAcceptors, formatView, quorumSize } from './view-text.ts';
import { fetchVoters, hasQuorum, requireQuorum, type Voters } from './voters.ts';

/** Removes a member gracefully and stops its process. One that still votes is stopped only if `stop` is set. */
export async function leaveNode(
  cluster: string,
  name: NodeName,
  stop: boolean,
  { onPhase, onState, signal }: ProgressObserver,
): Promise<MembershipChange & { readonly stopped: boolean }> {
  return withSupervisor(cluster, async (supervisor, description) => {
    const startedAt = performance.now();
    const flag = nameFlag(cluster);
    const node = requireNode(description, name);
    const target = await loadChangeableTarget(description.target);
    const before = await fetchVoters(description, target);
    checkCanLeave(node, before, cluster);
    const stillVotes = before.areFixed && before.voters.includes(name);
    const others = before.available.filter((each) => each !== name);
    if (stop && stillVotes && !hasQuorum(before.voters, others))
      throw new UserError(
        `stopping ${name} would leave fewer than ${quorumSize(before.voters)} of the voters ${before.voters.join(' ')}, and no node could serve.`,
        `Omit --stop, so that ${name} keeps voting.`,
      );
    onPhase('waiting for a view without the node');
    onState(
      `${name} leaves only if its removal was already proposed. To check: hermes cluster status${flag}`,
    );
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(STALL_TIMEOUT_MS)]);
    await target.members.leave(node, deadline).catch((error: Error) => {
      if (signal.aborted) throw signal.reason;
      throw new UserError(
        `${name} has not left: ${error.message}.`,
        `Check the cluster with: hermes cluster status${flag}`,
      );
    });
    const stopped = stop || !stillVotes;
    if (stopped) await supervisor.call('retire', { node: name });
    const { status } = await waitForViewWithout(name, description, target, deadline);
    const ms = Math.round(performance.now() - startedAt);
    const rejoinCommand = `hermes cluster join --node ${name}${flag}`;
    const lines = [
      `✔ ${name} has left${formatViewSuffix(status)}   ${duration(ms)}`,
      stopped
        ? `  its process has stopped; to rejoin: ${rejoinCommand}`
        : `  its process keeps running because it votes on views (use --stop to stop it); to rejoin: ${rejoinCommand}`,
    ];
    return { ...buildChange(name, status, ms, lines), stopped };
  });
}

function checkCanLeave(
  { name, state }: ClusterDescription['nodes'][number],
  { voters, areFixed, available }: Voters,
  cluster: string,
): void {
  const flag = nameFlag(cluster);
  if (state !== 'running') {
    const outcome = areFixed
      ? 'The other nodes remove it from the view automatically.'
      : `It ${voters.includes(name) ? 'remains a voter until it is replaced' : 'is no longer a voter'}.`;
    throw new UserError(
      `${name} is ${state}, so it cannot leave gracefully.`,
      state === 'paused'
        ? `Resume it with: hermes cluster resume ${name}${flag}`
        : `${outcome} To replace it: hermes cluster replace ${name}${flag}`,
    );
  }
  if (areFixed || !voters.includes(name)) return;
  const remaining = voters.filter((each) => each !== name);
  if (remaining.length === 0)
    throw new UserError(
      `${name} is the only voter, so it cannot leave.`,
      `Add another node first: hermes cluster join${flag}`,
    );
  requireQuorum(`removing ${name}`, remaining, available, cluster);
}

/** Adds a new node, and then removes the old one. Its process and data are removed only once it is no member. */
export async function replaceNode(
  cluster: string,
  name: NodeName,
  observer: ProgressObserver,
): Promise<
  MembershipChange & { readonly replaced: NodeName; readonly acceptors: readonly NodeName[] }
> {
  return withSupervisor(cluster, async (supervisor, description) => {
    const startedAt = performance.now();
    const flag = nameFlag(cluster);
    requireNode(description, name);
    const target = await loadChangeableTarget(description.target);
    const before = await fetchVoters(description, target);
    const lostVoters = before.areFixed ? listLostVoters(name, description) : [];
    const node = await addNode(supervisor, before, cluster, observer);
    observer.onState(`${describeOpenJoin(node.name, before, cluster)}. ${name} is unchanged`);
    await waitUntilMember(
      withStartCheck(target, supervisor),
      node,
      { ...description, ...before },
      observer,
    );
    observer.onPhase(`waiting for a view without ${name}`);
    const check = `To check: hermes cluster status${flag}`;
    observer.onState(`${node.name} has joined, but ${name} may still be a member. ${check}`);
    const deadline = AbortSignal.any([observer.signal, AbortSignal.timeout(STALL_TIMEOUT_MS)]);
    const grown = await supervisor.call('describe', {});
    const after = await removeMember(name, grown, target, deadline).catch((error: Error) => {
      if (observer.signal.aborted) throw observer.signal.reason;
      throw new UserError(
        `${node.name} has joined, but ${name} is still a member: ${error.message}.`,
        `Its process and data are unchanged. ${check}`,
      );
    });
    await supervisor.call('remove', { node: name });
    const ms = Math.round(performance.now() - startedAt);
    const lines = [
      `✔ ${node.name} has replaced ${name}${formatViewSuffix(after.status)}   ${node.host}:${node.port}   ${duration(ms)}`,
    ];
    if (lostVoters.length > 0) lines.push(`  ${formatAcceptors(after.voters, lostVoters)}`);
    lines.push(...describeEvictions(before, [name, ...after.voters], cluster));
    const acceptors = after.voters.filter((each) => !lostVoters.includes(each));
    return { ...buildChange(node.name, after.status, ms, lines), replaced: name, acceptors };
  });
}

/** Lists the fixed voters that are gone after this removal. Throws if no view could be chosen without them. */
function listLostVoters(
  name: NodeName,
  { name: cluster, founders, nodes }: ClusterDescription,
): NodeName[] {
  const lost = founders.filter(
    (each) => each === name || !nodes.some((node) => node.name === each),
  );
  const remaining = founders.length - lost.length;
  if (!founders.includes(name) || remaining >= quorumSize(founders)) return lost;
  throw new UserError(
    `removing ${name} would leave ${remaining} of ${founders.length} voters and lose quorum permanently.`,
    `Restart it on its existing disk instead: hermes cluster restart ${name}${nameFlag(cluster)}`,
  );
}

/** Repeats the request for a removal until it has taken effect. Throws the latest error after the deadline. */
async function removeMember(
  name: NodeName,
  description: ClusterDescription,
  target: ChangeableTarget,
  deadline: AbortSignal,
): Promise<Voters> {
  const node = requireNode(description, name);
  let problem = new Error('no view without it was chosen');
  const request = async ({ areFixed, status }: Voters): Promise<void> => {
    // Fixed voters evict a node that does not respond, whereas a log keeps it until its leader removes it.
    if (areFixed && node.state !== 'running') return;
    const leaderName =
      areFixed || typeof status?.leader !== 'number' ? undefined : nodeName(status.leader);
    const leader = description.nodes.find((each) => each.name === leaderName);
    await target.members.leave(node, deadline, leader).catch((error: Error) => {
      if (!deadline.aborted) problem = error;
    });
  };
  const result = await waitForViewWithout(name, description, target, deadline, request);
  if (!excludes(result.status, name)) throw problem;
  return result;
}

/** Polls the other nodes until the deadline, and calls `onMember` whenever their view still has the node. */
async function waitForViewWithout(
  name: NodeName,
  description: ClusterDescription,
  target: ChangeableTarget,
  deadline: AbortSignal,
  onMember?: (voters: Voters) => Promise<void>,
): Promise<Voters> {
  const others = { ...description, nodes: description.nodes.filter((each) => each.name !== name) };
  for (;;) {
    const voters = await fetchVoters(others, target);
    if (excludes(voters.status, name) || deadline.aborted) return voters;
    if (voters.status !== undefined) await onMember?.(voters);
    await sleep(POLL_INTERVAL_MS);
  }
}

function excludes(status: NodeStatus | undefined, name: NodeName): boolean {
  return status !== undefined && !extractView(status).members.includes(name);
}

function formatViewSuffix(status: NodeStatus | undefined): string {
  return status === undefined ? '' : `: ${formatView(extractView(status))}`;
}
