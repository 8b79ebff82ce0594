/** Builds the schedules whose faults wait for each other: rolling upgrades, and runs on Kubernetes. */
import type { NodeName } from '../../base/operation.ts';
import type { Fault } from '../fault.ts';
import { type Due, ON_SCHEDULE } from '../timing.ts';
import { withSequence } from '../timing-access.ts';

export interface UpgradeOptions {
  /** The nodes, in the order of their upgrades. */
  readonly nodes: readonly NodeName[];
  readonly failoverMs?: number | undefined;
  /** Whether the upgrades trade nodes during the run so that the leader comes last, because faults can change the leader. */
  readonly leaderLast?: boolean;
}

/** The old build runs alone for this long, so that it leaves data for the new one to read. */
const WARM_UP_NS = 2e9;
const MIN_GAP_NS = 500e6;
const DOWN_NS = 300e6;
/** How long a new build must keep running at least. One that cannot read the old data usually exits sooner. */
const MIN_WATCH_MS = 2_000;
/** An upgrade waits for the clients to be served again after the previous fault. */
const AFTER_RECOVERY: Due = { type: 'after', sequence: 0, recoveryNs: 10e9 };

/**
 * Returns the faults and one upgrade for each node, as a single sequence. An upgrade takes as long as the node needs to
 * recover, and a fault that overlapped it could remove the quorum. Most faults lie between the upgrades, where the cluster
 * runs both builds.
 */
export function addUpgrades(
  faults: readonly Fault[],
  { nodes, failoverMs = 0, leaderLast }: UpgradeOptions,
): Fault[] {
  const upgrades = nodes.map((node): Fault => ({
    ...ON_SCHEDULE,
    id: 0,
    kind: 'upgrade',
    shape: '',
    atNs: 0,
    forNs: DOWN_NS,
    nodes: [node],
    links: [],
    params: { watchMs: Math.max(MIN_WATCH_MS, failoverMs) },
    due: AFTER_RECOVERY,
    waits: leaderLast && nodes.length > 1 ? [{ type: 'follower' }] : [],
  }));
  // One fault follows the last upgrade, if there are enough.
  const mixed =
    nodes.length > 1 && faults.length >= nodes.length ? faults.length - 1 : faults.length;
  const findPreceding = (i: number): number =>
    i >= mixed ? nodes.length - 1 : Math.floor((i * (nodes.length - 1)) / mixed);
  const order = upgrades.flatMap((upgrade, k) => [
    upgrade,
    ...faults.filter((_, i) => findPreceding(i) === k),
  ]);
  return toSequence(order, faults, MIN_GAP_NS);
}

/** Lets the clients be served between faults. A Service reaches a new pod only some time after the pod is ready. */
export function separateFaults(faults: readonly Fault[]): Fault[] {
  const order = faults.map((fault) => ({ ...fault, due: AFTER_RECOVERY }));
  return toSequence(order, faults, WARM_UP_NS);
}

/** Makes each fault wait until the previous one has been healed. Each keeps the gap that it has in `faults`. */
function toSequence(order: readonly Fault[], faults: readonly Fault[], minGapNs: number): Fault[] {
  let endNs = WARM_UP_NS - minGapNs;
  return order.map((fault) => {
    const previous = faults.findLast(({ atNs }) => atNs < fault.atNs);
    const gapNs = previous === undefined ? 0 : fault.atNs - previous.atNs - previous.forNs;
    const atNs = endNs + Math.max(minGapNs, gapNs);
    endNs = atNs + fault.forNs;
    const due = fault.due.type === 'preempting' ? ON_SCHEDULE.due : fault.due;
    return withSequence({ ...fault, atNs, due }, 0);
  });
}
