/**
 * The default workload: reads, blind writes and read-modify-writes on the same keys.
 *
 * It is designed for the fast checkers. Values are unique, including those of `cas` and `getset`. `add` is always +1
 * and goes only to counter keys, which receive nothing but `add` and `read`, so the sums order the updates. The share
 * of counter keys equals the share of `add` among the updates.
 */
import { pickWeighted } from '../src/base/random.ts';
import type { Workload } from '../src/runner/clients/workload.ts';
import {
  compareAndSet,
  freshValue,
  initUniqueValues,
  type UniqueValuesState,
} from './unique-values.ts';

const rmw: Workload<UniqueValuesState> = {
  name: 'rmw',
  about: 'reads, writes, compare-and-set, get-and-set, and adds on counter keys',
  needs: ['read', 'write', 'cas', 'getset', 'add'],
  opaqueValues: true,
  checks: ['linearizable'],
  model: 'cas-register',
  mix: { read: 30, write: 20, cas: 20, getset: 10, add: 20 },

  init: initUniqueValues,

  next(state, { key, random, seen }) {
    const weight = (f: string): number => state.mix[f] ?? 0;
    const writes = weight('write') + weight('cas') + weight('getset') + weight('add');
    const kind = pickWeighted(random, { read: weight('read'), change: writes }, ['read', 'change']);
    if (kind !== 'change') return { f: 'read', key, value: null };
    if (isCounter(key, state.mix)) return { f: 'add', key, value: 1 };
    const f = pickWeighted(random, state.mix, ['write', 'cas', 'getset']);
    const value = freshValue(state);
    return f === 'cas' ? { f, key, value: [seen ?? null, value] } : { f: f ?? 'write', key, value };
  },

  race: (state, at) =>
    isCounter(at.key, state.mix) ? { f: 'add', key: at.key, value: 1 } : compareAndSet(state, at),
};

/**
 * Returns whether a key is a counter. Counter keys are spread evenly, in proportion to the share of `add` among the
 * updates.
 */
export function isCounter(key: number, mix: Readonly<Record<string, number>>): boolean {
  const add = mix['add'] ?? 0;
  const others = (mix['write'] ?? 0) + (mix['cas'] ?? 0) + (mix['getset'] ?? 0);
  if (add + others === 0) return false;
  const share = add / (add + others);
  return Math.floor((key + 1) * share) > Math.floor(key * share);
}

export default rmw;
