/** Creates, reads, updates and deletes keys. Values are unique, but a key may be absent many times. */
import { pickWeighted } from '../src/base/random.ts';
import type { Workload } from '../src/runner/clients/workload.ts';
import {
  compareAndSet,
  freshValue,
  initUniqueValues,
  type UniqueValuesState,
} from './unique-values.ts';

const OPERATIONS = ['read', 'write', 'cas', 'delete'];

const crud: Workload<UniqueValuesState> = {
  name: 'crud',
  about: 'reads, writes, deletes, and compare-and-set on present and absent keys',
  needs: OPERATIONS,
  opaqueValues: true,
  checks: ['linearizable'],
  model: 'cas-register',
  mix: { read: 40, write: 15, cas: 35, delete: 10 },

  init: initUniqueValues,

  next(state, { key, random, seen = null }) {
    const f = pickWeighted(random, state.mix, OPERATIONS) ?? 'read';
    if (f === 'read' || f === 'delete') return { f, key, value: null };
    const value = freshValue(state);
    return { f, key, value: f === 'cas' ? [random.chance(1, 4) ? null : seen, value] : value };
  },

  race: compareAndSet,
};

export default crud;
