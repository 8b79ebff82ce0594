/** Drops `percent` of the packets at random, in bursts of `burst`. TCP retransmits them later. */
import { throughLinks } from '../begin.ts';
import { onRandomLinks } from '../draw.ts';
import type { FaultKindSpec } from '../kind.ts';

export const loss: FaultKindSpec = {
  needs: 'loss',
  usesRandomness: true,
  // TCP hides most packet faults from a system.
  weight: 1,
  colors: ['#b5500d', '#ffa566'],
  costs: () => 'nothing',
  proof: { packets: 1 },
  ...throughLinks(({ params: { percent = 20, burst = 1 } }) => ({
    packets: { type: 'lose', percent, burst },
  })),
  shapes: {
    steady: { draw: onRandomLinks((random) => ({ percent: random.between(5, 40) })) },
    burst: {
      draw: onRandomLinks((random) => ({
        percent: random.between(20, 60),
        burst: random.between(4, 30),
      })),
    },
  },
};
