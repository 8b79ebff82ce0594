/** Adds non-zero amounts from -5 to 5 to counters and reads them. An addition returns the new sum. */
import { pickWeighted } from '../src/base/random.ts';
import type { Workload } from '../src/runner/clients/workload.ts';

/** The largest absolute amount of an addition. */
const STEP_MAX = 5;

interface State {
  readonly mix: Readonly<Record<string, number>>;
}

const counter: Workload<State> = {
  name: 'counter',
  about: 'additions of positive and negative numbers, and reads of the sum',
  needs: ['read', 'add'],
  checks: ['linearizable', 'counter', 'stats'],
  model: 'counter',
  mix: { read: 30, add: 70 },

  init: ({ mix }) => ({ mix }),

  next({ mix }, { key, random }) {
    const f = pickWeighted(random, mix, ['read', 'add']);
    if (f !== 'add') return { f: 'read', key, value: null };
    const size = random.between(1, STEP_MAX);
    return { f, key, value: random.chance(1, 2) ? size : -size };
  },
};

export default counter;
