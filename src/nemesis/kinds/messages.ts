/**
 * Loses, duplicates, reorders or delays individual protocol messages, which TCP alone never does. `percent` is the
 * share of affected messages, and `delayMs` and `jitterMs` set their delay.
 */
import { throughLinks } from '../begin.ts';
import { onRandomLinks, randomDelay, randomDelayMs } from '../draw.ts';
import type { FaultKindSpec, FaultShapeSpec } from '../kind.ts';
import type { Effect } from '../link-effects.ts';
import type { Params } from '../selection.ts';

type MessageShapeSpec = FaultShapeSpec & { readonly effect: (params: Params) => Effect };

/**
 * The shapes of message faults, in the order in which concurrent ones apply. A message that one shape holds back does
 * not reach the next.
 */
const shapes: Readonly<Record<string, MessageShapeSpec>> = {
  lose: {
    draw: onRandomLinks((random) => ({ percent: random.between(10, 50) })),
    effect: ({ percent = 20 }) => ({ kind: 'lose', percent }),
  },
  repeat: {
    draw: onRandomLinks((random) => ({
      percent: random.between(20, 80),
      delayMs: randomDelayMs(random),
    })),
    effect: ({ percent = 20, delayMs = 30 }) => ({ kind: 'repeat', percent, delayMs }),
  },
  reorder: {
    draw: onRandomLinks((random) => ({
      percent: random.between(20, 60),
      delayMs: random.chance(1, 2) ? random.between(2, 10) : randomDelayMs(random),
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
    draw: onRandomLinks(randomDelay),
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

export const messages: FaultKindSpec = {
  needs: 'messages',
  usesRandomness: true,
  weight: 3,
  requiresShape: true,
  colors: ['#2b7a3a', '#7fd492'],
  costs: () => 'nothing',
  proof: { messagesLost: 1, messagesRepeated: 1, messagesDelayed: 1, messagesReordered: 1 },
  ...throughLinks(({ shape, params }) => {
    const frames = shapes[shape]?.effect(params);
    return frames && { frames };
  }),
  shapes,
};
