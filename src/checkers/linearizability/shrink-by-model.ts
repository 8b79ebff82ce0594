/**
 * Shrinks a non-linearizable history of any model to a few operations that still exhibit the violation. It drops
 * everything after the conflict, then drops parts of the object (`parts.ts`), and then weakens operations one by one.
 * Each step preserves linearizability, so a violation that remains is real.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, asIndeterminate, isPut, isIndeterminate, toOp, toOutcome } from '../calls.ts';
import type { Model } from '../checker.ts';
import type { ObjectKind } from '../models/models.ts';
import { ValueIndex } from '../value-index.ts';
import { MAX_RECHECK_OPERATIONS } from './check-key.ts';
import { type Conflict, type SearchResult, conflictRows } from './conflict.ts';
import { partsTouched, projectCall } from './parts.ts';
import { type ShrunkHistory, shrink } from './shrink.ts';
import { type WeakeningLevel, type Weakening, translateRows } from './weaken.ts';

export interface ModelShrinkOptions {
  readonly kind: ObjectKind | undefined;
  readonly model: Model<unknown>;
  /** The elements that the object contained initially, which shrinking never removes. */
  readonly always: readonly Value[];
  /** Checks a candidate history. It must report invalid only if the history really is not linearizable. */
  check(calls: readonly Call[]): SearchResult;
}

/** The total number of operations that shrinking may check, within the bounds on the number of candidate histories. */
const MAX_SHRINK_OPERATIONS = 200_000;
const MIN_TRIALS = 20;
const MAX_TRIALS = 200;
const NEARBY_EVENTS = 2000;

/**
 * Shrinks a non-linearizable history. Returns undefined if the check does not find even the full history invalid, or if
 * too many operations remain once it is restricted to the parts that the conflict concerns.
 */
export function shrinkByModel(
  calls: readonly Call[],
  conflict: Conflict,
  options: ModelShrinkOptions,
): ShrunkHistory | undefined {
  const culprits = new Set(conflictRows(conflict));
  const shrinker = new Shrinker(calls, options);
  // Restrict the history to the affected elements or registers before truncating it. An operation that is still open at
  // the truncation point reveals the elements that it accessed only through its later result.
  const parts =
    conflict.elements ??
    [...culprits].flatMap((row) => partsTouched(options.kind, calls[row] as Call) ?? []);
  // Restricting the elements of a set keeps every read, so a long history also loses its distant reads if possible.
  const isRelevant = options.kind === 'set' ? nearConflict(calls, culprits) : undefined;
  if (isRelevant === undefined || shrinker.setBudget() || !shrinker.keepParts(parts, isRelevant))
    shrinker.keepParts(parts);
  if (!shrinker.setBudget() && isRelevant !== undefined) shrinker.keepCalls(isRelevant);
  if (!shrinker.setBudget()) return undefined;
  shrinker.dropSuffix(culprits);
  shrinker.dropParts();
  return shrinker.weaken(culprits);
}

/** Returns a predicate that rejects the reads that are far from the conflict. */
function nearConflict(calls: readonly Call[], culprits: ReadonlySet<number>): CallFilter {
  const ranks = [...culprits].map((row) => (calls[row] as Call).call);
  return ({ invoke, call }) =>
    invoke.f !== 'read' || ranks.some((rank) => Math.abs(rank - call) < NEARBY_EVENTS);
}

type CallFilter = (call: Call) => boolean;

class Shrinker {
  readonly #options: ModelShrinkOptions;
  #rows: readonly number[];
  #calls: readonly Call[];
  #trials = 0;

  constructor(calls: readonly Call[], options: ModelShrinkOptions) {
    this.#options = options;
    this.#calls = calls;
    this.#rows = calls.map((_, row) => row);
  }

  /** Sets the number of trials according to the number of remaining operations. Returns false if there are too many. */
  setBudget(): boolean {
    const affordable = Math.ceil(MAX_SHRINK_OPERATIONS / (this.#calls.length + 1));
    this.#trials = Math.max(MIN_TRIALS, Math.min(MAX_TRIALS, affordable));
    return this.#calls.length <= MAX_RECHECK_OPERATIONS;
  }

  /**
   * Drops the operations invoked after the last operation of the conflict returned. Operations that are still open at
   * that point become indeterminate.
   */
  dropSuffix(culprits: ReadonlySet<number>): void {
    const culpritCalls = this.#calls.filter((_, i) => culprits.has(this.#rows[i] as number));
    const end = culpritCalls.reduce((latest, { ret }) => Math.max(latest, ret), -1);
    this.#accept((call) =>
      call.call > end ? undefined : call.ret > end ? asIndeterminate(call) : call,
    );
  }

  /** Keeps only the operations that pass a filter, if the history then remains invalid. */
  keepCalls(isKept: CallFilter): void {
    this.#accept((call) => (isKept(call) ? call : undefined));
  }

  /** Keeps only the given elements or registers, if the history then remains invalid. Returns whether it does. */
  keepParts(parts: readonly Value[], isKept?: CallFilter): boolean {
    const { kind, always } = this.#options;
    const hasParts = partsTouched(kind, this.#calls[0] as Call) !== undefined;
    return hasParts && this.#keep([...parts, ...always], isKept);
  }

  /** Tries to drop elements or registers from the history, in chunks whose size halves each round. */
  dropParts(): void {
    const always = ValueIndex.of(this.#options.always);
    let parts = this.#partsAccessed();
    for (let size = parts.length >> 1; size >= 1; size = size === 1 ? 0 : size >> 1)
      for (let at = 0; at < parts.length && this.#trials > 0;) {
        const rest = parts.filter((part, i) => i < at || i >= at + size || always.has(part));
        if (rest.length < parts.length && this.#keep(rest)) parts = rest;
        else at += size;
      }
  }

  #partsAccessed(): Value[] {
    return ValueIndex.of(
      this.#calls.flatMap((call) => partsTouched(this.#options.kind, call) ?? []),
    ).values();
  }

  #keep(parts: readonly Value[], isKept: CallFilter = () => true): boolean {
    const kept = ValueIndex.of(parts);
    return this.#accept((call) =>
      isKept(call) ? projectCall(this.#options.kind, call, kept) : undefined,
    );
  }

  weaken(culprits: ReadonlySet<number>): ShrunkHistory | undefined {
    const culpritIndices = this.#rows.flatMap((row, i) => (culprits.has(row) ? [i] : []));
    const check = (calls: readonly Call[]): SearchResult => this.#options.check(calls);
    const trials = Math.max(2, this.#trials);
    const shrunk = shrink(
      this.#calls,
      culpritIndices,
      check,
      trials,
      weakeningRules(this.#options),
    );
    return shrunk && translateRows(this.#rows, shrunk);
  }

  /** Applies `change` to each operation, and keeps the resulting history if it is still not linearizable. */
  #accept(change: (call: Call) => Call | undefined): boolean {
    this.#trials--;
    const rows: number[] = [];
    const calls: Call[] = [];
    for (let i = 0; i < this.#calls.length; i++) {
      const changed = change(this.#calls[i] as Call);
      if (changed === undefined) continue;
      rows.push(this.#rows[i] as number);
      calls.push(changed);
    }
    if (this.#options.check(calls).type !== 'invalid') return false;
    this.#rows = rows;
    this.#calls = calls;
    return true;
  }
}

/**
 * Returns the weakening rules for a model. Operations without an effect may be dropped, and the others may be made
 * optional.
 */
export function weakeningRules({
  kind,
  model,
  always = [],
}: Pick<ModelShrinkOptions, 'kind' | 'model'> &
  Partial<Pick<ModelShrinkOptions, 'always'>>): Weakening {
  const weakest = (call: Call): WeakeningLevel => {
    if (call.end?.type === 'fail' && call.end.observed === undefined) return 'out';
    const { pure = false } = model.traits?.(toOp(call), toOutcome(call)) ?? {};
    if (pure || call.invoke.f === 'read') return 'out';
    return 'optional';
  };
  const isQueue = (kind === 'queue' || kind === 'bag' || kind === 'stack') && always.length === 0;
  return { weakest, prune: isQueue ? pruneQueue : () => {} };
}

/**
 * Prunes an initially empty queue by dropping optional enqueues that no known dequeue returns. If every other element
 * is returned by a known dequeue, it also drops the optional dequeues.
 */
function pruneQueue(calls: readonly Call[], levels: WeakeningLevel[]): void {
  const rows = calls.flatMap((_, row) => (levels[row] === 'out' ? [] : [row]));
  const elementKey = (row: number): string => {
    const call = calls[row] as Call;
    return JSON.stringify(isPut(call) ? call.invoke.value : call.end?.value);
  };
  const enqueues = rows.filter((row) => isPut(calls[row] as Call));
  const isDefinite = (row: number): boolean =>
    levels[row] === 'strong' && !isIndeterminate(calls[row] as Call);
  const dequeues = rows.filter((row) => !isPut(calls[row] as Call));
  const dequeuedElements = new Set(dequeues.filter(isDefinite).map(elementKey));
  if (new Set(enqueues.map(elementKey)).size < enqueues.length) return;
  for (const row of enqueues)
    if (!dequeuedElements.has(elementKey(row)) && !isDefinite(row)) levels[row] = 'out';
  if (enqueues.some((row) => levels[row] !== 'out' && !dequeuedElements.has(elementKey(row))))
    return;
  for (const row of dequeues) if (!isDefinite(row)) levels[row] = 'out';
}
