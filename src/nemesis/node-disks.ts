/** The steps that disk faults, power losses and file damage share when hermes injects them from outside a process. */
import { forEachNode } from './begin.ts';
import type { DiskRequest, PowerLoss } from './disk-requests.ts';
import type { ActiveFault, DiskInjector, FaultCoordinator, FaultSite } from './fault-site.ts';
import { all, type Work } from './work.ts';

/** Sends a request to the disk of each of the fault's nodes, and adds the results to its counters and details. */
export function* requestDisks(
  active: ActiveFault,
  site: FaultSite,
  request: (seed: number) => DiskRequest,
): Work<void> {
  const disks = requireDisks(site);
  const { nodes, counters, fault } = active;
  const seed = fault.params['seed'] ?? fault.id;
  const results = yield* all(nodes.map((node, i) => disks.request(node, request(seed + i))));
  for (const [i, result] of results.entries()) {
    for (const [name, count] of Object.entries(result.counters))
      counters[name] = (counters[name] ?? 0) + count;
    if (result.detail !== undefined) (active.details ??= []).push(`${nodes[i]}: ${result.detail}`);
  }
}

/** Kills the fault's nodes and keeps them down until it is healed. A node that is already down stays affected. */
export function* killNodes(
  active: ActiveFault,
  site: FaultSite,
  coordinator: FaultCoordinator,
): Work<void> {
  requireDisks(site);
  active.down = active.nodes;
  active.counters['killed'] = (yield* forEachNode(active, (node) => site.kill(node))).length;
  active.undo = function* () {
    active.counters['restarted'] = yield* coordinator.startAll(active.nodes);
  };
}

/** Kills the fault's nodes and discards what they had not synced. */
export function* cutPower(
  active: ActiveFault,
  site: FaultSite,
  coordinator: FaultCoordinator,
  loss: PowerLoss,
): Work<void> {
  yield* killNodes(active, site, coordinator);
  yield* requestDisks(active, site, (seed) => ({ op: 'cut', loss, seed }));
}

export function requireDisks({ disks }: FaultSite): DiskInjector {
  if (disks === undefined) throw new Error('this cluster was started without disk faults');
  return disks;
}
