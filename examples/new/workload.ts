/**
 * NAME: a workload, which generates the operations that the clients of a test invoke.
 *
 *     hermes fuzz --workload ./NAME.ts
 */
import type { Workload } from '../../src/api.ts';

/** The generator's state. Keep it plain data, so that the same seed produces the same operations. */
interface State {
  readonly mix: Readonly<Record<string, number>>;
  written: number;
}

const workload: Workload<State> = {
  name: 'NAME',
  // The operations that the system under test must support.
  needs: ['read', 'write', 'cas'],
  // The checks to run and the model of one key. See `hermes help linearizable` and `hermes help model`.
  checks: ['linearizable'],
  model: 'cas-register',
  // The relative frequency of each operation. Override it for a run with --mix read=80,write=10,cas=10.
  mix: { read: 50, write: 30, cas: 20 },

  init: ({ mix }) => ({ mix, written: 0 }),

  /** Returns a client's next operation. `seen` is the last value that this client read from the key. */
  next(state, { key, random, seen }) {
    const { read = 0, write = 0, cas = 0 } = state.mix;
    const roll = random.below(read + write + cas);
    if (roll < read) return { f: 'read', key, value: null };
    // Every written value is unique, so each read identifies the write that it observed.
    state.written += 1;
    if (roll < read + write) return { f: 'write', key, value: state.written };
    return { f: 'cas', key, value: [seen ?? null, state.written] };
  },
};

export default workload;
