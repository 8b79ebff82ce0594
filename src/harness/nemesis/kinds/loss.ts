/** Drops `percent` of the packets at random, in bursts of `burst`. TCP retransmits them later. */
import { throughLinks } from '../begin.ts';
import { onLinks } from '../draw.ts';
import type { KindOfFault } from '../kind.ts';

export const loss: KindOfFault = {
  needs: 'loss',
  draws: true,
  costs: () => 'nothing',
  proof: { packets: 1 },
  ...throughLinks(({ params: { percent = 20, burst = 1 } }) => ({
    packets: { type: 'lose', percent, burst },
  })),
  shapes: {
    steady: { draw: onLinks((random) => ({ percent: random.between(5, 40) })) },
    burst: {
      draw: onLinks((random) => ({
        percent: random.between(20, 60),
        burst: random.between(4, 30),
      })),
    },
  },
};
