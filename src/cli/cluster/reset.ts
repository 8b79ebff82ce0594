/**
 * Implements `hermes cluster reset`, which recovers from failures that a view change cannot repair.
 *
 * Resetting the cluster restarts it without data, after all members have lost their memory or a majority of acceptors
 * have lost their disks. Resetting a node only checks its vote, which an acceptor regains by rejoining.
 */
import { mkdirSync } from 'node:fs';
import { duration, plural } from '../../base/format.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { withStartCheck } from '../../cluster/after-start.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import type { Target } from '../../cluster/target.ts';
import { restoreTarget } from '../../cluster/target/restore-target.ts';
import { isReplica } from '../../cluster/target/target-spec.ts';
import { untilReady } from '../../cluster/until-ready.ts';
import { describeSavedData } from '../../cluster/state/saved-data.ts';
import { getDataRoot, keepData, protectData } from './keep-data.ts';
import type { ProgressObserver } from './members.ts';
import { nameFlag } from './status-text.ts';
import { quorumSize } from './view-text.ts';
import {
  loadChangeableTarget,
  requireNode,
  fetchStatus,
  withSupervisor,
} from '../../cluster/supervisor/with-supervisor.ts';

const READY_TIMEOUT_MS = 60_000;

/** The consequences of resetting the whole cluster, shown in the confirmation prompt. */
export interface ResetImpact {
  /** The number of keys that are currently served and would be lost. */
  readonly keys: number;
  /** A sentence that describes what would be lost. */
  readonly risk: string;
}

export async function fetchResetImpact(cluster: string): Promise<ResetImpact> {
  return withSupervisor(cluster, async (_, description) => {
    const target = await loadResettableTarget(description.target);
    const statuses = await Promise.all(description.nodes.map((node) => fetchStatus(target, node)));
    return assessImpact(description, statuses, target.survives?.data === 'disk');
  });
}

/** The built-in store can start over under every protocol, even if its membership is static. */
async function loadResettableTarget(spec: ClusterDescription['target']): Promise<Target> {
  return (isReplica(spec) ? await restoreTarget(spec) : undefined) ?? loadChangeableTarget(spec);
}

function assessImpact(
  { founders }: ClusterDescription,
  statuses: readonly (NodeStatus | undefined)[],
  isOnDisk: boolean,
): ResetImpact {
  const serving = statuses.filter((status) => status?.state === 'serving');
  const keys = Math.max(0, ...serving.map((status) => status?.keys['all'] ?? 0));
  const votes = statuses.filter((status) => status?.vote === 'yes').length;
  const fate = isOnDisk ? 'moved aside' : 'lost';
  if (serving.length > 0)
    return { keys, risk: `it serves ${plural(keys, 'key')}, and all of its data will be ${fate}` };
  const isLost = statuses.some((status) => status?.state === 'lost');
  if (isOnDisk && !isLost)
    return {
      keys,
      risk: 'it is not serving now, but its data is on disk, and all of it will be moved aside',
    };
  if (isLost)
    return {
      keys,
      risk: 'its data is already lost (LOST), and it will restart with an empty store',
    };
  if (votes < quorumSize(founders)) {
    const quorum = quorumSize(founders);
    return {
      keys,
      risk: `the voters ${founders.join(' ')} have no quorum (${votes} available, ${quorum} needed); any data still in memory will be lost permanently, although the cluster may only be waiting for nodes that are down`,
    };
  }
  return {
    keys,
    risk: 'it is not serving now but may recover; any data that its members hold will be lost',
  };
}

export interface ResetResult {
  readonly nodes: readonly NodeName[];
  readonly ms: number;
  /** The directory to which the old data was moved. */
  readonly saved?: string;
  readonly lines: readonly string[];
}

/**
 * Restarts the whole cluster without data. The cluster gets a new identity, so that no node of the old one can take
 * part.
 */
export async function resetCluster(
  cluster: string,
  { onPhase, onState, signal }: ProgressObserver,
): Promise<ResetResult> {
  return withSupervisor(cluster, async (supervisor, description) => {
    const startedAt = performance.now();
    const target = await loadResettableTarget(description.target);
    onPhase('restarting all nodes with empty data directories');
    const retry = `if the cluster does not start serving, run: hermes cluster reset --yes${nameFlag(cluster)}`;
    onState(retry);
    const heal = async (): Promise<ClusterDescription> => {
      const { faults } = await supervisor.call('describe', {});
      await Promise.all(faults.map(({ id }) => supervisor.call('undo', { id })));
      return supervisor.call('describe', {});
    };
    const { saved } = await keepData(supervisor, await heal());
    if (saved !== undefined) mkdirSync(getDataRoot(description), { mode: 0o700 });
    const outcome = saved === undefined ? [] : [`  ${describeSavedData(saved)}`];
    onState(saved === undefined ? retry : `the old data is in ${saved}; ${retry}`);
    const infos = await supervisor.call('refound', {});
    // `keepData` has killed the nodes with faults.
    await protectData(await heal());
    onPhase('waiting for all nodes to serve');
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(READY_TIMEOUT_MS)]);
    const checked = withStartCheck(target, supervisor);
    await Promise.all(infos.map((info) => untilReady(checked, info, deadline))).catch(
      (error: Error) => {
        if (signal.aborted) throw signal.reason;
        throw new UserError(
          `cluster ${cluster} is not serving: ${error.message}.`,
          [`See the logs: hermes cluster logs${nameFlag(cluster)}`, ...outcome].join('\n'),
        );
      },
    );
    const ms = Math.round(performance.now() - startedAt);
    const nodes = infos.map(({ name }) => name);
    const lines = [
      `✔ cluster ${cluster} is serving again with an EMPTY store   ${duration(ms)}`,
      `  ${nodes.join(' ')} form a new cluster and are now its voters`,
      ...outcome,
    ];
    return { nodes, ms, ...(saved !== undefined && { saved }), lines };
  });
}

/** Confirms that an acceptor which lost its disk votes again, as it does once it has rejoined. */
export async function resetNode(
  cluster: string,
  name: NodeName,
  { onPhase, signal }: ProgressObserver,
): Promise<ResetResult> {
  return withSupervisor(cluster, async (_, description) => {
    const startedAt = performance.now();
    const target = await loadChangeableTarget(description.target);
    const node = requireNode(description, name);
    if (target.members.mend === undefined)
      throw new UserError(
        `${target.name} cannot restore the vote of a node that lost its disk.`,
        `Replace the node instead: hermes cluster replace ${name}${nameFlag(cluster)}`,
      );
    assertInitialMember(description, name);
    const status = await fetchStatus(target, node);
    if (status === undefined) {
      throw new UserError(
        `${name} is not responding.`,
        node.state === 'down'
          ? `Start it first: hermes cluster restart ${name}${nameFlag(cluster)}`
          : `See its log: hermes cluster logs ${name}${nameFlag(cluster)}`,
      );
    }
    onPhase("checking the node's voting rights");
    await target.members.mend(node, signal).catch((error: Error) => {
      throw new UserError(
        `${name} cannot vote yet: ${error.message}.`,
        `List the voters with: hermes cluster status${nameFlag(cluster)}`,
      );
    });
    const ms = Math.round(performance.now() - startedAt);
    return { nodes: [name], ms, lines: [`✔ ${name} can vote   ${duration(ms)}`] };
  });
}

function assertInitialMember({ founders }: ClusterDescription, name: NodeName): void {
  if (founders.includes(name)) return;
  throw new UserError(
    `${name} is not an initial member and does not vote, so there is nothing to repair.`,
    `The voters are ${founders.join(', ')}.`,
  );
}
