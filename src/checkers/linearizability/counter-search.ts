/**
 * Searches for a linearization of a counter that changes in only one direction. The values then determine the order of
 * the observations, and it remains to choose the adds between each two. The search proves only validity, so it may skip
 * choices and give up.
 */
import { firstWhere } from '../../base/first-where.ts';
import { type Call, NEVER } from '../calls.ts';

/** An operation of a counter that starts at 0 and only grows. */
export interface CounterOperation extends Pick<Call, 'call' | 'ret'> {
  readonly row: number;
  readonly delta: number;
  /** The value that the operation found, if its response reveals it. */
  readonly found: number | undefined;
}

/** An immutable list, so that alternatives share their common part. */
type Chain = { readonly add: CounterOperation; readonly rest: Chain } | undefined;

/** The completed adds that precede an observation, as far as they have been chosen. */
interface Selection {
  /** The number of candidates that have been considered. */
  readonly at: number;
  readonly taken: Chain;
  /** The number of adds in `taken`. */
  readonly size: number;
  readonly postponed: Chain;
  /** The amount that other adds must contribute. */
  readonly missing: number;
  /** The first return of an operation that comes later. Whatever comes now must have been invoked before it. */
  readonly horizon: number;
}

interface Choice {
  readonly taken: readonly CounterOperation[];
  readonly postponed: readonly CounterOperation[];
}

/** These limit the alternatives for one observation, and the number of observations that the search may undo. */
const MAX_SELECTIONS = 256;
const MAX_SUMS = 1 << 14;
const MAX_BACKTRACK = 1000;

/** Returns the rows of a linearization, or undefined if it found none. `operations` are in invocation order. */
export function searchCounter(
  operations: readonly CounterOperation[],
  maxSteps: number,
): number[] | undefined {
  return new CounterSearch(operations, maxSteps).run();
}

class CounterSearch {
  readonly #observations: readonly CounterOperation[];
  readonly #completed: readonly CounterOperation[];
  readonly #indeterminate: readonly CounterOperation[];
  /** For each observation, the first return among it and the later ones. */
  readonly #horizons: number[];
  readonly #order: CounterOperation[] = [];
  readonly #used = new Set<CounterOperation>();
  #stepsLeft: number;

  constructor(operations: readonly CounterOperation[], maxSteps: number) {
    const adds = operations.filter(({ found }) => found === undefined);
    this.#completed = adds.filter(({ ret }) => ret !== NEVER);
    this.#indeterminate = adds.filter(({ ret, delta }) => ret === NEVER && delta > 0);
    this.#observations = operations
      .filter(({ found }) => found !== undefined)
      .sort((x, y) => Number(x.found) - Number(y.found) || x.delta - y.delta || x.ret - y.ret);
    this.#horizons = [...this.#observations.map(({ ret }) => ret), NEVER];
    for (let i = this.#observations.length - 1; i >= 0; i--)
      this.#horizons[i] = Math.min(this.#horizons[i] as number, this.#horizons[i + 1] as number);
    this.#stepsLeft = maxSteps;
  }

  run(): number[] | undefined {
    const path: (Iterator<Choice['postponed']> | undefined)[] = [];
    const deadEnds = new Set<string>();
    let postponed: Choice['postponed'] = [];
    while (path.length < this.#observations.length) {
      if (path.length >= MAX_BACKTRACK) path[path.length - MAX_BACKTRACK] = undefined;
      path.push(this.#visit(path.length, postponed, deadEnds));
      let next = path.at(-1)?.next();
      for (; next?.done === true; next = path.at(-1)?.next()) path.pop();
      if (next === undefined || this.#stepsLeft < 0) return undefined;
      postponed = next.value;
    }
    return [...this.#order, ...this.#listCandidates(path.length, postponed)].map(({ row }) => row);
  }

  /** Linearizes an observation with each choice of adds in turn, and yields the adds that the choice postpones. */
  *#visit(
    step: number,
    waiting: Choice['postponed'],
    deadEnds: Set<string>,
  ): Iterator<Choice['postponed']> {
    const key = `${step} ${waiting.map(({ row }) => row).join()}`;
    if (deadEnds.has(key)) return;
    const length = this.#order.length;
    for (const { taken, postponed } of this.#listChoices(step, waiting)) {
      for (const add of taken) this.#order.push(add);
      for (const add of taken) if (add.ret === NEVER) this.#used.add(add);
      this.#order.push(this.#observations[step] as CounterOperation);
      yield postponed;
      for (const add of this.#order.splice(length)) this.#used.delete(add);
    }
    deadEnds.add(key);
  }

  /** Yields the choices without an indeterminate add, then with one, and then with several. */
  *#listChoices(step: number, waiting: Choice['postponed']): Iterable<Choice> {
    const selections = this.#selectCompleted(step, this.#listCandidates(step, waiting));
    for (const maxSums of [0, 1, MAX_SUMS])
      for (const selection of selections) {
        if ((selection.missing === 0) !== (maxSums === 0)) continue;
        const taken = maxSums === 0 ? selection : this.#addIndeterminate(selection, maxSums);
        if (taken !== undefined)
          yield { taken: toArray(taken.taken), postponed: toArray(selection.postponed) };
      }
  }

  /** Returns the completed adds that may come next, in the order of their returns. */
  #listCandidates(step: number, waiting: Choice['postponed']): CounterOperation[] {
    const from = countInvoked(this.#completed, this.#horizons[step - 1] ?? -Infinity);
    const to = countInvoked(this.#completed, this.#horizons[step] as number);
    return waiting.concat(this.#completed.slice(from, to)).sort((x, y) => x.ret - y.ret);
  }

  /** Lists the sets of candidates that real time and the observed value allow, preferring those that return first. */
  #selectCompleted(step: number, candidates: readonly CounterOperation[]): Selection[] {
    const { call, found = 0 } = this.#observations[step] as CounterOperation;
    const { found: before = 0, delta = 0 } = this.#observations[step - 1] ?? {};
    const horizon = this.#horizons[step] as number;
    const missing = found - before - delta;
    const stack: Selection[] = [
      { at: 0, taken: undefined, size: 0, postponed: undefined, missing, horizon },
    ];
    const selections: Selection[] = [];
    while (stack.length > 0 && selections.length < MAX_SELECTIONS && this.#stepsLeft-- >= 0) {
      const selection = stack.pop() as Selection;
      if (selection.missing < 0 || selection.horizon < call) continue;
      const add = candidates[selection.at];
      if (add === undefined) selections.push(selection);
      else stack.push(...extendSelection(selection, add));
    }
    // Small adds are kept for later, because they fit between more observations.
    return selections.sort((x, y) => x.size - y.size);
  }

  /** Solves the subset sum problem for the missing amount. The latest timeouts are the most likely to explain it. */
  #addIndeterminate(
    { taken, missing, horizon }: Selection,
    maxSums: number,
  ): Pick<Selection, 'taken'> | undefined {
    const sums = new Map<number, Chain>([[0, taken]]);
    for (let i = countInvoked(this.#indeterminate, horizon) - 1; i >= 0; i--) {
      const add = this.#indeterminate[i] as CounterOperation;
      if (add.delta > missing || this.#used.has(add)) continue;
      if (sums.has(missing - add.delta))
        return { taken: { add, rest: sums.get(missing - add.delta) } };
      if (sums.size >= maxSums) continue;
      this.#stepsLeft -= sums.size;
      for (const [sum, rest] of [...sums])
        if (sum + add.delta < missing) sums.getOrInsert(sum + add.delta, { add, rest });
    }
    return undefined;
  }
}

/** Returns the selection with the add postponed and, if that can help, with the add taken. */
function extendSelection(selection: Selection, add: CounterOperation): Selection[] {
  const { taken, size, postponed, missing, horizon } = selection;
  const at = selection.at + 1;
  const later = {
    at,
    taken,
    size,
    postponed: { add, rest: postponed },
    missing,
    horizon: Math.min(horizon, add.ret),
  };
  // Of two equal adds, the one that returns first is taken first.
  const isOvertaking = toArray(postponed).some((x) => x.delta === add.delta && x.call < horizon);
  if (add.call > horizon || isOvertaking) return [later];
  return [
    later,
    {
      at,
      taken: { add, rest: taken },
      size: size + 1,
      postponed,
      missing: missing - add.delta,
      horizon,
    },
  ];
}

function countInvoked(adds: readonly CounterOperation[], before: number): number {
  return firstWhere(adds.length, (i) => (adds[i] as CounterOperation).call >= before);
}

function toArray(chain: Chain): CounterOperation[] {
  const adds: CounterOperation[] = [];
  for (let link = chain; link !== undefined; link = link.rest) adds.push(link.add);
  return adds.reverse();
}
