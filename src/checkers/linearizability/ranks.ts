/** Renumbers event ranks, and orders operations by rank, without an object per operation. */
import { firstWhere } from '../../base/first-where.ts';
import { IntList } from '../../base/int-list.ts';
import { indices, sortByKey } from '../../base/sort-indices.ts';
import { type Call, NEVER } from '../calls.ts';

/** Builds a linearization from the time at which each operation takes effect. Ties keep the order of insertion. */
export class LinearizationPoints {
  readonly #rows: IntList;
  readonly #times: IntList;

  constructor(capacity: number) {
    this.#rows = new IntList(capacity);
    this.#times = new IntList(capacity);
  }

  add(row: number, time: number): void {
    this.#rows.push(row);
    this.#times.push(time);
  }

  order(): Int32Array {
    const order = sortByKey(indices(this.#rows.length), this.#times.items);
    for (let i = 0; i < order.length; i++)
      order[i] = this.#rows.items[order[i] as number] as number;
    return order;
  }
}

/** Ranks are renumbered if there are more than this many per operation. */
const MAX_RANKS_PER_OPERATION = 32;

/**
 * Renumbers sparse ranks in place, preserving their order, and returns a bound that exceeds all of them. Several
 * algorithms allocate an entry per rank, so a few operations from a long history would otherwise cost as much as the
 * whole history.
 */
export function compactRanks(call: Int32Array, ret: Int32Array): number {
  const n = call.length;
  let last = -1;
  for (let i = 0; i < n; i++)
    last = Math.max(last, (ret[i] === NEVER ? call[i] : ret[i]) as number);
  if (last < MAX_RANKS_PER_OPERATION * n) return last + 1;
  const sorted = new Int32Array(2 * n);
  sorted.set(call);
  sorted.set(ret, n);
  sorted.sort();
  const renumber = (rank: number): number =>
    rank === NEVER ? NEVER : firstWhere(2 * n, (i) => (sorted[i] as number) >= rank);
  for (let i = 0; i < n; i++) {
    call[i] = renumber(call[i] as number);
    ret[i] = renumber(ret[i] as number);
  }
  return 2 * n;
}

/** The compacted ranks of each operation's invocation and return. All ranks except `NEVER` are below `events`. */
export interface Ranks {
  readonly call: Int32Array;
  readonly ret: Int32Array;
  readonly events: number;
}

export function collectRanks(calls: readonly Call[]): Ranks {
  const call = new Int32Array(calls.length);
  const ret = new Int32Array(calls.length);
  for (let row = 0; row < calls.length; row++) {
    call[row] = (calls[row] as Call).call;
    ret[row] = (calls[row] as Call).ret;
  }
  return { call, ret, events: compactRanks(call, ret) };
}
