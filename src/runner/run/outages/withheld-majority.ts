/**
 * Finds the periods in which even a correct system need not serve, because hermes has withheld a majority.
 *
 * A system must serve once the same majority has been running and connected for one failover. The loss of a minority
 * leaves such a majority, so the failover that follows is not excused. A handover leaves none, because it replaces one
 * majority with another.
 */
import type { Interval } from '../../../base/interval-index.ts';
import type { NodeName } from '../../../base/operation.ts';
import { isResponse } from '../../../base/outcomes.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { isRolling, killsNodes } from '../../../nemesis/constraints.ts';
import { type Fault, isRelayOutage } from '../../../nemesis/fault.ts';
import { findWait } from '../../../nemesis/timing-access.ts';
import { listDataNodes } from '../../../nemesis/groups.ts';
import { getShapeSpec, KINDS } from '../../../nemesis/kinds.ts';
import type { Plan } from '../../plan/plan.ts';
import type { FaultRecord } from '../faults/fault-record.ts';

export type TimedFault = Pick<
  FaultRecord,
  'fault' | 'nodes' | 'links' | 'startNs' | 'endNs' | 'stopNs'
>;

type Membership = Pick<Plan, 'nodes' | 'services' | 'fixedLeader'>;

/** The service needs `size` of these nodes. */
interface Quorum {
  readonly nodes: readonly NodeName[];
  readonly size: number;
}

/** A node that serves no client is assumed to have restarted after this long. */
export const RESTART_NS = 10e9;

/** Returns disjoint periods in ascending order. Each includes the failover that follows it. */
export function findWithheldPeriods(
  plan: Membership,
  events: readonly HistoryEvent[],
  faults: readonly TimedFault[],
  failoverNs: number,
): Interval[] {
  const quorums = listQuorums(plan);
  const members = quorums.flatMap((quorum) => quorum.nodes);
  const clientNodes = listClientNodes(events);
  const changes = addRestarts(faults, events)
    .flatMap((record) => [
      { record, atNs: record.startNs ?? Infinity, starts: true },
      { record, atNs: record.stopNs ?? Infinity, starts: false },
    ])
    .filter(({ atNs }) => atNs < Infinity)
    .toSorted((a, b) => a.atNs - b.atNs);
  const active = new Set<TimedFault>();
  /** For each node of the current majority, the time at which it became part of it. */
  let sinceNs = new Map(members.map((node) => [node, -Infinity]));
  const periods: Interval[] = [];
  for (const [i, { record, atNs, starts }] of changes.entries()) {
    if (starts) active.add(record);
    else active.delete(record);
    const majority = findMajority([...active], quorums, clientNodes);
    sinceNs = new Map(majority.map((node) => [node, sinceNs.get(node) ?? atNs]));
    const stableNs = Math.max(...quorums.map((quorum) => findQuorumStart(quorum, sinceNs)));
    const toNs = Math.min(stableNs + failoverNs, changes[i + 1]?.atNs ?? Infinity);
    if (toNs > atNs) periods.push({ fromNs: atNs, toNs });
  }
  return periods;
}

export function withholdsMajority(plan: Membership, active: readonly TimedFault[]): boolean {
  return findMajority(active, listQuorums(plan), plan.nodes).length === 0;
}

export function listClientNodes(events: readonly HistoryEvent[]): NodeName[] {
  return [...new Set(events.flatMap(({ node }) => node ?? []))];
}

/** Lists the nodes that a fault stops for its whole duration. */
export function listStopped({ fault, nodes }: TimedFault): readonly NodeName[] {
  const silences = KINDS[fault.kind].silences ?? getShapeSpec(fault)?.silences;
  return silences && !isRolling(fault) ? nodes : [];
}

/**
 * Each group of services needs a majority, except for a pair without data, such as two proxies, which does not vote. A system
 * without failover also needs its first node.
 */
function listQuorums({ nodes: allNodes, services, fixedLeader }: Membership): Quorum[] {
  const data = services === undefined ? allNodes : listDataNodes(services);
  const majorities = (services?.groups ?? [allNodes]).map((nodes) => {
    const isRedundant = nodes.length === 2 && !nodes.some((node) => data.includes(node));
    return { nodes, size: isRedundant ? 1 : Math.floor(nodes.length / 2) + 1 };
  });
  return fixedLeader ? [...majorities, { nodes: allNodes.slice(0, 1), size: 1 }] : majorities;
}

/** Returns the time since which enough of the nodes have been in the majority, or infinity if too few are. */
function findQuorumStart({ nodes, size }: Quorum, sinceNs: ReadonlyMap<NodeName, number>): number {
  const times = nodes.flatMap((node) => sinceNs.get(node) ?? []);
  return times.toSorted((a, b) => a - b)[size - 1] ?? Infinity;
}

/**
 * Returns the running nodes that form every quorum and that a client can reach, or none. They must have all links to each
 * other and none to the other running nodes, because a partial partition can block even a correct election.
 */
function findMajority(
  active: readonly TimedFault[],
  quorums: readonly Quorum[],
  clientNodes: readonly NodeName[],
): readonly NodeName[] {
  // A new leader may be unable to serve reads until it gets an update, and a dependency behind the relay has no node.
  if (
    active.some(
      ({ fault }) =>
        (fault.end.type === 'takeover' && fault.end.updates === 0) || isRelayOutage(fault),
    )
  )
    return [];
  // A rolling kill may proceed as soon as a node accepts clients, which can be long before the election that it needs.
  if (active.some(({ fault }) => isRolling(fault))) return [];
  const members = [...new Set(quorums.flatMap(({ nodes }) => nodes))];
  const stopped = active.flatMap(listStopped);
  const running = members.filter((node) => !stopped.includes(node));
  const links = active.flatMap((record) => (record.fault.kind === 'partition' ? record.links : []));
  const cut = new Set(links.map((link) => link.join(' ')));
  const isSeparate = (side: readonly NodeName[]): boolean =>
    side.every((a) =>
      running.every((b) =>
        [`${a} ${b}`, `${b} ${a}`].every((link) => cut.has(link) !== side.includes(b)),
      ),
    );
  // A node that is being added may already count towards the size of the cluster.
  const added = new Set(stopped.filter((node) => !members.includes(node))).size;
  const hasQuorum = (side: readonly NodeName[], { nodes, size }: Quorum): boolean => {
    const count = nodes.filter((node) => side.includes(node)).length;
    return count >= (added > 0 ? Math.floor((nodes.length + added) / 2) + 1 : size);
  };
  const isReachable = (side: readonly NodeName[]): boolean =>
    clientNodes.some((node) => side.includes(node) || !members.includes(node));
  return (
    running
      .map((a) => running.filter((b) => !cut.has(`${a} ${b}`)))
      .find(
        (side) =>
          quorums.every((quorum) => hasQuorum(side, quorum)) &&
          isReachable(side) &&
          isSeparate(side),
      ) ?? []
  );
}

/** Adds a record for each node that was still restarting when its fault had been healed. It lasts until the node serves. */
function addRestarts(faults: readonly TimedFault[], events: readonly HistoryEvent[]): TimedFault[] {
  const responses = Map.groupBy(
    events.filter((event) => isResponse(event.f, event)),
    ({ node }) => node,
  );
  return faults.flatMap((record) => {
    const { fault, nodes, stopNs: startNs } = record;
    if (startNs === undefined || !mayBeRestarting(fault)) return record;
    // A node with a damaged file may refuse to start at all.
    const limitNs = fault.kind === 'corrupt' ? Infinity : startNs + RESTART_NS;
    const restarts = nodes.map((node) => {
      const stopNs = Math.min(limitNs, findNextTime(responses.get(node) ?? [], startNs));
      return { ...record, nodes: [node], links: [], startNs, stopNs };
    });
    // The restarts come first, so that the nodes do not appear to be running for an instant.
    return [...restarts, record];
  });
}

/** Healing waits for a restart, except in a chain of crashes and after a fault of the disk. */
function mayBeRestarting(fault: Fault): boolean {
  const { kind, healing } = fault;
  const affectsDisk =
    findWait(fault, 'disk-operation') !== undefined || KINDS[kind].diskAccess !== undefined;
  return killsNodes(fault) && (healing?.awaitsRestart === false || affectsDisk);
}

/** Returns the time of the first event at or after `fromNs`, or infinity. */
function findNextTime(events: readonly HistoryEvent[], fromNs: number): number {
  let low = 0;
  let high = events.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((events[middle] as HistoryEvent).time < fromNs) low = middle + 1;
    else high = middle;
  }
  return events[low]?.time ?? Infinity;
}
