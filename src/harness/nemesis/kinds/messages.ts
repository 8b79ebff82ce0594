/**
 * Loses, duplicates, reorders or delays individual protocol messages, which TCP alone never does. `percent` is the
 * share of affected messages, and `delayMs` and `jitterMs` set their delay.
 */
import { throughLinks } from '../begin.ts';
import { onLinks, someDelay, someDelayMs } from '../draw.ts';
import type { KindOfFault, ShapeOfFault } from '../kind.ts';
import type { Effect } from '../link-effects.ts';
import type { Params } from '../strike.ts';

type ShapeOfMessages = ShapeOfFault & { readonly effect: (params: Params) => Effect };

/** Concurrent shapes apply in this order. A message that one of them holds back does not reach the next. */
const shapes: Readonly<Record<string, ShapeOfMessages>> = {
  lose: {
    draw: onLinks((random) => ({ percent: random.between(10, 50) })),
    effect: ({ percent = 20 }) => ({ kind: 'lose', percent }),
  },
  repeat: {
    draw: onLinks((random) => ({
      percent: random.between(20, 80),
      delayMs: someDelayMs(random),
    })),
    effect: ({ percent = 20, delayMs = 30 }) => ({ kind: 'repeat', percent, delayMs }),
  },
  reorder: {
    draw: onLinks((random) => ({
      percent: random.between(20, 60),
      delayMs: random.chance(1, 2) ? random.between(2, 10) : someDelayMs(random),
    })),
    effect: ({ percent = 20, delayMs = 30 }) => ({
      kind: 'hold',
      counter: 'messagesReordered',
      percent,
      delayMs: 1,
      jitterMs: Math.max(0, delayMs - 1),
      distribution: 'uniform',
    }),
  },
  delay: {
    draw: onLinks(someDelay),
    effect: ({ percent = 100, delayMs = 30, jitterMs = 10 }) => ({
      kind: 'hold',
      counter: 'messagesDelayed',
      percent,
      delayMs,
      jitterMs,
      distribution: 'uniform',
    }),
  },
};

export const messages: KindOfFault = {
  needs: 'messages',
  draws: true,
  together: 3,
  costs: () => 'nothing',
  proof: { messagesLost: 1, messagesRepeated: 1, messagesDelayed: 1, messagesReordered: 1 },
  ...throughLinks(({ shape, params }) => {
    const frames = shapes[shape]?.effect(params);
    return frames && { frames };
  }),
  shapes,
};
