/** A running cluster as its holder and its nodes describe it: what `hermes cluster status` prints. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import type { Fault } from '../../harness/nemesis/fault.ts';
import type { Target } from '../../harness/target.ts';
import type { Description } from '../../harness/cluster/supervisor/holder-config.ts';
import { mostNamed } from '../../harness/nemesis/standing.ts';
import { modeOfSpec, nameOfSpec, targetOfSpec } from '../../harness/target/target-of-spec.ts';
import { isReplica } from '../../harness/target/target-spec.ts';
import { latest, type View, viewOf } from './view-text.ts';
import { statusOf } from '../../harness/cluster/supervisor/with-holder.ts';

export interface NodeReport {
  readonly name: NodeName;
  /** `host:port` where clients dial. */
  readonly address: string;
  /**
   * The state that the node reports. `silent`: it did not answer; `running`: nodes of this system report none. The
   * holder knows of `down`, `paused`, `left` (the node has left, and its program was ended) and `gone` (its machine
   * is gone).
   */
  readonly state: NodeStatus['state'] | 'silent' | 'running' | 'gone';
  /** The other machine on which it runs; absent: this one. */
  readonly host?: string;
  readonly pid: number | null;
  readonly starts: number;
  readonly log: string;
  readonly status?: NodeStatus;
}

export interface ClusterReport {
  readonly name: string;
  readonly runtime: string;
  /** Other machines on which the nodes run; absent: this one. */
  readonly hosts?: readonly string[];
  /** The protocol of our replicas, or the name of another system. */
  readonly protocol: string;
  /** The chosen mode; absent: the system's first. */
  readonly mode?: string;
  /** `hermes`: our replicas, whatever their protocol; they speak RESP. */
  readonly system: 'hermes' | 'module' | 'other';
  readonly links: string;
  readonly upMs: number;
  readonly nodes: readonly NodeReport[];
  /** The latest view that a node reports; absent: no node reports one. */
  readonly view?: View;
  /** Who proposes views, as most nodes say; null: nobody; absent: the system has no such role. */
  readonly leader?: NodeName | null;
  /** The nodes with which the cluster began. Some may be gone. Where nodes vote on views, it is these. */
  readonly founders: readonly NodeName[];
  /** Faults that are on now. */
  readonly faults: readonly Fault[];
}

/** Asks every node that runs. */
export async function clusterReport(description: Description): Promise<ClusterReport> {
  const target = await targetOfSpec(description.target);
  const { name, runtime, links, startedAt, faults, founders } = description;
  const nodes = await Promise.all(
    description.nodes.map((node) => nodeReport(node, description, target)),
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
    ...membershipOf(nodes.map(({ status }) => status)),
    founders,
    faults,
  };
}

function membershipOf(
  said: readonly (NodeStatus | undefined)[],
): Pick<ClusterReport, 'view' | 'leader'> {
  const newest = latest(said);
  if (newest?.leader === undefined) return {};
  const leader = mostNamed(said.map((status) => status?.leader));
  return { view: viewOf(newest), leader: leader === undefined ? null : nodeName(leader) };
}

async function nodeReport(
  node: Description['nodes'][number],
  { logDir, left }: Description,
  target: Target | undefined,
): Promise<NodeReport> {
  const { name, host, port, pid, starts, machine, lost } = node;
  const status = node.state === 'running' ? target && (await statusOf(target, node)) : undefined;
  const unasked = target?.status === undefined ? 'running' : 'silent';
  const ended = left.includes(name) && node.state === 'down' ? 'left' : node.state;
  const said = ended === 'running' ? (status?.state ?? unasked) : ended;
  const state = lost === true ? 'gone' : said;
  const address = `${host}:${port}`;
  const log = `${logDir}/${name}.log`;
  return {
    ...{ name, address, state, pid, starts, log },
    ...(machine !== undefined && { host: machine }),
    ...(status !== undefined && { status }),
  };
}
