/**
 * Degraded links. `delay` takes `delayMs`, `jitterMs` and `distribution`, and `rate` takes `kbit` per second.
 * `reorder`, `duplicate` and `corrupt` affect `percent` of the packets, and `reorder` holds them for `delayMs` while
 * others pass.
 */
import { throughLinks } from '../begin.ts';
import { DISTRIBUTIONS, parseDistribution } from '../distribution.ts';
import { onRandomLinks, randomDelay } from '../draw.ts';
import type { FaultKindSpec, LinkEffects, FaultShapeSpec } from '../kind.ts';
import type { Params } from '../selection.ts';

type LinkShapeSpec = FaultShapeSpec & { readonly effects: (params: Params) => LinkEffects };

const BITS_PER_BYTE = 8;

const shapes: Readonly<Record<string, LinkShapeSpec>> = {
  delay: {
    draw: onRandomLinks((random, links, nodes) => ({
      ...randomDelay(random, links, nodes),
      distribution: random.below(DISTRIBUTIONS.length),
    })),
    effects: ({ delayMs = 30, jitterMs = 10, distribution }) => {
      const delay = { delayMs, jitterMs, distribution: parseDistribution(distribution) };
      return { frames: { kind: 'delay', ...delay }, packets: { type: 'delay', ...delay } };
    },
  },
  rate: {
    mayBeIneffective: true,
    draw: onRandomLinks((random) => ({ kbit: random.between(64, 1024) })),
    effects: ({ kbit = 256 }) => ({
      frames: { kind: 'rate', bytesPerMs: kbit / BITS_PER_BYTE },
      packets: { type: 'rate', kbit },
    }),
  },
  reorder: {
    draw: onRandomLinks((random) => ({
      percent: random.between(5, 50),
      delayMs: random.between(2, 20),
    })),
    effects: ({ percent = 20, delayMs = 30 }) => ({
      packets: { type: 'reorder', percent, delayMs },
    }),
  },
  duplicate: {
    draw: onRandomLinks((random) => ({ percent: random.between(5, 50) })),
    effects: ({ percent = 20 }) => ({ packets: { type: 'duplicate', percent } }),
  },
  corrupt: {
    draw: onRandomLinks((random) => ({ percent: random.between(1, 10) })),
    effects: ({ percent = 20 }) => ({ packets: { type: 'corrupt', percent } }),
  },
};

export const link: FaultKindSpec = {
  needs: 'link',
  usesRandomness: true,
  // TCP hides most packet faults from a system.
  weight: 1,
  requiresShape: true,
  colors: ['#00707f', '#5fd0de'],
  costs: () => 'nothing',
  proof: {
    framesDelayed: 1,
    packetsDelayed: 1,
    timesThrottled: 1,
    packetsReordered: 1,
    packetsDuplicated: 1,
    packetsDiscarded: 1,
  },
  ...throughLinks(({ shape, params }) => shapes[shape]?.effects(params)),
  shapes,
};
