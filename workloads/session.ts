/**
 * Tests session guarantees. A client often stays on its previous key, so that it reads its own writes, repeats reads
 * and writes after reading. Values are unique.
 */
import type { Workload } from '../src/runner/clients/workload.ts';
import { initUniqueValues, readOrWrite, type UniqueValuesState } from './unique-values.ts';

interface State extends UniqueValuesState {
  /** The key that each process used last. */
  readonly last: Record<string, number>;
}

const session: Workload<State> = {
  name: 'session',
  about: 'clients that revisit their keys; checks session guarantees and causal consistency',
  needs: ['read', 'write'],
  opaqueValues: true,
  checks: ['linearizable', 'session-guarantees', 'stats'],
  model: 'register',
  mix: { read: 60, write: 40 },

  init: (options) => ({ ...initUniqueValues(options), last: {} }),

  next(state, { process, key: offeredKey, random }) {
    const last = state.last[process];
    const key = last !== undefined && random.chance(1, 2) ? last : offeredKey;
    state.last[process] = key;
    return readOrWrite(state, key, random);
  },
};

export default session;
