/**
 * Writes each key of a group once, concurrently, while other clients read the whole group. It detects two readers that
 * observe two writes in opposite orders.
 */
import type { Workload } from '../src/harness/clients/workload.ts';

/** The number of keys in a group. */
const WIDTH = 8;

interface State {
  group: number;
  written: number;
  reads: number;
}

const longFork: Workload<State> = {
  name: 'long-fork',
  about: 'single writes and multi-key reads; checks that all readers see the writes in one order',
  needs: ['txn'],
  checks: ['long-fork'],
  mix: {},
  init: () => ({ group: 0, written: 0, reads: 0 }),

  next(s, { random }) {
    if (s.written === WIDTH && s.reads >= 3 * WIDTH)
      Object.assign(s, { group: s.group + 1, written: 0, reads: 0 });
    const key = s.group * WIDTH;
    if (s.written < WIDTH && random.chance(1, 3))
      return { f: 'txn', key, value: [['w', key + s.written++, 1]] };
    s.reads += 1;
    const keys = random.shuffle(Array.from({ length: WIDTH }, (_, i) => key + i));
    return { f: 'txn', key, value: keys.map((each) => ['r', each, null]) };
  },

  final: () => [],
};

export default longFork;
