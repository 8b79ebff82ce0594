/** Resets connections once, at the start of the fault: those of one node, of some pairs or of all nodes. */
import { allLinks, cut, ofLinks, somePairs } from '../draw.ts';
import type { KindOfFault } from '../kind.ts';

export const disconnect: KindOfFault = {
  needs: 'reset',
  costs: () => 'nothing',
  proof: { connectionsReset: 1 },
  // There is nothing to heal, because the nodes reconnect on their own.
  *begin(on, { links }) {
    on.counters['connectionsReset'] = yield* links.reset(on.fault.links);
  },
  shapes: {
    one: {
      draw: (random, nodes) => {
        if (nodes.length < 2) return undefined;
        const node = random.pick(nodes);
        const others = nodes.filter((other) => other !== node);
        return ofLinks(cut([node], others), [node]);
      },
    },
    links: { draw: somePairs },
    all: { draw: (_, nodes) => (nodes.length < 2 ? undefined : ofLinks(allLinks(nodes))) },
  },
};
