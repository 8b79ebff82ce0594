/**
 * Keys in groups: each is written once, a few at the same time, while others read the whole group. Do two
 * readers see two writes in opposite orders?
 */
import type { Workload } from '../src/harness/clients/workload.ts';

/** Keys of a group, written side by side. */
const WIDTH = 8;

interface State {
  group: number;
  written: number;
  reads: number;
}

const longFork: Workload<State> = {
  name: 'long-fork',
  about:
    'keys that are written once, and reads of several at once: all see one order of the writes',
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
