/** Commands of scripts for protocols with the reliable membership. */
import type { ScriptWord } from '../script/script-words.ts';
import { HEARTBEAT_TIMER } from './heartbeat.ts';

export const MEMBERSHIP_WORDS = {
  /** `beat [n1 …]`: the heartbeats of all nodes are due, or of these, in this order. */
  beat: (world, names) => {
    const nodes = names.length > 0 ? names.map((name) => world.node(name)) : world.nodes;
    for (const node of nodes) if (node.up) world.fire(node, HEARTBEAT_TIMER);
  },
  /** `form`: all hear each other, agree on view 1, and serve. */
  form: (world) => {
    world.settle();
    for (let round = 0; round < 4; round++)
      for (const node of world.nodes) {
        const before = new Set(world.flights);
        world.fire(node, HEARTBEAT_TIMER);
        world.settle(before);
      }
  },
} satisfies Readonly<Record<string, ScriptWord>>;

/** What transcripts are silent about. */
export const QUIET = { quietTimers: [HEARTBEAT_TIMER], quietMessages: ['HB', 'HB_ACK'] } as const;
