/**
 * Inserts objects into directories and lists them. The history records each directory as a set, because a listing has
 * no meaningful order and need not be an atomic snapshot.
 */
import { pickWeighted } from '../src/base/random.ts';
import type { Workload } from '../src/runner/clients/workload.ts';
import { freshValue, initUniqueValues, type UniqueValuesState } from './unique-values.ts';

const listing: Workload<UniqueValuesState> = {
  name: 'listing',
  about: 'new objects and listings; checks that a listing has every object written before it',
  needs: ['insert', 'list'],
  checks: ['list-after-write', 'stats'],
  mix: { insert: 60, list: 40 },

  init: initUniqueValues,

  next: (state, { key, random }) =>
    pickWeighted(random, state.mix, ['insert', 'list']) === 'insert'
      ? { f: 'add', key, value: freshValue(state) }
      : { f: 'read', key, value: null },

  adapter: () => ({
    request: (op) => ({ ...op, f: op.f === 'add' ? 'insert' : 'list' }),
    complete: (_, outcome) =>
      outcome.type === 'ok' ? { type: 'ok', value: outcome.result ?? outcome.value } : outcome,
  }),
};

export default listing;
