/**
 * Turns a workload of single operations into a transactional one. If the system supports transactions, several
 * operations on current keys become the micro-operations of one transaction.
 */
import type { Op, Value } from '../src/base/operation.ts';
import type { Workload } from '../src/runner/clients/workload.ts';

interface State<S> {
  readonly single: S;
  /** The maximum number of micro-operations in a transaction, or 0 if the system has no transactions. */
  readonly maxLength: number;
  /** The keys seen so far, in order. The last few are still in use. */
  readonly seenKeys: number[];
  readonly inUse: number;
}

/** Elle's names for the micro-operations. */
const MICRO_OP_NAMES: Readonly<Record<string, string>> = {
  read: 'r',
  append: 'append',
  write: 'w',
};

/** Wraps a workload, which may use only read, append and write. */
export function transactional<S>(single: Workload<S>): Workload<State<S>> {
  const { final: _, update: __, race: ___, ...sharedFields } = single;
  return {
    ...sharedFields,
    transactions: true,

    init: (options) => ({
      single: single.init(options),
      maxLength: options.txnLength ?? 0,
      seenKeys: [],
      inUse: options.keys,
    }),

    next(state, at) {
      if (state.maxLength === 0) return single.next(state.single, at);
      if (!state.seenKeys.slice(-4 * state.inUse).includes(at.key)) state.seenKeys.push(at.key);
      const recent = state.seenKeys.slice(-state.inUse);
      const microOps: Value[] = [];
      for (let i = 1 + at.random.below(state.maxLength); i > 0; i--) {
        const key =
          microOps.length === 0 ? at.key : (recent[at.random.below(recent.length)] as number);
        const op = single.next(state.single, { ...at, key, seen: undefined });
        if (typeof op === 'string') return op;
        microOps.push([MICRO_OP_NAMES[op.f] as string, key, op.value]);
      }
      return { f: 'txn', key: at.key, value: microOps };
    },

    final(state, keys) {
      if (state.maxLength === 0) return undefined;
      return [...new Set([...state.seenKeys, ...keys])].map((key): Op => ({
        f: 'txn',
        key,
        value: [['r', key, null]],
      }));
    },
  };
}
