/**
 * Disk faults, which either make a node exit or slow it down. If `atOnce` is 1, the node writes immediately instead of
 * waiting for its next write.
 */
import type { Random } from '../../../base/random.ts';
import { insidePrograms } from '../begin.ts';
import { ofNodes, onSome } from '../draw.ts';
import type { KindOfFault, ShapeOfFault } from '../kind.ts';
import type { Draw, Params } from '../strike.ts';

export const disk: KindOfFault = {
  needs: 'faultPoints',
  silences: true,
  costs: (shape) => (shape === 'slow' ? 'nothing' : 'memory'),
  proof: { writesFailed: 1, syncsFailed: 1, syncsDelayed: 1, died: 1 },
  begin: insidePrograms,
  shapes: {
    full: {
      ends: true,
      draw: onOne((random) => ({ atOnce: random.below(2), survivors: 1 })),
      inside: ({ atOnce }) => ({ disk: 'full', atOnce: atOnce === 1 }),
    },
    eio: {
      ends: true,
      draw: onOne((random) => ({
        onSync: random.below(2),
        atOnce: random.below(2),
        survivors: 1,
      })),
      inside: ({ onSync, atOnce }) => ({
        disk: 'eio',
        onSync: onSync === 1,
        atOnce: atOnce === 1,
      }),
    },
    slow: {
      unsure: true,
      draw: onSome((random) => ({
        delayMs: random.chance(1, 2) ? random.between(5, 50) : random.between(50, 600),
      })),
      inside: ({ delayMs = 100 }) => ({ disk: 'slow', delayMs }),
    },
    'lose-unsynced': atNextView('lose-unsynced'),
    torn: atNextView('torn'),
  },
};

/** The node dies at its next log write, which happens on a view change, so the fault lasts long enough for one. */
function atNextView(disk: 'lose-unsynced' | 'torn'): ShapeOfFault {
  return {
    ends: true,
    unsure: true,
    draw: (random, nodes) => {
      const struck = onOne(() => ({ survivors: 1 }))(random, nodes);
      return struck && { ...struck, forNs: random.between(1500, 3500) * 1e6 };
    },
    inside: () => ({ disk }),
  };
}

/** Selects one node, unless it is the only one, since it may die. */
function onOne(params: (random: Random) => Params): Draw {
  return (random, nodes) =>
    nodes.length < 2 ? undefined : ofNodes([random.pick(nodes)], params(random));
}
