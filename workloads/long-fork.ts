/**
 * Writes each key of a group once, concurrently, while other clients read the whole group. It detects two readers that
 * observe two writes in opposite orders.
 */
import type { Workload } from '../src/runner/clients/workload.ts';

/** The number of keys in a group. */
const GROUP_SIZE = 8;

interface State {
  group: number;
  written: number;
  reads: number;
}

const longFork: Workload<State> = {
  name: 'long-fork',
  about: 'single writes and multi-key reads; checks that all readers see the writes in one order',
  needs: ['txn'],
  opaqueValues: true,
  checks: ['long-fork'],
  mix: {},
  init: () => ({ group: 0, written: 0, reads: 0 }),

  next(state, { random }) {
    if (state.written === GROUP_SIZE && state.reads >= 3 * GROUP_SIZE)
      Object.assign(state, { group: state.group + 1, written: 0, reads: 0 });
    const key = state.group * GROUP_SIZE;
    if (state.written < GROUP_SIZE && random.chance(1, 3))
      return { f: 'txn', key, value: [['w', key + state.written++, 1]] };
    state.reads += 1;
    const keys = random.shuffle(Array.from({ length: GROUP_SIZE }, (_, i) => key + i));
    return { f: 'txn', key, value: keys.map((each) => ['r', each, null]) };
  },

  final: () => [],
};

export default longFork;
