/**
 * Appends unique elements to lists and reads whole lists. The replicas store elements at a fixed width, so a length in
 * bytes gives an element's position. A read reveals the order of all earlier appends.
 */
import { pickWeighted } from '../src/base/random.ts';
import type { Workload } from '../src/runner/clients/workload.ts';

/** The number of digits per element, which is enough for ninety million elements. */
const WIDTH = 8;

interface State {
  readonly mix: Readonly<Record<string, number>>;
  /** The most recently appended element. */
  appended: number;
}

const append: Workload<State> = {
  name: 'append',
  about: 'appends of unique elements, and reads of whole lists',
  needs: ['read', 'append'],
  opaqueValues: true,
  checks: ['linearizable'],
  model: 'append-list',
  elementBytes: WIDTH,
  numbered: true,
  mix: { read: 40, append: 60 },

  init: ({ mix }) => ({ mix, appended: 0 }),

  next(state, { key, random }) {
    const f = pickWeighted(random, state.mix, ['read', 'append']);
    if (f !== 'append') return { f: 'read', key, value: null };
    state.appended += 1;
    return { f, key, value: state.appended };
  },
};

export default append;
