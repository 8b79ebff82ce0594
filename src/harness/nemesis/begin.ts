/** Reusable implementations of a fault kind's `begin` step. */
import type { NodeName } from '../../base/operation.ts';
import type { KindOfFault, OnLink } from './kind.ts';
import type { Applied } from './place.ts';
import { carryOut, settled, type Work } from './work.ts';

/** Implements a fault by applying `onLink` to each of its links. */
export function throughLinks(onLink: OnLink): Pick<KindOfFault, 'begin' | 'onLink'> {
  return {
    onLink,
    *begin(on, { links }) {
      yield* links.disturb(on.fault);
      on.undo = function* () {
        const { counters, sure } = yield* links.calm(on.fault.id);
        Object.assign(on.counters, counters);
        if (sure === true) on.bitten = true;
      };
    },
  };
}

/** Implements a fault inside the processes of its nodes. */
export const insidePrograms: KindOfFault['begin'] = function* (on, { programs }, keeper) {
  Object.assign(on.counters, yield* programs.disturb(on.fault, on.nodes));
  on.undo = function* () {
    try {
      Object.assign(on.counters, yield* programs.mend(on.fault.id, keeper));
    } catch (error) {
      // The fault is healed regardless, because an unresponsive node clears it as soon as it responds.
      on.error = (error as Error).message;
    }
  };
};

/** Starts background work for the duration of a fault. A failure becomes the fault's error. */
export function meanwhile(on: Applied, work: Work<void>): void {
  carryOut(
    work,
    () => {},
    (error) => (on.error = (error as Error).message),
  );
}

/**
 * Runs `act` on all of the fault's nodes and returns those for which it yielded true. If it fails on some nodes, the
 * fault stays active on the rest. If it fails on all, this throws.
 */
export function* each(
  on: Applied,
  act: (node: NodeName) => Work<boolean>,
): Work<readonly NodeName[]> {
  const { nodes } = on;
  const results = yield* settled(nodes.map(act));
  const failed = results.filter((result) => result.status === 'rejected');
  if (failed.length === nodes.length && failed[0] !== undefined) throw failed[0].reason;
  if (failed.length > 0) on.counters['failed'] = failed.length;
  return nodes.filter((_, i) => {
    const result = results[i];
    return result?.status === 'fulfilled' && result.value;
  });
}
