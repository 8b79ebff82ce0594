/** Reusable implementations of a fault kind's `begin` step. */
import type { NodeName } from '../base/operation.ts';
import type { FaultKindSpec, OnLink } from './kind.ts';
import type { ActiveFault } from './fault-site.ts';
import { runWork, allSettled, type Work } from './work.ts';

/** Implements a fault by applying its effect (`onLink`) to each affected link. */
export function throughLinks(onLink: OnLink): Pick<FaultKindSpec, 'begin' | 'onLink'> {
  return {
    onLink,
    *begin(active, { links }) {
      yield* links.inject(active.fault);
      active.undo = function* () {
        const { counters, certain } = yield* links.heal(active.fault.id);
        Object.assign(active.counters, counters);
        if (certain === true) active.tookEffect = true;
      };
    },
  };
}

/** Implements a fault that the nodes' processes inject into themselves, such as a clock or disk fault. */
export const insidePrograms: FaultKindSpec['begin'] = function* (
  active,
  { programs },
  coordinator,
) {
  Object.assign(active.counters, yield* programs.inject(active.fault, active.nodes));
  active.undo = function* () {
    try {
      Object.assign(active.counters, yield* programs.heal(active.fault.id, coordinator));
    } catch (error) {
      // The fault counts as healed despite the error, because it is cleared on an unresponsive node as soon as the node
      // responds.
      active.error = (error as Error).message;
    }
  };
};

/** Starts background work for the duration of a fault. A failure becomes the fault's error. */
export function runInBackground(active: ActiveFault, work: Work<void>): void {
  runWork(
    work,
    () => {},
    (error) => (active.error = (error as Error).message),
  );
}

/**
 * Runs `act` on all of the fault's nodes and returns those for which it yielded true. If it fails on some nodes, the
 * fault stays active on the rest. If it fails on all, this throws.
 */
export function* forEachNode(
  active: ActiveFault,
  act: (node: NodeName) => Work<boolean>,
): Work<readonly NodeName[]> {
  const { nodes } = active;
  const results = yield* allSettled(nodes.map(act));
  const failed = results.filter((result) => result.status === 'rejected');
  if (failed.length === nodes.length && failed[0] !== undefined) throw failed[0].reason;
  if (failed.length > 0) active.counters['failed'] = failed.length;
  return nodes.filter((_, i) => {
    const result = results[i];
    return result?.status === 'fulfilled' && result.value;
  });
}
