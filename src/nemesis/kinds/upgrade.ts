/**
 * The upgrade of one node: it shuts down gracefully, and starts again on its data with the new build. The kind
 * has no shapes, because `--upgrade-to` plans its faults and `--nemesis` never draws one.
 */
import type { FaultKindSpec } from '../kind.ts';
import { shutDownNodes } from './restart.ts';

export const NO_UPGRADE = 'upgrades are planned by --upgrade-to, not by --nemesis';

export const upgrade: FaultKindSpec = {
  needs: 'upgrades',
  onlyByName: true,
  silences: true,
  restarts: true,
  // An operator would not upgrade the next node either.
  endsRunOnError: true,
  weight: 0,
  exclusionWord: 'stop',
  colors: ['#087f5b', '#63e6be'],
  costs: () => 'memory',
  proof: { upgraded: 1 },
  *begin(active, site, coordinator) {
    const { upgrades } = site;
    if (upgrades === undefined) throw new Error(NO_UPGRADE);
    active.down = active.nodes;
    yield* shutDownNodes(active, (node) => upgrades.replace(node));
    active.undo = function* () {
      const { nodes, counters, fault } = active;
      try {
        yield* coordinator.startAll(nodes);
        for (const node of nodes) yield* upgrades.confirm(node, fault.params['watchMs'] ?? 0);
        counters['upgraded'] = nodes.length;
      } catch (error) {
        // The old build is gone, so there is nothing that another attempt to heal could restore.
        active.error = (error as Error).message;
      }
    };
  },
  shapes: {},
};
