/** The faults in which Kubernetes shuts pods down gracefully and replaces them. Healing waits for the new pods. */
import { GROUPS, nodeSelection } from '../draw.ts';
import type { Replacement } from '../fault-site.ts';
import type { FaultKindSpec } from '../kind.ts';
import { all } from '../work.ts';

export const NO_CONTROLLERS = 'only Kubernetes replaces pods';

export const deletion: FaultKindSpec = {
  ...replacePods('delete'),
  silences: true,
  weight: 6,
  leaderOutage: 'crash',
  colors: ['#a61e4d', '#faa2c1'],
  shapes: {
    one: { draw: GROUPS.one },
    minority: { draw: GROUPS.minority },
    leader: {
      draw: (_, nodes) => (nodes.length < 2 ? undefined : nodeSelection('leader')),
      onlyByName: true,
    },
  },
};

/** A rollout is meant to keep the system available, so it does not set `silences`, and an outage of its pods counts. */
export const rollout: FaultKindSpec = {
  ...replacePods('rollout'),
  weight: 1,
  colors: ['#1864ab', '#74c0fc'],
  shapes: { all: { draw: GROUPS.all } },
};

function replacePods(how: Replacement): Omit<FaultKindSpec, 'shapes' | 'weight'> {
  return {
    needs: 'controllers',
    onlyByName: true,
    restarts: true,
    // Replacing a pod causes the same failover as a kill.
    sharesCaveatsWith: 'kill',
    costs: () => 'memory',
    proof: { deleted: 1 },
    *begin(active, { controllers }) {
      if (controllers === undefined) throw new Error(NO_CONTROLLERS);
      const nodes = (active.nodes = yield* controllers.replace(active.nodes, how));
      active.counters['deleted'] = how === 'delete' ? nodes.length : Math.min(1, nodes.length);
      active.undo = function* () {
        try {
          yield* all(nodes.map((node) => controllers.awaitReplacement(node)));
          Object.assign(active.counters, { deleted: nodes.length, replaced: nodes.length });
        } catch (error) {
          // The old pods are gone, so another attempt to heal could not restore them.
          active.error = (error as Error).message;
        }
      };
    },
  };
}
