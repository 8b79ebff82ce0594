/** The faults in which Kubernetes shuts pods down gracefully and replaces them. Healing waits for the new pods. */
import { GROUPS, nodeSelection } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';
import { all } from '../work.ts';

export const NO_CONTROLLERS = 'only Kubernetes replaces pods';

export const deletion = replacePods('delete', {
  one: { draw: GROUPS.one },
  minority: { draw: GROUPS.minority },
  leader: {
    draw: (_, nodes) => (nodes.length < 2 ? undefined : nodeSelection('leader')),
    onlyByName: true,
  },
});

export const rollout = replacePods('rollout', { all: { draw: GROUPS.all } });

function replacePods(how: 'delete' | 'rollout', shapes: FaultKindSpec['shapes']): FaultKindSpec {
  return {
    needs: 'controllers',
    onlyByName: true,
    exclusive: true,
    // A rollout is meant to keep the system available, so an outage of its pods counts.
    ...(how === 'delete' && { silences: true }),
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
    shapes,
  };
}
