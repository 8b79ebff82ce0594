/** Stops a node gracefully, as an operator does, and starts it again on its files when the fault ends. */
import { forEachNode } from '../begin.ts';
import { GROUPS } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';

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
    active.nodes = yield* forEachNode(active, shutDown);
    active.counters['stopped'] = active.nodes.length;
    active.undo = function* () {
      active.counters['restarted'] = yield* coordinator.startAll(targets);
    };
  },
  shapes: { one: { draw: GROUPS.one } },
};
