/**
 * Accumulates totals over many simulated seeds in little memory. Individual results are kept only for the first few
 * seeds, the first few unknown seeds and all invalid seeds.
 */
import { acceptKnown } from '../../checkers/known-failures.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import type { SimulatedSeed } from './simulated-seed.ts';
import {
  type BatchVerdict,
  findMissingFaults,
  type RequiredFault,
  qualifyBatch,
} from '../../runner/requirements/required-faults.ts';

const TOTAL_FIELDS = [
  'seeds',
  'unknown',
  'operations',
  'updates',
  'messages',
  'steps',
  'simulatedNs',
] as const;
type Sums = Record<(typeof TOTAL_FIELDS)[number], number>;

/** The totals over the seeds so far. */
export interface SimulatedTotals extends Readonly<Sums> {
  readonly of: number;
  readonly wallMs: number;
  readonly workers: number;
}

/** The results and totals of a batch of seeds, which can be merged into the totals of other batches. */
export interface SummedBatch {
  readonly seeds: readonly SimulatedSeed[];
  readonly totals: Readonly<Sums>;
  readonly bitten: SimulatedSeed['bitten'];
}

/** The number of initial seeds and of unknown seeds to keep. Every invalid seed is kept. */
export const KEPT_SEEDS = 1000;

export class SimulatedSums {
  /** The retained seeds, in the order in which they were added. */
  readonly kept: SimulatedSeed[] = [];
  /** The number of faults that took effect, by type. 0 means that the type was planned but never took effect. */
  readonly effective: Record<string, number> = {};
  readonly #totals = Object.fromEntries(TOTAL_FIELDS.map((name) => [name, 0])) as Sums;
  #invalid = false;

  /** Adds a seed. Seeds must be added in order. */
  take(seed: SimulatedSeed): void {
    const { figures, valid, bitten } = seed;
    const unknownCount = valid === 'unknown' ? 1 : 0;
    this.#keep(seed, this.#totals.seeds, this.#totals.unknown + unknownCount);
    this.#add({ ...figures, seeds: 1, unknown: unknownCount }, bitten);
  }

  /** Adds a batch of subsequent seeds, as if they had been added one by one. */
  takeAll({ seeds, totals, bitten }: SummedBatch): void {
    const [first] = seeds;
    let { unknown: unknownCount } = this.#totals;
    for (const seed of seeds) {
      if (seed.valid === 'unknown') unknownCount++;
      this.#keep(seed, this.#totals.seeds + seed.seed - (first?.seed ?? 0), unknownCount);
    }
    this.#add(totals, bitten);
  }

  /**
   * Retains a seed's result if it is invalid, one of the first seeds, or one of the first with an unknown verdict.
   * `index` is the number of earlier seeds, and `unknownCount` is the number of unknown verdicts so far.
   */
  #keep(seed: SimulatedSeed, index: number, unknownCount: number): void {
    if (acceptKnown(seed).valid === false) this.#invalid = true;
    const keepsUnknown = seed.valid === 'unknown' && unknownCount <= KEPT_SEEDS;
    if (index < KEPT_SEEDS || keepsUnknown || seed.valid === false) this.kept.push(seed);
  }

  #add(more: Readonly<Sums>, tookEffect: SimulatedSeed['bitten']): void {
    for (const name of TOTAL_FIELDS) this.#totals[name] += more[name];
    for (const kind in tookEffect)
      this.effective[kind] = (this.effective[kind] ?? 0) + (tookEffect[kind] ?? 0);
  }

  get totals(): Readonly<Sums> {
    return { ...this.#totals };
  }

  /** Returns the overall verdict. With `requireEffect`, every fault type must have taken effect in some seed. */
  overallVerdict(requireEffect: boolean): BatchVerdict {
    const effects = Object.entries(this.effective).map(([kind, n]) => ({ kind, bitten: n > 0 }));
    const listed = this.kept.flatMap(({ owedFaults = [] }) => owedFaults);
    // A later seed may have drawn other kinds than the retained ones.
    const others = effects
      .filter(({ kind }) => !listed.some((each) => each.kind === kind))
      .map(({ kind }): RequiredFault => ({ kind, origin: 'drawn' }));
    return qualifyBatch(
      this.valid,
      findMissingFaults(requireEffect ? [...listed, ...others] : [], effects),
      this.#totals.updates,
    );
  }

  /** The worst verdict of all seeds, or unknown if there are none. */
  get valid(): Verdict['valid'] {
    if (this.#invalid) return false;
    return this.#totals.seeds > 0 && this.#totals.unknown === 0 ? true : 'unknown';
  }
}
