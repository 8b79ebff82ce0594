/** Collects the status of a running cluster from its supervisor and its nodes. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import type { Injection } from '../../nemesis/fault.ts';
import type { Target } from '../../cluster/target.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { mostFrequentId } from '../../nemesis/cluster-state.ts';
import { modeOfSpec, nameOfSpec, restoreTarget } from '../../cluster/target/restore-target.ts';
import { isReplica } from '../../cluster/target/target-spec.ts';
import { latestStatus, type View, extractView } from './view-text.ts';
import { fetchStatus } from '../../cluster/supervisor/with-supervisor.ts';

export interface NodeReport {
  readonly name: NodeName;
  /** The `host:port` that clients connect to. */
  readonly address: string;
  /**
   * The state that the node reports, or `silent` if it did not respond, or `running` if the target has no status call.
   * The supervisor supplies `down`, `paused`, `left` (the node left and its process was stopped) and `gone` (its host
   * is lost).
   */
  readonly state: NodeStatus['state'] | 'silent' | 'running' | 'gone';
  /** The remote host of the node. It is omitted for a local node. */
  readonly host?: string;
  readonly pid: number | null;
  readonly starts: number;
  readonly log: string;
  readonly status?: NodeStatus;
}

export interface ClusterReport {
  readonly name: string;
  readonly runtime: string;
  /** The remote hosts of the nodes. It is omitted for a local cluster. */
  readonly hosts?: readonly string[];
  /** The protocol of the built-in store, or the name of an external system. */
  readonly protocol: string;
  /** The selected mode. It is omitted for the default mode. */
  readonly mode?: string;
  /** The kind of system. `hermes` is the built-in store, which speaks RESP under every protocol. */
  readonly system: 'hermes' | 'module' | 'url' | 'other';
  readonly links: string;
  readonly upMs: number;
  readonly nodes: readonly NodeReport[];
  /** The latest view reported by any node. */
  readonly view?: View;
  /**
   * The leader according to most nodes. It is null if there is no leader, and omitted if the system has no such role.
   */
  readonly leader?: NodeName | null;
  /** The initial members, including any that were removed since. Only these nodes vote on views. */
  readonly founders: readonly NodeName[];
  /** The active faults. */
  readonly faults: readonly Injection[];
}

/** Queries every running node and builds the cluster's report. */
export async function fetchClusterReport(description: ClusterDescription): Promise<ClusterReport> {
  const target = await restoreTarget(description.target);
  const { name, runtime, links, startedAt, faults, founders } = description;
  const nodes = await Promise.all(
    description.nodes.map((node) => fetchNodeReport(node, description, target)),
  );
  const hosts = [...new Set(nodes.flatMap(({ host }) => host ?? []))];
  return {
    name,
    runtime,
    ...(hosts.length > 0 && { hosts }),
    protocol: nameOfSpec(description.target),
    ...modeOfSpec(description.target),
    system: isReplica(description.target) ? 'hermes' : description.target.kind,
    links,
    upMs: Date.now() - startedAt,
    nodes,
    ...summarizeMembership(nodes.map(({ status }) => status)),
    founders,
    faults,
  };
}

function summarizeMembership(
  statuses: readonly (NodeStatus | undefined)[],
): Pick<ClusterReport, 'view' | 'leader'> {
  const newest = latestStatus(statuses);
  if (newest?.leader === undefined) return {};
  const leader = mostFrequentId(statuses.map((status) => status?.leader));
  return { view: extractView(newest), leader: leader === undefined ? null : nodeName(leader) };
}

async function fetchNodeReport(
  node: ClusterDescription['nodes'][number],
  { logDir, left }: ClusterDescription,
  target: Target | undefined,
): Promise<NodeReport> {
  const { name, host, port, pid, starts, machine, lost } = node;
  const status = node.state === 'running' ? target && (await fetchStatus(target, node)) : undefined;
  const fallbackState = target?.status === undefined ? 'running' : 'silent';
  const processState = left.includes(name) && node.state === 'down' ? 'left' : node.state;
  const reportedState =
    processState === 'running' ? (status?.state ?? fallbackState) : processState;
  const state = lost === true ? 'gone' : reportedState;
  const address = `${host}:${port}`;
  const log = `${logDir}/${name}.log`;
  return {
    name,
    address,
    state,
    pid,
    starts,
    log,
    ...(machine !== undefined && { host: machine }),
    ...(status !== undefined && { status }),
  };
}
