/** Stops a node gracefully, as an operator does, and starts it again on its files when the fault ends. */
import type { NodeName } from '../../base/operation.ts';
import { forEachNode } from '../begin.ts';
import { GROUPS } from '../draw.ts';
import type { ActiveFault, Shutdown } from '../fault-site.ts';
import type { FaultKindSpec } from '../kind.ts';
import type { Work } from '../work.ts';

/** Yields the nodes that were running, and counts those that had to be killed as `forced`. */
export function shutDownNodes(
  active: ActiveFault,
  shutDown: (node: NodeName) => Work<Shutdown>,
): Work<readonly NodeName[]> {
  return forEachNode(active, function* (node) {
    const outcome = yield* shutDown(node);
    if (outcome === 'forced') {
      active.counters['forced'] = (active.counters['forced'] ?? 0) + 1;
      active.details = [`${node} did not stop in time, and was killed`];
    }
    return outcome !== 'down';
  });
}

export const restart: FaultKindSpec = {
  needs: 'shutdown',
  onlyByName: true,
  silences: true,
  restarts: true,
  weight: 1,
  needsDurability: () => true,
  sharesCaveatsWith: 'kill',
  exclusionWord: 'stop',
  colors: ['#0b7285', '#66d9e8'],
  costs: () => 'memory',
  proof: { stopped: 1 },
  *begin(active, site, coordinator) {
    const { shutDown } = site;
    if (shutDown === undefined) throw new Error('these nodes cannot be stopped gracefully');
    const targets = active.nodes;
    active.down = targets;
    active.nodes = yield* shutDownNodes(active, shutDown);
    active.counters['stopped'] = active.nodes.length - (active.counters['forced'] ?? 0);
    active.undo = function* () {
      active.counters['restarted'] = yield* coordinator.startAll(targets);
    };
  },
  shapes: { one: { draw: GROUPS.one } },
};
