/**
 * Advances configurations past the return of an operation x that is still pending in some of them. It tries every
 * sequence of operations that ends by linearizing x, and collects the surviving configurations in `out`.
 *
 * Unexpanded configurations are queued in two antichains. In `work`, x may still turn out to have no effect. In `last`,
 * x must be applied for its effect at the end of the sequence.
 */
import { Antichain, DEAD, SETS, STATE, TRAIL, USED } from './antichain.ts';
import type { Configurations } from './configurations.ts';
import type { OperationIndex } from './operation-index.ts';
import { type FrontierLimits, LimitReached } from './limits.ts';
import type { IndeterminateOperations } from './indeterminate-operations.ts';
import type { OpenOperations } from './open-operations.ts';
import type { Transitions } from './task.ts';
import type { Trails } from './trails.ts';

/**
 * Flags for how a step linearized other pending operations: as no-ops in the new state, or hidden just before a write
 * that overwrites their effect.
 */
const NO_OP = 1;
const HIDDEN = 2;

/** Marks a configuration that was reached without applying an operation. */
const NO_STEP = 0x7fff_ffff;

/** The number of search steps between checks of the memory limit. */
const MEMORY_CHECK_INTERVAL = 1 << 12;

/**
 * Trying an indeterminate operation that is illegal or already used is not a step. Each expansion may try this many
 * kinds. Further tries are limited to as many for each allowed step, so that the step limit also bounds the time.
 */
const KINDS_PER_STEP = 256;

/** The configurations that still have to be expanded (`work`, `last`) and those that survived the return (`out`). */
export interface Chains {
  readonly work: Antichain;
  readonly last: Antichain;
  readonly out: Antichain;
}

export class ReturnSearch {
  #chains: Chains;
  readonly #moves: Transitions;
  readonly #open: OpenOperations;
  readonly #indeterminate: IndeterminateOperations;
  readonly #index: OperationIndex;
  readonly #limits: FrontierLimits;
  readonly #trails: Trails | undefined;
  readonly #words: number;
  /** Scratch space for the current configuration's sets, its usable operations, and the successor's sets. */
  readonly #current: Int32Array;
  readonly #usable: Int32Array;
  readonly #next: Int32Array;
  /**
   * For each operation kind, the last expansion that applied a pending operation of that kind, and the last that
   * applied one that could also have been a no-op.
   */
  readonly #seenPending: Int32Array;
  readonly #seenFree: Int32Array;
  /** For each state, the number of leading indeterminate kinds that are illegal in it and in all later states. */
  readonly #obsolete: number[] = [];
  #expansions = 0;
  #kindsTried = 0;
  /** The returning operation, its kind, the position of its bit, and the event index of its return. */
  #x = 0;
  #xKind = 0;
  #xWord = 0;
  #xBit = 0;
  #rank = 0;
  /** Whether the effect of the returning operation is never observed. */
  #effectIrrelevant = false;
  /** The number of configurations that the search has examined. */
  steps = 0;

  constructor(
    moves: Transitions,
    open: OpenOperations,
    indeterminate: IndeterminateOperations,
    index: OperationIndex,
    limits: FrontierLimits,
    trails: Trails | undefined,
  ) {
    this.#moves = moves;
    this.#open = open;
    this.#indeterminate = indeterminate;
    this.#index = index;
    this.#limits = limits;
    this.#trails = trails;
    this.#words = open.words;
    this.#chains = this.newChains();
    this.#current = new Int32Array(2 * open.words);
    this.#usable = new Int32Array(open.words);
    this.#next = new Int32Array(2 * open.words);
    this.#seenPending = new Int32Array(moves.kinds);
    this.#seenFree = new Int32Array(moves.kinds);
  }

  get bytes(): number {
    const { work, last, out } = this.#chains;
    return work.bytes + last.bytes + out.bytes;
  }

  get out(): Antichain {
    return this.#chains.out;
  }

  /** Creates empty antichains with the given initial capacity. */
  newChains(capacity?: number): Chains {
    const chain = (): Antichain =>
      new Antichain(
        this.#words,
        this.#indeterminate.multisets,
        this.#moves.register?.dead ?? -1,
        capacity,
      );
    return { work: chain(), last: chain(), out: chain() };
  }

  /**
   * Advances the configurations past the return of operation `x`. `effectIrrelevant` means that its effect is never
   * observed.
   */
  run(from: Configurations, x: number, rank: number, effectIrrelevant: boolean): void {
    const { work, last, out } = this.#chains;
    work.clear();
    last.clear();
    out.clear();
    this.selectReturn(x, rank, effectIrrelevant);
    this.begin(from);
    const { stride } = out;
    for (let offset = 0; offset < work.end; offset += stride) this.expand(work.data, offset, false);
    for (let offset = 0; offset < last.end; offset += stride) this.expand(last.data, offset, true);
  }

  /** Selects the return that subsequent calls process, and the antichains that they fill. */
  selectReturn(
    x: number,
    rank: number,
    effectIrrelevant: boolean,
    chains: Chains = this.#chains,
  ): void {
    const slot = this.#open.of.slot[x] as number;
    this.#x = x;
    this.#xKind = this.#open.of.kind[x] as number;
    this.#xWord = slot >> 5;
    this.#xBit = 1 << (slot & 31);
    this.#rank = rank;
    this.#effectIrrelevant = effectIrrelevant;
    this.#chains = chains;
  }

  /** Seeds the search with the configurations that exist when the selected operation returns. */
  begin({ data, end }: Configurations): void {
    const next = this.#next;
    for (let offset = 0; offset < end; offset += SETS + next.length) {
      for (let i = 0; i < next.length; i++) next[i] = data[offset + SETS + i] as number;
      const state = data[offset + STATE] as number;
      this.#emit(state, data[offset + USED] as number, data[offset + TRAIL] as number, NO_STEP);
    }
  }

  /**
   * Adds the configuration in `#next` to the results or to a queue, depending on whether the returning operation has
   * been linearized in it.
   */
  #emit(state: number, used: number, trail: number, step: number): void {
    const next = this.#next;
    const pendingWord = this.#xWord;
    const doneWord = pendingWord + this.#words;
    const bit = this.#xBit;
    const pending = next[pendingWord] as number;
    const done = next[doneWord] as number;
    if ((done & bit) !== 0) {
      next[doneWord] = done & ~bit;
      this.#pass(state, used, trail, step);
      return;
    }
    const reset = this.#moves.reset[this.#xKind] === 1;
    if ((pending & bit) !== 0) {
      if (reset) this.#push(this.#chains.last, state, used, trail, step);
      else if (this.#viable(state, used)) this.#push(this.#chains.work, state, used, trail, step);
      return;
    }
    this.#pass(state, used, trail, step);
    if (this.#effectIrrelevant) return;
    // The returning operation can be a no-op, but this is also the last opportunity to apply it for its effect.
    next[pendingWord] = pending | bit;
    if (reset || this.#viable(state, used)) this.#push(this.#chains.last, state, used, trail, step);
  }

  /**
   * Expands a configuration by each operation that could help to linearize the returning one. If `mustUse` is set, the
   * returning operation itself must be applied last.
   */
  expand(data: Int32Array, offset: number, mustUse: boolean): void {
    if (data[offset + DEAD] === 1) return;
    const state = data[offset + STATE] as number;
    const used = data[offset + USED] as number;
    const trail = data[offset + TRAIL] as number;
    const current = this.#current;
    for (let i = 0; i < current.length; i++) current[i] = data[offset + SETS + i] as number;
    const usable = this.#usable;
    for (let word = 0; word < usable.length; word++)
      usable[word] = this.#index.effective(state, word) & ~(current[word + this.#words] as number);
    const expansion = ++this.#expansions;
    const { list, count, of } = this.#open;
    for (let i = 0; i < count; i++) {
      const candidate = list[i] as number;
      const slot = of.slot[candidate] as number;
      const bit = 1 << (slot & 31);
      if (((usable[slot >> 5] as number) & bit) === 0) continue;
      const kindId = of.kind[candidate] as number;
      const isPending = ((current[slot >> 5] as number) & bit) !== 0;
      // Operations of the same kind are interchangeable, so apply only the one that returns first. A pending operation
      // also subsumes those that could already have been linearized as no-ops.
      if (
        this.#seenPending[kindId] === expansion ||
        (!isPending && this.#seenFree[kindId] === expansion)
      )
        continue;
      if (isPending) this.#seenPending[kindId] = expansion;
      else this.#seenFree[kindId] = expansion;
      this.#use(candidate, isPending, state, used, trail, mustUse);
    }
    if (this.#indeterminate.usable) this.#expandIndeterminate(state, used, trail, mustUse);
  }

  /** Applies an open operation to the configuration whose sets are in `#current`. */
  #use(
    candidate: number,
    isPending: boolean,
    state: number,
    used: number,
    trail: number,
    mustUse: boolean,
  ): void {
    const { kind, slot } = this.#open.of;
    const kindId = kind[candidate] as number;
    const nextState = this.#moves.step(state, kindId);
    const reset = this.#moves.reset[kindId] === 1;
    const isReturningOp = candidate === this.#x;
    if (nextState < 0 || (nextState === state && !reset && !(mustUse && isReturningOp))) return;
    this.#countStep();
    this.#inheritObsolete(state, nextState);
    const next = this.#next;
    const current = this.#current;
    for (let i = 0; i < current.length; i++) next[i] = current[i] as number;
    const pendingWord = (slot[candidate] as number) >> 5;
    const doneWord = pendingWord + this.#words;
    const bit = 1 << ((slot[candidate] as number) & 31);
    next[pendingWord] = (next[pendingWord] as number) & ~bit;
    next[doneWord] = (next[doneWord] as number) | bit;
    const progressFlags = this.#settle(nextState, reset, mustUse);
    if (!isReturningOp && !this.#useful(state, nextState, used, progressFlags, reset, isPending))
      return;
    if (!mustUse) this.#emit(nextState, used, trail, candidate);
    else if (isReturningOp) {
      next[doneWord] = (next[doneWord] as number) & ~bit;
      this.#pass(nextState, used, trail, candidate);
    } else this.#enqueueLast(nextState, used, trail, candidate);
  }

  #expandIndeterminate(state: number, used: number, trail: number, mustUse: boolean): void {
    const moves = this.#moves;
    const indeterminate = this.#indeterminate;
    // A register may have thousands of kinds, of which only the writes and those that require this state are legal.
    const general = indeterminate.select(moves.register?.needs, -1);
    const specific = indeterminate.select(moves.register?.needs, state);
    const first = this.#countObsolete(state, general);
    for (let g = first, s = 0; g < general.length || s < specific.length;) {
      const isGeneral =
        s === specific.length ||
        (g < general.length && (general[g] as number) < (specific[s] as number));
      const kindNumber = (isGeneral ? general[g++] : specific[s++]) as number;
      if (indeterminate.available[kindNumber] === 0) return;
      if (
        g - first + s > KINDS_PER_STEP &&
        ++this.#kindsTried > KINDS_PER_STEP * this.#limits.steps
      )
        throw new LimitReached('budget');
      if (!indeterminate.has(kindNumber, used)) continue;
      const kindId = indeterminate.kinds[kindNumber] as number;
      const nextState = moves.step(state, kindId);
      const reset = moves.reset[kindId] === 1;
      if (nextState < 0 || (nextState === state && !reset)) continue;
      this.#countStep();
      this.#inheritObsolete(state, nextState);
      for (let i = 0; i < this.#current.length; i++) this.#next[i] = this.#current[i] as number;
      const progressFlags = this.#settle(nextState, reset, mustUse);
      if (!this.#useful(state, nextState, used, progressFlags, reset, false)) continue;
      // Recording a use that can never be repeated would keep otherwise equal configurations apart forever.
      const isLastUse = moves.viable?.(nextState, kindId) === false;
      const nextUsed = isLastUse ? used : indeterminate.plus(used, kindNumber);
      if (mustUse) this.#enqueueLast(nextState, nextUsed, trail, -1 - kindNumber);
      else this.#emit(nextState, nextUsed, trail, -1 - kindNumber);
    }
  }

  /** Indeterminate operations accumulate, so trying those that can no longer take effect would take quadratic time. */
  #countObsolete(state: number, numbers: readonly number[]): number {
    const { kinds } = this.#indeterminate;
    const isObsolete = (number: number | undefined): boolean =>
      number !== undefined && this.#moves.viable?.(state, kinds[number] as number) === false;
    let count = this.#obsolete[state] ?? 0;
    while (isObsolete(numbers[count])) count++;
    if (count > 0) this.#obsolete[state] = count;
    return count;
  }

  #inheritObsolete(state: number, nextState: number): void {
    const count = this.#obsolete[state] ?? 0;
    if (count > 0) this.#obsolete[nextState] ??= count;
  }

  /**
   * Removes from the pending set in `#next` the operations that are no-ops in `state` and, after an unconditional write
   * (`reset`), those that can be linearized just before it. Returns `NO_OP` and `HIDDEN` flags for the two cases.
   */
  #settle(state: number, reset: boolean, mustUse: boolean): number {
    const next = this.#next;
    const index = this.#index;
    let progressFlags = 0;
    for (let word = 0; word < this.#words; word++) {
      let pending = next[word] as number;
      if (mustUse && word === this.#xWord) pending &= ~this.#xBit;
      if (pending === 0) continue;
      const noOps = index.noOps(state, word, pending);
      const hidden = reset ? pending & ~noOps & (index.total[word] as number) : 0;
      if (noOps !== 0) progressFlags |= NO_OP;
      if (hidden !== 0) progressFlags |= HIDDEN;
      next[word] = (next[word] as number) & ~(noOps | hidden);
    }
    return progressFlags;
  }

  /**
   * Returns whether an intermediate step is worth taking. A step that leaves the state unchanged must overwrite the
   * effect of a pending operation. A step that linearizes no pending operation, or that could be taken at any later
   * time, must immediately make another operation legal.
   */
  #useful(
    before: number,
    nextState: number,
    used: number,
    progressFlags: number,
    reset: boolean,
    isPending: boolean,
  ): boolean {
    if (before === nextState) return (progressFlags & HIDDEN) !== 0;
    if ((progressFlags & NO_OP) !== 0 || (isPending && !reset)) return true;
    return this.#index.enablesOthers(this.#next, nextState, used);
  }

  /** Returns whether the returning operation can still become legal after `state`. */
  #viable(state: number, used: number): boolean {
    return this.#index.viable(this.#next, state, used, this.#xKind);
  }

  /** Adds the configuration in `#next`, in which the returning operation is linearized, to the results. */
  #pass(state: number, used: number, trail: number, step: number): void {
    const settled = this.#index.settled(this.#next, state, this.#x, this.#rank);
    this.#push(this.#chains.out, settled, used, trail, step);
  }

  /** Queues the configuration in `#next`, which still has to apply the returning operation. */
  #enqueueLast(state: number, used: number, trail: number, step: number): void {
    if (this.#moves.reset[this.#xKind] === 1 || this.#viable(state, used))
      this.#push(this.#chains.last, state, used, trail, step);
  }

  #push(chain: Antichain, state: number, used: number, trail: number, step: number): void {
    const at = chain.add(state, used, this.#next);
    if (at === -1 || this.#trails === undefined) return;
    chain.data[at + TRAIL] = step === NO_STEP ? trail : this.#trails.push(trail, step, this.#rank);
  }

  #countStep(): void {
    if (++this.steps > this.#limits.steps) throw new LimitReached('budget');
    if (this.steps % MEMORY_CHECK_INTERVAL !== 0) return;
    this.#limits.onReached?.(this.#x, this.#open.count);
    const otherBytes =
      (this.#trails?.bytes ?? 0) + (this.#indeterminate.multisets?.bytes ?? 0) + this.#index.bytes;
    if (2 * this.bytes + otherBytes > this.#limits.bytes) throw new LimitReached('memory');
  }
}
