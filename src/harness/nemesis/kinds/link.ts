/**
 * Degraded links. `delay` takes `delayMs`, `jitterMs` and `distribution`, and `rate` takes `kbit` per second.
 * `reorder`, `duplicate` and `corrupt` affect `percent` of the packets, and `reorder` holds them for `delayMs` while
 * others pass.
 */
import { throughLinks } from '../begin.ts';
import { DISTRIBUTIONS, distributionOf } from '../distribution.ts';
import { onLinks, someDelay } from '../draw.ts';
import type { KindOfFault, LinkEffects, ShapeOfFault } from '../kind.ts';
import type { Params } from '../strike.ts';

type ShapeOfLink = ShapeOfFault & { readonly effects: (params: Params) => LinkEffects };

const BITS_PER_BYTE = 8;

const shapes: Readonly<Record<string, ShapeOfLink>> = {
  delay: {
    draw: onLinks((random, links, nodes) => ({
      ...someDelay(random, links, nodes),
      distribution: random.below(DISTRIBUTIONS.length),
    })),
    effects: ({ delayMs = 30, jitterMs = 10, distribution }) => {
      const spread = { delayMs, jitterMs, distribution: distributionOf(distribution) };
      return { frames: { kind: 'delay', ...spread }, packets: { type: 'delay', ...spread } };
    },
  },
  rate: {
    unsure: true,
    draw: onLinks((random) => ({ kbit: random.between(64, 1024) })),
    effects: ({ kbit = 256 }) => ({
      frames: { kind: 'rate', bytesPerMs: kbit / BITS_PER_BYTE },
      packets: { type: 'rate', kbit },
    }),
  },
  reorder: {
    draw: onLinks((random) => ({
      percent: random.between(5, 50),
      delayMs: random.between(2, 20),
    })),
    effects: ({ percent = 20, delayMs = 30 }) => ({
      packets: { type: 'reorder', percent, delayMs },
    }),
  },
  duplicate: {
    draw: onLinks((random) => ({ percent: random.between(5, 50) })),
    effects: ({ percent = 20 }) => ({ packets: { type: 'duplicate', percent } }),
  },
  corrupt: {
    draw: onLinks((random) => ({ percent: random.between(1, 10) })),
    effects: ({ percent = 20 }) => ({ packets: { type: 'corrupt', percent } }),
  },
};

export const link: KindOfFault = {
  needs: 'link',
  draws: true,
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
