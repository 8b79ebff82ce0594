/** Connects the fault engine to a real cluster. The target changes the membership, and the cluster does the rest. */
import type { NodeName } from '../../base/operation.ts';
import { sleep } from '../../base/timers.ts';
import type { Injection } from '../../nemesis/fault.ts';
import type { FaultSite, Members, Shutdown } from '../../nemesis/fault-site.ts';
import { fromPromise } from '../../nemesis/work.ts';
import type { Target } from '../target.ts';
import { clientNodes, findNode } from '../find-node.ts';
import { LIST_SOCKETS, parseListeningPorts } from '../listening-ports.ts';
import type { Cluster } from './cluster.ts';
import { fetchStatuses } from './fetch-statuses.ts';
import type { ProgramFaults } from './program-faults.ts';
import type { StartHooks } from './start-hooks.ts';
import type { SupervisorConfig } from './supervisor-config.ts';

export interface FaultSiteContext {
  readonly cluster: Cluster;
  readonly programs: ProgramFaults;
  readonly members: Members;
  readonly hooks: StartHooks;
  readonly config: SupervisorConfig;
  target(): Promise<Target>;
}

const READY_TIMEOUT_MS = 1_000;

export function createClusterFaultSite(context: FaultSiteContext): FaultSite {
  const { cluster, programs, members, config } = context;
  const { driver, linkFaults } = cluster;
  const shutDown = async (node: NodeName, stop: () => Promise<boolean>): Promise<Shutdown> => {
    const wasDown = cluster.isDown(node);
    const isGraceful = await stop();
    return wasDown ? 'down' : isGraceful ? 'graceful' : 'forced';
  };
  return {
    nodes: () => cluster.infos.map(({ name }) => name),
    members,
    nowUs: () => performance.now() * 1000,
    sleep: (ms) => fromPromise(() => sleep(ms)),
    statuses: () => fromPromise(() => fetchStatuses(context)),
    serves: (node) => fromPromise(() => isServing(context, node)),
    pause: (node, fault) => fromPromise(() => cluster.pause(node, fault)),
    resume: (node, fault) => fromPromise(() => cluster.resume(node, fault)),
    kill: (node) => fromPromise(() => cluster.kill(node)),
    shutDown: (node) => fromPromise(() => shutDown(node, () => driver.signal(node, 'shutdown'))),
    start: (node) => fromPromise(() => cluster.restart(node)),
    links: {
      inject: (fault) => fromPromise(() => linkFaults.inject(fault as Injection)),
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
        replace: (node) => fromPromise(() => shutDown(node, () => cluster.replace(node))),
        confirm: (node, ms) => fromPromise(() => cluster.confirm(node, ms)),
      },
    }),
    controllers: driver.replace && {
      replace: (nodes, how) => fromPromise(async () => driver.replace?.(nodes, how) ?? []),
      awaitReplacement: (node) => fromPromise(async () => driver.awaitReplacement?.(node)),
    },
    programs: {
      inject: (fault, nodes) => fromPromise(() => programs.inject(fault as Injection, nodes)),
      heal: (id) => fromPromise(() => programs.heal(id)),
    },
  };
}

/** A node is assumed to be ready if the target cannot be reloaded, for example because its file changed. */
async function isServing(context: FaultSiteContext, node: NodeName): Promise<boolean> {
  const target = await context.target().catch(() => undefined);
  const info = findNode(context.cluster.infos, node);
  try {
    context.hooks.check(node);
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
