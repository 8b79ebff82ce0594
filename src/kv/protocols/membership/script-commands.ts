/** Script commands for protocols that use the reliable membership service. */
import type { ScriptCommand } from '../script/script-dialect.ts';
import { HEARTBEAT_TIMER } from './heartbeat.ts';

export const MEMBERSHIP_COMMANDS = {
  /** `beat [n1 …]` fires the heartbeat timer of the given nodes in order, or of all nodes. */
  beat: (world, names) => {
    const nodes = names.length > 0 ? names.map((name) => world.node(name)) : world.nodes;
    for (const node of nodes) if (node.up) world.fire(node, HEARTBEAT_TIMER);
  },
  /** `form` exchanges heartbeats until view 1 is chosen and all nodes are serving. */
  form: (world) => {
    world.settle();
    for (let round = 0; round < 4; round++)
      for (const node of world.nodes) {
        const before = new Set(world.flights);
        world.fire(node, HEARTBEAT_TIMER);
        world.settle(before);
      }
  },
} satisfies Readonly<Record<string, ScriptCommand>>;

/** The timers and messages that transcripts omit. */
export const QUIET = { quietTimers: [HEARTBEAT_TIMER], quietMessages: ['HB', 'HB_ACK'] } as const;
