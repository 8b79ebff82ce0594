/** Resets connections once, at the start of the fault: those of one node, of some pairs or of all nodes. */
import { allLinks, cut, GROUPS, linkSelection, randomPairs } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';

export const NO_CLIENT_RESETS = "only a test file's run can reset the connections of its clients";

export const disconnect: FaultKindSpec = {
  needs: 'reset',
  weight: 1,
  colors: ['#7b4fa3', '#c8a2ec'],
  costs: () => 'nothing',
  proof: { connectionsReset: 1 },
  // There is nothing to heal, because the nodes reconnect on their own.
  *begin(active, { links }) {
    Object.assign(active.counters, yield* links.reset(active.fault.links));
  },
  shapes: {
    one: {
      draw: (random, nodes) => {
        if (nodes.length < 2) return undefined;
        const node = random.pick(nodes);
        const others = nodes.filter((other) => other !== node);
        return linkSelection(cut([node], others), [node]);
      },
    },
    links: { draw: randomPairs },
    all: { draw: (_, nodes) => (nodes.length < 2 ? undefined : linkSelection(allLinks(nodes))) },
    // This shape has no links, because the clients reset their own connections to the node.
    clients: { draw: GROUPS.one, onlyByName: true, neverDrawn: true },
  },
};
