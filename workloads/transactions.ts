/**
 * Turns a workload of single operations into a transactional one. If the system supports transactions, several
 * operations on current keys become the micro-operations of one transaction.
 */
import type { Op, Value } from '../src/base/operation.ts';
import type { Workload } from '../src/harness/clients/workload.ts';

interface State<S> {
  readonly single: S;
  /** The maximum number of micro-operations in a transaction, or 0 if the system has no transactions. */
  readonly longest: number;
  /** The keys seen so far, in order. The last few are still in use. */
  readonly met: number[];
  readonly inUse: number;
}

/** Elle's names for the micro-operations. */
const MICRO: Readonly<Record<string, string>> = { read: 'r', append: 'append', write: 'w' };

/** Wraps a workload, which may use only read, append and write. */
export function transactional<S>(single: Workload<S>): Workload<State<S>> {
  const { final: _, update: __, ...same } = single;
  return {
    ...same,
    transactions: true,

    init: (options) => ({
      single: single.init(options),
      longest: options.txnLength ?? 0,
      met: [],
      inUse: options.keys,
    }),

    next(s, at) {
      if (s.longest === 0) return single.next(s.single, at);
      if (!s.met.slice(-4 * s.inUse).includes(at.key)) s.met.push(at.key);
      const recent = s.met.slice(-s.inUse);
      const micros: Value[] = [];
      for (let i = 1 + at.random.below(s.longest); i > 0; i--) {
        const key =
          micros.length === 0 ? at.key : (recent[at.random.below(recent.length)] as number);
        const op = single.next(s.single, { ...at, key, seen: undefined });
        if (typeof op === 'string') return op;
        micros.push([MICRO[op.f] as string, key, op.value]);
      }
      return { f: 'txn', key: at.key, value: micros };
    },

    final(s) {
      if (s.longest === 0) return undefined;
      return [...new Set(s.met)].map((key): Op => ({ f: 'txn', key, value: [['r', key, null]] }));
    },
  };
}
