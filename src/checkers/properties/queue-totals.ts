/** Counts the enqueues and dequeues of each element of one queue, for the `total-queue` checker. */
import { allocate } from '../../base/array-pool.ts';
import { firstWhere } from '../../base/first-where.ts';
import type { Value } from '../../base/operation.ts';
import { growColumn } from '../../history/columnar/grow-column.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { isEmptyDequeue, mayBeUnacknowledged } from '../../history/conventions/empty-dequeues.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, isFailed, isIndeterminate, isOk } from '../calls.ts';
import { hasFinalReads } from './final-reads.ts';
import {
  type LossRule,
  type Observations,
  type Staleness,
  createRule,
  inferLossRule,
} from './loss-rule.ts';
import type { Calls } from './property.ts';
import { sweep } from '../sweep.ts';
import { ValueIndex } from '../value-index.ts';

/** The enqueues that were acknowledged before the queue was found empty, but that no dequeue matches. */
export interface Shortfall {
  /** The drain or dequeue that found the queue empty. */
  readonly empty: Call;
  /** The enqueues of the missing elements. */
  readonly missing: readonly Call[];
  /** The number of dequeues that may each have removed or withheld one of the elements. */
  readonly explained: number;
  /** The number of indeterminate dequeues on the queue. */
  readonly indeterminate: number;
  /** Whether the elements may still have arrived, because the dequeue is neither final nor confirmed by later ones. */
  readonly mayArrive: boolean;
  /** Whether that depends on an assumption, because the dequeue may be final. */
  readonly isAmbiguous: boolean;
  /** The assumption that the evidence must state, as in `LossRule`. */
  readonly caveat: string;
}

export class QueueTotals {
  /** The numbers of all enqueues, of the acknowledged enqueues, and of the elements that were removed. */
  attempted = 0;
  acknowledged = 0;
  removed = 0;
  /** The number of allowed duplicates. */
  redelivered = 0;
  /** The first indeterminate drain. */
  crashedDrain: Call | undefined;
  readonly #header: HistoryHeader;
  readonly #calls: readonly Call[];
  readonly #elements: ValueIndex;
  /** The numbers of possible enqueues and of removals so far, by element ID. */
  #enqueues: Int32Array<ArrayBuffer>;
  #dequeues: Int32Array<ArrayBuffer>;
  /** The element ID of each possible enqueue, by position. */
  readonly #enqueued: Int32Array;
  /** The elements that were dequeued more often than they had been enqueued, with the first such dequeue of each. */
  readonly #surplus = new ValueIndex();
  readonly #surplusDequeues: Call[] = [];
  #lastDrain: Call | undefined;
  #wasDrainAttempted = false;
  readonly #emptyDequeues: Call[] = [];
  #indeterminateDequeues = 0;
  /** The invocation ranks of the failed dequeues that may have left a delivery unacknowledged. */
  readonly #failedDequeues: number[] = [];
  /** The acknowledged enqueues that no removal matches, in completion order. */
  readonly #unmatched: readonly Call[];

  constructor(calls: readonly Call[], header: HistoryHeader) {
    this.#header = header;
    this.#calls = calls;
    this.#elements = new ValueIndex(calls.length);
    this.#enqueues = allocate(Int32Array, calls.length);
    this.#dequeues = allocate(Int32Array, calls.length);
    this.#enqueued = allocate(Int32Array, calls.length);
    sweep(
      calls,
      (call, position) =>
        call.invoke.f === 'enqueue' ? this.#enqueue(call, position) : this.#classify(call),
      (call) => {
        for (const value of removedElements(call)) this.#remove(value, call);
      },
    );
    this.#unmatched = this.#findUnmatched(calls);
  }

  /**
   * Returns the shortfalls at the last drain and at one empty dequeue, where these exist and count. That dequeue is the
   * last one that proves a loss, or else the last one of all.
   */
  findShortfalls(history: Calls, staleness: Staleness): Shortfall[] {
    const isLossy = this.#header['lossyDequeues'] === true;
    const onlyDrains = hasFinalReads({ header: this.#header });
    const indeterminate = this.#indeterminateDequeues;
    const unmatched = this.#unmatched;
    const failed = this.#failedDequeues;
    const countMissing = ({ call }: Call): number =>
      firstWhere(unmatched.length, (i) => (unmatched[i] as Call).ret > call);
    const countExplained = ({ ret }: Call): number =>
      indeterminate + firstWhere(failed.length, (i) => (failed[i] as number) > ret);
    const shortfallAt = (empty: Call, explained: number): Shortfall => ({
      empty,
      missing: unmatched.slice(0, countMissing(empty)).sort((a, b) => a.call - b.call),
      explained,
      indeterminate,
      mayArrive: false,
      isAmbiguous: false,
      caveat: '',
    });
    const drain = this.#lastDrain;
    // An element may still arrive after an empty dequeue, so such a dequeue cannot replace a drain that failed.
    const dequeues = onlyDrains || this.#isUndrained() ? [] : this.#emptyDequeues;
    const atDrain = drain === undefined ? [] : [shortfallAt(drain, isLossy ? indeterminate : 0)];
    const last = dequeues.at(-1);
    if (last === undefined) return atDrain;
    const isShort = (each: Call): boolean => countMissing(each) > countExplained(each);
    const short = dequeues.findLast(isShort);
    if (short === undefined) return [...atDrain, shortfallAt(last, countExplained(last))];
    const observations = { updates: this.#select('enqueue'), reads: this.#select('dequeue') };
    const { isFinal, ambiguous, confirmingReads, caveat } =
      this.#findDrainPhase(observations) ?? inferLossRule(history, observations, staleness);
    const proof = dequeues.findLast(
      (each, i) => isShort(each) && (isFinal(each) || dequeues.length - i >= confirmingReads),
    );
    const undecided = ambiguous.findLast((each) => foundEmpty(each) && isShort(each));
    const dequeue = proof ?? undecided ?? short;
    const shortfall = shortfallAt(dequeue, countExplained(dequeue));
    const mayArrive = proof === undefined;
    const isAmbiguous = mayArrive && undecided !== undefined;
    return [...atDrain, { ...shortfall, mayArrive, isAmbiguous, caveat }];
  }

  /** A history without times cannot show a pause, but it can show a test that fills the queue and then drains it. */
  #findDrainPhase({ updates, reads }: Observations): LossRule | undefined {
    const first = reads[0] as Call;
    const last = reads.at(-1) as Call;
    const isUndecided = this.#header['lastReadsFinal'] === undefined && last.invoke.time === 0;
    const isFilled = updates.every(({ ret }) => ret < first.call);
    if (!isUndecided || !isFilled || this.removed === 0 || this.measureLag() !== undefined)
      return undefined;
    const caveat = ' The dequeues began after the last enqueue, so they were taken as a drain.';
    return createRule((read) => read === last, caveat);
  }

  #select(f: string): Call[] {
    return this.#calls.filter(({ invoke }) => invoke.f === f);
  }

  /** Returns the longest time for which the queue appeared empty after it had acknowledged an element that was dequeued later. */
  measureLag(): number | undefined {
    const lastEnqueue = new Map(
      this.#select('enqueue').map((call) => [this.#elements.find(call.invoke.value), call]),
    );
    const empty = this.#emptyDequeues.toSorted((a, b) => a.ret - b.ret);
    let longestNs: number | undefined;
    for (const dequeue of this.#calls)
      for (const element of removedElements(dequeue)) {
        const enqueue = lastEnqueue.get(this.#elements.find(element));
        const count = firstWhere(empty.length, (i) => (empty[i] as Call).ret > dequeue.call);
        const stale = empty[count - 1];
        if (enqueue?.end?.type === 'ok' && stale !== undefined && enqueue.ret < stale.call)
          longestNs = Math.max(longestNs ?? 0, stale.invoke.time - enqueue.end.time);
      }
    return longestNs;
  }

  /** Returns the number of acknowledged elements that remain because every drain stopped before the end. */
  countUndrained(): number {
    return this.#isUndrained() ? this.#unmatched.length : 0;
  }

  #isUndrained(): boolean {
    return this.#wasDrainAttempted && this.#lastDrain === undefined;
  }

  /** Returns how often the element of an enqueue was removed. */
  countRemovals({ invoke }: Call): number {
    return this.#dequeues[this.#elements.find(invoke.value)] ?? 0;
  }

  /** Visits each element that was dequeued more often than it had been enqueued, with the first such dequeue. */
  forEachSurplus(visit: (element: Value, dequeue: Call, wasEnqueued: boolean) => void): void {
    this.#surplusDequeues.forEach((dequeue, i) => {
      const id = this.#surplus.valueAt(i) as number;
      visit(this.#elements.valueAt(id), dequeue, this.#enqueues[id] !== 0);
    });
  }

  /** Returns the first `count` elements that `forEachSurplus` visits. */
  firstSurplus(count: number): Value[] {
    return this.#surplusDequeues
      .slice(0, count)
      .map((_, i) => this.#elements.valueAt(this.#surplus.valueAt(i) as number));
  }

  /** Each removal of an element matches its earliest acknowledged enqueue, which leaves the fewest missing at any time. */
  #findUnmatched(calls: readonly Call[]): Call[] {
    const candidates: { readonly call: Call; readonly id: number }[] = [];
    calls.forEach((call, position) => {
      const id = this.#enqueued[position] as number;
      const isShort = (this.#dequeues[id] as number) < (this.#enqueues[id] as number);
      if (isShort && call.invoke.f === 'enqueue' && isOk(call)) candidates.push({ call, id });
    });
    const removals = this.#dequeues.slice();
    return candidates
      .sort((a, b) => a.call.ret - b.call.ret)
      .filter(({ id }) => (removals[id] as number)-- <= 0)
      .map(({ call }) => call);
  }

  #elementId(value: Value): number {
    const id = this.#elements.add(value);
    if (id === this.#enqueues.length) {
      this.#enqueues = growColumn(this.#enqueues);
      this.#dequeues = growColumn(this.#dequeues);
    }
    return id;
  }

  #enqueue(call: Call, position: number): void {
    this.attempted++;
    if (!mayEnqueue(call, this.#header)) return;
    if (isOk(call)) this.acknowledged++;
    const id = (this.#enqueued[position] = this.#elementId(call.invoke.value));
    (this.#enqueues[id] as number)++;
  }

  #remove(value: Value, dequeue: Call): void {
    this.removed++;
    const id = this.#elementId(value);
    if (++(this.#dequeues[id] as number) <= (this.#enqueues[id] as number)) return;
    if (this.#header['allowDuplicates'] === true && this.#enqueues[id] !== 0) this.redelivered++;
    else if (this.#surplus.add(id) === this.#surplusDequeues.length)
      this.#surplusDequeues.push(dequeue);
  }

  /** Records what a dequeue or drain says about the queue, apart from the elements that it removed. */
  #classify(call: Call): void {
    const { invoke, end } = call;
    // A drain may also be recorded as individual dequeues that are marked as final.
    const isDrain = invoke.f === 'drain' || invoke.final === true;
    this.#wasDrainAttempted ||= isDrain;
    if (foundEmpty(call)) {
      if (isDrain) this.#lastDrain = call;
      else this.#emptyDequeues.push(call);
    } else if (invoke.f === 'drain') {
      if (isIndeterminate(call)) this.crashedDrain ??= call;
    } else if (end === undefined || end.type === 'info') this.#indeterminateDequeues++;
    else if (mayBeUnacknowledged(end)) this.#failedDequeues.push(call.call);
  }
}

export function mayEnqueue(call: Call, header: HistoryHeader): boolean {
  return call.invoke.f === 'enqueue' && (header['allowFailedEnqueues'] === true || !isFailed(call));
}

const NO_ELEMENTS: readonly Value[] = [];

/** Returns the elements that a successful dequeue or drain removed from the queue. */
export function removedElements({ invoke: { f }, end }: Call): readonly Value[] {
  if (f === 'enqueue' || end?.type !== 'ok' || (end.value ?? null) === null) return NO_ELEMENTS;
  return f === 'dequeue' ? [end.value] : itemsOf(end.value);
}

export function foundEmpty(call: Call): boolean {
  return call.invoke.f === 'drain'
    ? isOk(call)
    : call.end !== undefined && isEmptyDequeue(call.end);
}
