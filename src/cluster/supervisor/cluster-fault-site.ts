/** Connects the fault engine to a real cluster. The target changes the membership, and the cluster does the rest. */
import { nodeId } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { abortAfter, sleep, waitUntil } from '../../base/timers.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { FaultSite, Members } from '../../nemesis/fault-site.ts';
import { JOIN_TIMEOUT_MS, LEAVE_TIMEOUT_MS } from '../../nemesis/kinds/member.ts';
import { fromPromise, type Work } from '../../nemesis/work.ts';
import type { MemberChanges, Target } from '../target.ts';
import { clientNodes, findNode } from '../find-node.ts';
import { LIST_SOCKETS, parseListeningPorts } from '../listening-ports.ts';
import type { Cluster } from './cluster.ts';
import { LATE_REQUEST_MS, type ProgramFaults } from './program-faults.ts';
import type { SupervisorConfig } from './supervisor-config.ts';

export interface FaultSiteContext {
  readonly cluster: Cluster;
  readonly programs: ProgramFaults;
  readonly config: SupervisorConfig;
  target(): Promise<Target>;
  /** This signal is aborted when the cluster is stopping. */
  readonly signal: AbortSignal;
}

const READY_TIMEOUT_MS = 1_000;
const STATUS_TIMEOUT_MS = 200;
const STATUS_RETRY_TIMEOUT_MS = 1_000;
const RETRY_DELAY_MS = 100;

export function createClusterFaultSite(context: FaultSiteContext): FaultSite {
  const { cluster, programs, config } = context;
  const { driver, linkFaults } = cluster;
  return {
    keepsDeadNodesDown: true,
    nodes: () => cluster.infos.map(({ name }) => name),
    members: createMembers(context),
    nowUs: () => performance.now() * 1000,
    sleep: (ms) => fromPromise(() => sleep(ms)),
    statuses: () => fromPromise(() => fetchStatuses(context)),
    serves: (node) => fromPromise(() => isServing(context, node)),
    pause: (node, fault) => fromPromise(() => cluster.pause(node, fault)),
    resume: (node, fault) => fromPromise(() => cluster.resume(node, fault)),
    kill: (node) => fromPromise(() => cluster.kill(node)),
    shutDown: (node) => fromPromise(() => driver.signal(node, 'shutdown')),
    start: (node) => fromPromise(() => cluster.restart(node)),
    links: {
      inject: (fault) => fromPromise(() => linkFaults.inject(fault as Fault)),
      heal: (id) => fromPromise(() => linkFaults.heal(id)),
      reset: (links) => fromPromise(() => linkFaults.reset(links)),
    },
    disks: config.disks && {
      request: (node, request) =>
        fromPromise(async () => driver.disk?.(node, request) ?? { counters: {} }),
      isDown: (node) => fromPromise(async () => cluster.isDown(node)),
      dataFiles: config.dataFiles,
      hasFaultPoints: config.hasFaultPoints,
    },
    ...(config.hasUpgrade && {
      upgrades: {
        replace: (node) => fromPromise(() => cluster.replace(node)),
        confirm: (node, ms) => fromPromise(() => cluster.confirm(node, ms)),
      },
    }),
    controllers: driver.replace && {
      replace: (nodes, how) => fromPromise(async () => driver.replace?.(nodes, how) ?? []),
      awaitReplacement: (node) => fromPromise(async () => driver.awaitReplacement?.(node)),
    },
    programs: {
      inject: (fault, nodes) => fromPromise(() => programs.inject(fault as Fault, nodes)),
      heal: (id) => fromPromise(() => programs.heal(id)),
    },
  };
}

/** Each change is retried until it succeeds. It yields false on timeout or when the cluster is stopping. */
function createMembers(context: FaultSiteContext): Members {
  const { cluster } = context;
  const loadChanges = async (): Promise<MemberChanges> => {
    const { name, members } = await context.target();
    if (members === undefined) throw new Error(`${name} does not support membership changes`);
    return members;
  };
  const fetchView = async (): Promise<Pick<NodeStatus, 'epoch' | 'members'>> =>
    (await fetchStatuses(context))?.toSorted((a, b) => b.epoch - a.epoch)[0] ?? {
      epoch: 0,
      members: [],
    };
  const retry = (ms: number, attempt: (signal: AbortSignal) => Promise<boolean>): Work<boolean> =>
    fromPromise(() => {
      const signal = AbortSignal.any([context.signal, abortAfter(ms)]);
      return waitUntil(() => attempt(signal).catch(() => false), {
        intervalMs: RETRY_DELAY_MS,
        signal,
      });
    });
  const change = (op: 'join' | 'leave', node: NodeName, ms: number): Work<boolean> =>
    retry(ms, async (signal) => {
      await (await loadChanges())[op](findNode(cluster.infos, node), signal);
      return true;
    });
  /** The nodes that may still execute a request to leave, which would then undo their rejoining. */
  const leaving = new Set<NodeName>();
  return {
    view: () => fromPromise(() => loadChanges().then(fetchView)),
    *join(node) {
      const hasJoined = yield* change('join', node, JOIN_TIMEOUT_MS);
      if (!hasJoined || !leaving.delete(node)) return hasJoined;
      yield* fromPromise(() => sleep(LATE_REQUEST_MS));
      return yield* change('join', node, JOIN_TIMEOUT_MS);
    },
    *leave(node) {
      const hasLeft = yield* change('leave', node, LEAVE_TIMEOUT_MS);
      if (!hasLeft) leaving.add(node);
      return hasLeft;
    },
    has: (node, wanted) =>
      retry(LEAVE_TIMEOUT_MS, async () => {
        // Without statuses, the result of the target's own operation is the only evidence.
        if ((await context.target()).status === undefined) return true;
        return (await fetchView()).members.some(({ id }) => id === nodeId(node)) === wanted;
      }),
    add: () => fromPromise(async () => (await cluster.add(await context.target())).name),
    remove: (node) => fromPromise(() => cluster.remove(node)),
  };
}

/** Returns the statuses of the nodes that respond, or undefined if the target does not report any. */
async function fetchStatuses(
  context: FaultSiteContext,
): Promise<readonly NodeStatus[] | undefined> {
  const target = await context.target().catch(() => undefined);
  if (target?.status === undefined) return undefined;
  const fetchAll = async (timeoutMs: number): Promise<NodeStatus[]> => {
    const requests = context.cluster.infos.map(async (info) =>
      target.status?.(info, AbortSignal.timeout(timeoutMs)).catch(() => undefined),
    );
    return (await Promise.all(requests)).filter((status) => status !== undefined);
  };
  const statuses = await fetchAll(STATUS_TIMEOUT_MS);
  // On an overloaded machine all nodes may respond late, and a kill would then spare its victim as the last survivor.
  return statuses.length > 0 ? statuses : fetchAll(STATUS_RETRY_TIMEOUT_MS);
}

/** A node is assumed to be ready if the target cannot be reloaded, for example because its file changed. */
async function isServing(context: FaultSiteContext, node: NodeName): Promise<boolean> {
  const target = await context.target().catch(() => undefined);
  const info = findNode(context.cluster.infos, node);
  try {
    if (clientNodes([info]).length > 0)
      await target?.ready(info, AbortSignal.timeout(READY_TIMEOUT_MS));
    return await listensLikeGroup(context, node);
  } catch {
    return false;
  }
}

/**
 * Returns whether a restarted service has opened as many ports as the other members of its group. The client cannot ask
 * every service, and a supervising process such as Patroni opens its own port long before the database does.
 */
async function listensLikeGroup(
  { cluster, config }: FaultSiteContext,
  node: NodeName,
): Promise<boolean> {
  const group = config.layout?.groups.find((each) => each.includes(node)) ?? [];
  const peers = group.filter((each) => each !== node && !cluster.isDown(each));
  if (peers.length === 0 || config.layout?.processes) return true;
  const countPorts = async (member: NodeName): Promise<number> =>
    parseListeningPorts(await cluster.driver.exec(member, LIST_SOCKETS)).length;
  const [own = 0, ...others] = await Promise.all([node, ...peers].map(countPorts));
  return own >= Math.min(...others);
}
