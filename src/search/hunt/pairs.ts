/**
 * Lists the pairs of a load and a disturbance that a hunt of real nodes covers, and chooses the next one. Many bugs need
 * both at once, and independent draws would leave some pairs untried for hours.
 */
import { type Random, random } from '../../base/random.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { AIMED_KINDS, isBackground, listDisturbances, NO_DISTURBANCE } from './disturbances.ts';
import type { SearchSpace } from './draw-request.ts';
import { type LoadName, listLoads, selectWorkloads, USUAL_LOAD } from './loads.ts';

export interface Pair {
  readonly load: LoadName;
  readonly disturbance: string;
  /** If set, this entry of the queue starts with the second schedule of its kind. */
  readonly isSecond?: true;
}

/** The pair of one round. */
export interface Turn extends Pair {
  /** The number of earlier rounds with this pair. */
  readonly tries: number;
  /** The kinds of faults that take no node down, and that overlap with the disturbance. */
  readonly background: readonly string[];
  /** The modes that no earlier round has used. */
  readonly untriedModes: readonly string[];
}

/** The kinds take turns in one sequence, so more of them would each get too few faults. */
const BACKGROUND_KINDS = 2;

/**
 * The usual load gets an early second round of these kinds, because no other load has every workload. Their second schedules
 * have the repeated crashes, the crashes at disk operations and every shape of partition.
 */
const SECOND_SCHEDULES = ['power', 'kill', 'partition'];

export function namePair({ load, disturbance }: Pair): string {
  return `${load} + ${disturbance}`;
}

/** Returns the pairs that the system tolerates and the user's flags allow. */
export function listPairs(space: SearchSpace): Pair[] {
  return listLoads(space).flatMap((load) =>
    listDisturbances({ ...space, workloads: selectWorkloads(load, space) }).map((disturbance) => ({
      load,
      disturbance,
    })),
  );
}

export class PairQueue {
  /** The order of the pairs decides between those with equally many tries. */
  readonly #tries: Map<Pair, number>;
  readonly #untriedModes: Set<string>;

  constructor(space: SearchSpace, seed: number) {
    const pairs = orderPairs(listPairs(space), random(seed).split('pairs'));
    this.#tries = new Map(pairs.map((pair) => [pair, 0]));
    const modes = space.workloads.flatMap((each) => each.modes);
    this.#untriedModes = new Set(modes.flatMap(({ name }) => name ?? []));
  }

  /** Whether the first load has met every disturbance that gets a round of its own. */
  get hasTriedEachDisturbance(): boolean {
    const [first] = this.#tries.keys();
    return this.#tries
      .entries()
      .every(
        ([{ load, disturbance }, n]) => n > 0 || load !== first?.load || isBackground(disturbance),
      );
  }

  /** Returns the least tried pair, together with the least tried background faults of its load. */
  peek(): Turn {
    const sorted = [...this.#tries].toSorted(([, a], [, b]) => a - b);
    const [pair, tries] = sorted[0] as [Pair, number];
    const background = sorted
      .filter(([{ load, disturbance }]) => load === pair.load && isBackground(disturbance))
      .map(([{ disturbance }]) => disturbance)
      .slice(0, BACKGROUND_KINDS);
    return { ...pair, tries, background, untriedModes: [...this.#untriedModes] };
  }

  /** Counts a round as it starts, so that concurrent rounds get different pairs. It also counts for its other kinds of faults. */
  count({ load, disturbance, isSecond }: Pair, { nemesis = [], mode = '' }: PlanRequest): void {
    this.#untriedModes.delete(mode);
    for (const [pair, n] of this.#tries) {
      const isIncluded =
        nemesis.includes(pair.disturbance) && !AIMED_KINDS.includes(pair.disturbance);
      const isSame = pair.disturbance === disturbance && pair.isSecond === isSecond;
      if (pair.load === load && (isSame || isIncluded)) this.#tries.set(pair, n + 1);
    }
  }
}

/**
 * The usual load has the most workloads and the scripted episodes, so it first gets every other round. The other loads take
 * turns, and meet the disturbances in different orders. The background faults come last, because other rounds include them.
 */
function orderPairs(pairs: readonly Pair[], source: Random): Pair[] {
  const byLoad = Map.groupBy(pairs, ({ load }) => load);
  const others = [...byLoad]
    .filter(([load]) => load !== USUAL_LOAD)
    .map(([, same]) => source.shuffle(same).toSorted((a, b) => rank(a) - rank(b)));
  // The first rounds of a hunt have the usual load without faults.
  const usual = (byLoad.get(USUAL_LOAD) ?? []).toSorted(
    (a, b) => Number(rank(a) === 0) - Number(rank(b) === 0),
  );
  const secondRounds = SECOND_SCHEDULES.flatMap((kind) =>
    usual
      .filter(({ disturbance }) => disturbance === kind)
      .map((pair): Pair => ({ ...pair, isSecond: true })),
  );
  const end = usual.findLastIndex(({ disturbance }) => AIMED_KINDS.includes(disturbance)) + 1;
  return interleave([usual.toSpliced(end, 0, ...secondRounds), interleave(others)]).toSorted(
    (a, b) => Number(isBackground(a.disturbance)) - Number(isBackground(b.disturbance)),
  );
}

function rank({ disturbance }: Pair): number {
  return disturbance === NO_DISTURBANCE ? 0 : isBackground(disturbance) ? 2 : 1;
}

function interleave<T>(lists: readonly (readonly T[])[]): T[] {
  const length = Math.max(0, ...lists.map((list) => list.length));
  return Array.from({ length }, (_, i) => lists.flatMap((list) => list.slice(i, i + 1))).flat();
}
