/**
 * Maintains the minimal configurations that explain the history up to the last return, and advances them past the next
 * one.
 *
 * Invocations change nothing. At the return of x, the search considers only sequences of operations that end by
 * settling x (Lowe's just-in-time linearization, 2017). An open operation is in one of three states. It is *pending*
 * (set U) if it must still be linearized. It is *free* if, at some point since its invocation, it could have been
 * linearized without changing the state; it may then return at any time, or still be applied for its effect. It is
 * *done* (set D) if it has been applied for its effect. Of two configurations with the same state, the one with no more
 * pending and no more used operations explains everything that the other does. Only an antichain is therefore kept,
 * which eliminates the many variants that differ only in satisfied reads and overwritten writes.
 *
 * Indeterminate operations stay open until the end, and each may be applied at most once. They have no bits. Instead, a
 * configuration holds a multiset of the kinds that it has used.
 *
 * The search is sound because every configuration corresponds to a legal order of the operations it used. It is
 * complete because any linearization can be rearranged so that each operation takes effect just before the return that
 * needs it.
 */
import { SETS, STATE, TRAIL, USED } from './antichain.ts';
import { Configurations, collectField, popcount, remapField } from './configurations.ts';
import type { OperationIndex } from './operation-index.ts';
import type { FrontierLimits } from './limits.ts';
import type { IndeterminateOperations } from './indeterminate-operations.ts';
import { ModelIndex } from './model-index.ts';
import type { OpenOperations } from './open-operations.ts';
import { ReturnSearch } from './return-search.ts';
import { RegisterIndex } from './register-index.ts';
import type { Transitions } from './task.ts';
import type { Step, Trails } from './trails.ts';

/** Unused multisets of indeterminate operations are garbage-collected once more than this many are stored. */
const MULTISETS_MAX = 4096;

export class Frontier {
  readonly #moves: Transitions;
  readonly #index: OperationIndex;
  readonly #open: OpenOperations;
  readonly #indeterminate: IndeterminateOperations;
  readonly #trails: Trails | undefined;
  readonly #limits: FrontierLimits;
  /**
   * The search that advances past one return. It is created lazily, because histories with little concurrency never
   * need it.
   */
  #returnSearch: ReturnSearch | undefined;
  /** It grows with the multisets in use, which would otherwise be copied at every return. */
  #multisetsMax = MULTISETS_MAX;
  readonly #words: number;
  readonly #stride: number;
  /** The set of operations invoked since the last return. */
  readonly #fresh: Int32Array;
  /** The configurations after the last return. */
  readonly now: Configurations;
  /** The operation whose return was processed last. */
  at = 0;
  /** The largest number of configurations kept at once. */
  widest = 1;
  /** Whether any configurations were dropped at the last return. */
  cut = false;

  constructor(
    moves: Transitions,
    open: OpenOperations,
    indeterminate: IndeterminateOperations,
    limits: FrontierLimits,
    trails?: Trails,
  ) {
    const { register } = moves;
    this.#moves = moves;
    this.#open = open;
    this.#indeterminate = indeterminate;
    this.#trails = trails;
    this.#words = open.words;
    this.#index =
      register === undefined
        ? new ModelIndex(moves, open)
        : new RegisterIndex(register, open, indeterminate);
    open.attach(this.#index);
    this.#limits = limits;
    this.#stride = SETS + 2 * open.words;
    this.now = new Configurations(this.#stride, moves.init);
    this.#fresh = new Int32Array(open.words);
  }

  /** The number of configurations that the search has examined. */
  get steps(): number {
    return this.#returnSearch?.steps ?? 0;
  }

  /** Resumes from the given configurations and discards the invocations since the last return. */
  restore(configurations: Int32Array): void {
    this.#fresh.fill(0);
    this.now.restore(configurations);
  }

  /** Returns the steps that led to one of the current configurations. */
  path(): readonly Step[] {
    return this.#trails?.path(this.now.data[TRAIL] as number) ?? [];
  }

  call(op: number): void {
    this.#open.add(op);
    const slot = this.#open.of.slot[op] as number;
    this.#fresh[slot >> 5] = (this.#fresh[slot >> 5] as number) | (1 << (slot & 31));
  }

  /**
   * Updates the configurations for the operations invoked since the last return. An operation is marked as pending
   * unless it is legal in the configuration's state and leaves that state unchanged.
   */
  applyCalls(): void {
    const index = this.#index;
    const { data: now, end } = this.now;
    for (let word = 0; word < this.#words; word++) {
      const newCalls = this.#fresh[word] as number;
      if (newCalls === 0) continue;
      for (let offset = 0; offset < end; offset += this.#stride) {
        const pending = newCalls & ~index.noOps(now[offset + STATE] as number, word, newCalls);
        now[offset + SETS + word] = (now[offset + SETS + word] as number) | pending;
      }
      this.#fresh[word] = 0;
    }
  }

  /**
   * Advances past the return of operation `x`, keeping at most `beam` configurations. Must be called after
   * `applyCalls`. Returns false, without changing anything, if no configuration survives.
   */
  pass(x: number, rank: number, beam: number): boolean {
    this.at = x;
    const kindId = this.#open.of.kind[x] as number;
    this.cut = false;
    const effectIrrelevant = this.#moves.pure[kindId] === 1 || this.#index.makesDead(kindId, rank);
    if (!this.#passQuickly(x, effectIrrelevant) && !this.#passAlone(x, rank)) {
      const returnSearch = (this.#returnSearch ??= this.#newReturnSearch());
      returnSearch.run(this.now, x, rank, effectIrrelevant);
      const { out } = returnSearch;
      if (out.live === 0) return false;
      if (out.live > this.widest) this.widest = out.live;
      this.cut = this.now.take(out, beam, this.#score);
    }
    this.#open.remove(x);
    return true;
  }

  #newReturnSearch(): ReturnSearch {
    return new ReturnSearch(
      this.#moves,
      this.#open,
      this.#indeterminate,
      this.#index,
      this.#limits,
      this.#trails,
    );
  }

  /**
   * Handles the common case that needs no search: in every configuration, the returning operation `x` has already been
   * applied, or can be linearized as a no-op and has no observable effect.
   */
  #passQuickly(x: number, effectIrrelevant: boolean): boolean {
    const { data: now, end } = this.now;
    const slot = this.#open.of.slot[x] as number;
    const pendingWord = SETS + (slot >> 5);
    const doneWord = pendingWord + this.#words;
    const bit = 1 << (slot & 31);
    for (let offset = 0; offset < end; offset += this.#stride) {
      if (((now[offset + doneWord] as number) & bit) !== 0) continue;
      if (((now[offset + pendingWord] as number) & bit) !== 0 || !effectIrrelevant) return false;
    }
    for (let offset = 0; offset < end; offset += this.#stride)
      now[offset + doneWord] = (now[offset + doneWord] as number) & ~bit;
    return true;
  }

  /**
   * Handles the return of `x` when no other operation is open and the only configuration has no choice but to apply it.
   */
  #passAlone(x: number, rank: number): boolean {
    if (this.#open.count !== 1 || this.#indeterminate.usable || this.now.end !== this.#stride)
      return false;
    const { kind, slot } = this.#open.of;
    const pendingWord = SETS + ((slot[x] as number) >> 5);
    const bit = 1 << ((slot[x] as number) & 31);
    const now = this.now.data;
    const nextState = this.#moves.step(now[STATE] as number, kind[x] as number);
    if (((now[pendingWord] as number) & bit) === 0 || nextState < 0) return false;
    now[STATE] = nextState;
    now[pendingWord] = (now[pendingWord] as number) & ~bit;
    if (this.#trails !== undefined) now[TRAIL] = this.#trails.push(now[TRAIL] as number, x, rank);
    return true;
  }

  /**
   * Scores a configuration for the beam search, where lower is better. The criteria are, in order: fewer indeterminate
   * operations used, fewer pending operations, fewer applied operations, and a state that can still be observed.
   */
  readonly #score = (data: Int32Array, offset: number): number => {
    let pending = 0;
    let done = 0;
    for (let word = 0; word < this.#words; word++) {
      pending += popcount(data[offset + SETS + word] as number);
      done += popcount(data[offset + SETS + this.#words + word] as number);
    }
    const used = this.#indeterminate.size(data[offset + USED] as number);
    const dead = data[offset + STATE] === this.#moves.register?.dead ? 1 : 0;
    return ((used * 4096 + pending) * 4096 + done) * 2 + dead;
  };

  /**
   * Garbage-collects the steps and multisets that neither the current configurations nor `others` refer to, once there
   * are many.
   */
  collectGarbage(others: readonly Int32Array[]): void {
    const allConfigurations = [this.now.data.subarray(0, this.now.end), ...others];
    const stride = this.#stride;
    const trails = this.#trails;
    if (trails?.needsCollection === true) {
      const newIds = trails.keep(collectField(allConfigurations, stride, TRAIL));
      remapField(allConfigurations, stride, TRAIL, (old) =>
        old === -1 ? -1 : (newIds[old] as number),
      );
    }
    const { multisets } = this.#indeterminate;
    if (multisets !== undefined && multisets.stored > this.#multisetsMax) {
      const newIds = multisets.keep(collectField(allConfigurations, stride, USED));
      remapField(allConfigurations, stride, USED, (old) => newIds.get(old) as number);
      this.#multisetsMax = Math.max(MULTISETS_MAX, 2 * multisets.stored);
    }
  }

  get needsCollection(): boolean {
    return (
      this.#trails?.needsCollection === true ||
      (this.#indeterminate.multisets?.stored ?? 0) > this.#multisetsMax
    );
  }
}
