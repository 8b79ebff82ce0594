/**
 * Transactions that select the rows with a value and insert more of them, which is how phantoms arise. Each row is
 * written once, so a read that omits it certainly saw it absent.
 */
import type { Op, Value } from '../src/base/operation.ts';
import { pickWeighted } from '../src/base/random.ts';
import type { Workload, WorkloadOptions } from '../src/runner/clients/workload.ts';

interface State extends Pick<WorkloadOptions, 'mix' | 'txnLength'> {
  rows: number;
  previousKey: number;
}

/** The check of the client before the run writes smaller values to the same table. */
const FIRST_VALUE = 1000;

const predicate: Workload<State> = {
  name: 'predicate',
  about: 'predicate reads and inserts of matching rows, checked for phantoms (Elle)',
  needs: ['txn', 'predicate'],
  checks: ['elle'],
  model: 'rw-register',
  // The final reads select by value, whereas the check of final values needs a read of each row.
  header: { repeatsFinalReads: false },
  transactions: true,
  mix: { select: 50, insert: 50 },
  // The result of a read grows with the inserts under its key.
  defaults: { keys: 4, opsPerKey: 12 },
  init: ({ mix, txnLength }) => ({ mix, txnLength, rows: 0, previousKey: 0 }),

  next(state, { key, random }) {
    const keys = [key, key, state.previousKey];
    state.previousKey = key;
    const value = Array.from({ length: 1 + random.below(state.txnLength ?? 1) }, (): Value => {
      const target = random.pick(keys);
      const isSelect = pickWeighted(random, state.mix, ['select', 'insert']) === 'select';
      return isSelect ? select(target) : ['w', state.rows++, FIRST_VALUE + target];
    });
    return { f: 'txn', key, value };
  },

  final: (_, keys) => keys.map((key): Op => ({ f: 'txn', key, value: [select(key)] })),
};

function select(key: number): Value {
  return ['rp', ['=', FIRST_VALUE + key], null];
}

export default predicate;
