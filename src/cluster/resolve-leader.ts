/** Resolves the leader for faults that target it, at the time of injection. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeName } from '../base/operation.ts';
import { withTimeout } from '../base/timers.ts';
import { withLeader } from '../nemesis/engine.ts';
import type { Injection } from '../nemesis/fault.ts';
import type { NodeGroups } from '../nemesis/groups.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Target } from './target.ts';
import { LIST_SOCKETS, parseListeningPorts } from './listening-ports.ts';
import type { SupervisorClient } from './supervisor/supervisor-client.ts';

type Supervisor = Pick<SupervisorClient, 'call'>;

/** The previous fault may have left an election in progress, or a former leader that has not stepped down yet. */
const ELECTION_WAIT_MS = 5_000;
const POLL_MS = 250;
/** A target's `leader` may wait for an election, but one that never responds must not block the schedule. */
const RESPONSE_WAIT_MS = 15_000;

/**
 * Replaces `leader` in a fault with the current leader (see `withLeader`). Other faults are returned unchanged. Rejects
 * if no node reports a leader. `infos` are the nodes that clients connect to.
 */
export async function resolveLeader(
  fault: Injection,
  target: Pick<Target, 'leader'>,
  infos: readonly NodeInfo[],
  supervisor: Supervisor,
): Promise<Injection> {
  if (fault.nodes !== 'leader') return fault;
  const isProject = infos[0]?.service !== undefined;
  const { layout } = isProject ? await supervisor.call('describe', {}) : {};
  if (layout === undefined) {
    const createError = (): Error => new Error('no node reports a leader');
    const response = Promise.resolve(target.leader?.(infos));
    const leader = await withTimeout(RESPONSE_WAIT_MS, response, createError);
    if (leader === undefined) throw createError();
    return withLeader(
      fault,
      leader,
      infos.map(({ name }) => name),
    );
  }
  const leaders = await listLeaders(target, infos, supervisor);
  const aimed = leaders.filter((name) => layout.aimed.includes(name));
  // The shards of a cluster take turns.
  const leader = aimed[fault.id % aimed.length];
  if (leader !== undefined) return withLeader(fault, leader, layout.groups.flat());
  if (leaders.length > 0)
    throw new Error(`the leader is ${leaders.join(' or ')}, which --aim excludes`);
  throw new Error(
    `no single leader was found among ${selectCandidates(layout, infos).flat().join(', ')}`,
  );
}

/** Returns the leader of each group that has one, after waiting briefly for an election if none has. */
export async function listLeaders(
  target: Pick<Target, 'leader'>,
  infos: readonly NodeInfo[],
  supervisor: Supervisor,
): Promise<NodeName[]> {
  const { layout, nodes } = await supervisor.call('describe', {});
  const groups = layout ? selectCandidates(layout, infos) : [infos.map(({ name }) => name)];
  const running = nodes.filter(
    ({ name, state }) => state !== 'down' && groups.flat().includes(name),
  );
  const deadline = performance.now() + ELECTION_WAIT_MS;
  do {
    const members = await Promise.all(
      running.map((node) => addressMember(node, infos, supervisor)),
    );
    const leaders = await findLeaders(target, groups, members.flat());
    if (leaders.length > 0) return leaders;
    await sleep(POLL_MS);
  } while (performance.now() < deadline);
  return [];
}

/** Returns the groups that may have a leader which the client recognizes. */
function selectCandidates(
  { groups, data }: NodeGroups,
  infos: readonly NodeInfo[],
): NodeGroups['groups'] {
  const isCandidate = (node: NodeName): boolean =>
    (data?.includes(node) ?? true) || infos.some(({ name }) => name === node);
  return groups.filter((group) => group.some(isCandidate));
}

/** Asks each group for its leader, and then all of them together, because a primary may be a group of its own. */
async function findLeaders(
  target: Pick<Target, 'leader'>,
  groups: NodeGroups['groups'],
  members: readonly NodeInfo[],
): Promise<NodeName[]> {
  const ask = async (group: readonly NodeName[]): Promise<NodeName[]> => {
    const nodes = members.filter(({ name }) => group.includes(name));
    const leader = nodes.length < 2 ? undefined : await target.leader?.(nodes);
    return leader === undefined ? [] : [leader];
  };
  const leaders = (await Promise.all(groups.map(ask))).flat();
  return leaders.length > 0 || groups.length === 1 ? leaders : ask(groups.flat());
}

/**
 * Returns the address at which the client can reach a member, if it has one. Without an entry in `--address`, that is
 * the same port if the member listens on it, and otherwise its lowest: every supported system serves clients below its
 * peer and management ports.
 */
async function addressMember(
  member: NodeInfo,
  infos: readonly NodeInfo[],
  supervisor: Supervisor,
): Promise<NodeInfo[]> {
  const own = infos.find(({ name }) => name === member.name);
  const { run, service } = infos[0] as NodeInfo;
  if (own !== undefined || service === undefined) return [own ?? member];
  const sockets = supervisor.call('exec', { node: member.name, argv: LIST_SOCKETS });
  const ports = parseListeningPorts(await sockets);
  const port = ports.includes(service.port) ? service.port : ports[0];
  return port === undefined
    ? []
    : [{ ...member, run, service: { ...service, host: member.name, port } }];
}
