import { type Call, NEVER } from './calls.ts';
import { Prefetcher } from './prefetch.ts';

/** Receives an operation and its position in the list of calls. */
type Visitor = (call: Call, position: number) => void;

/**
 * Visits the invocations and returns of the calls in time order, in O(n log c) time for c concurrent operations.
 * `calls` must be in invocation order. Indeterminate operations never return.
 */
export function sweep(calls: readonly Call[], onInvoke: Visitor, onReturn: Visitor): void {
  const pending = new PendingReturns();
  const prefetcher = Prefetcher.of(calls);
  for (let position = 0; position <= calls.length; position++) {
    const call = position < calls.length ? calls[position] : undefined;
    while (pending.firstRank < (call?.call ?? NEVER)) {
      const returning = pending.pop();
      onReturn(calls[returning] as Call, returning);
    }
    if (call === undefined) return;
    prefetcher.reach(call);
    onInvoke(call, position);
    if (call.ret !== NEVER) pending.push(call.ret, position);
  }
}

/** A binary min-heap of positions by return rank. It uses ordinary arrays, which are cheap to create for every key. */
class PendingReturns {
  readonly #ranks: number[] = [];
  readonly #positions: number[] = [];

  get firstRank(): number {
    return this.#ranks.length === 0 ? NEVER : (this.#ranks[0] as number);
  }

  push(rank: number, position: number): void {
    let at = this.#ranks.length;
    for (; at > 0 && (this.#ranks[(at - 1) >> 1] as number) > rank; at = (at - 1) >> 1)
      this.#move((at - 1) >> 1, at);
    this.#ranks[at] = rank;
    this.#positions[at] = position;
  }

  pop(): number {
    const ranks = this.#ranks;
    const first = this.#positions[0] as number;
    const last = ranks.length - 1;
    let at = 0;
    for (let child = 1; child < last; at = child, child = 2 * at + 1) {
      if (child + 1 < last && (ranks[child + 1] as number) < (ranks[child] as number)) child++;
      if ((ranks[child] as number) > (ranks[last] as number)) break;
      this.#move(child, at);
    }
    this.#move(last, at);
    ranks.pop();
    this.#positions.pop();
    return first;
  }

  #move(from: number, to: number): void {
    this.#ranks[to] = this.#ranks[from] as number;
    this.#positions[to] = this.#positions[from] as number;
  }
}
