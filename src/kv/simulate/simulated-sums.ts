/**
 * Sums over many simulated seeds, and the few seeds that are kept: a hundred thousand seeds take no more memory than
 * a thousand.
 */
import type { Verdict } from '../../checkers/verdict.ts';
import type { SimulatedSeed } from './simulated-seed.ts';

const SUMMED = ['seeds', 'unknown', 'operations', 'messages', 'steps', 'simulatedNs'] as const;
type Sums = Record<(typeof SUMMED)[number], number>;

/** Sums over the seeds so far. */
export interface SimulatedTotals extends Readonly<Sums> {
  readonly of: number;
  readonly wallMs: number;
  readonly workers: number;
}

/** The results of another batch. */
export interface SummedBatch {
  readonly seeds: readonly SimulatedSeed[];
  readonly totals: Readonly<Sums>;
  readonly bitten: SimulatedSeed['bitten'];
}

/** Seeds to keep: this many from the first on, this many without a verdict, and every invalid one. */
export const KEPT_SEEDS = 1000;

export class SimulatedSums {
  /** In the order in which they were taken. */
  readonly kept: SimulatedSeed[] = [];
  /** Number of faults that had an effect, by kind; 0: faults of this kind were planned, and none had one. */
  readonly bitten: Record<string, number> = {};
  readonly #totals = Object.fromEntries(SUMMED.map((name) => [name, 0])) as Sums;
  #invalid = false;

  /** Seeds are taken in their order. */
  take(seed: SimulatedSeed): void {
    const { figures, valid, bitten } = seed;
    const unknown = valid === 'unknown' ? 1 : 0;
    this.#keep(seed, this.#totals.seeds, this.#totals.unknown + unknown);
    this.#add({ ...figures, seeds: 1, unknown }, bitten);
  }

  /** Adds another batch, whose seeds follow, as if they had been taken one by one. */
  takeAll({ seeds, totals, bitten }: SummedBatch): void {
    const [first] = seeds;
    let { unknown } = this.#totals;
    for (const seed of seeds) {
      if (seed.valid === 'unknown') unknown++;
      this.#keep(seed, this.#totals.seeds + seed.seed - (first?.seed ?? 0), unknown);
    }
    this.#add(totals, bitten);
  }

  /** `place`: how many seeds came before it; `unknown`: how many had no verdict up to it. */
  #keep(seed: SimulatedSeed, place: number, unknown: number): void {
    if (seed.valid === false) this.#invalid = true;
    const doubtful = seed.valid === 'unknown' && unknown <= KEPT_SEEDS;
    if (place < KEPT_SEEDS || doubtful || seed.valid === false) this.kept.push(seed);
  }

  #add(more: Readonly<Sums>, bitten: SimulatedSeed['bitten']): void {
    for (const name of SUMMED) this.#totals[name] += more[name];
    for (const kind in bitten) this.bitten[kind] = (this.bitten[kind] ?? 0) + (bitten[kind] ?? 0);
  }

  get totals(): Readonly<Sums> {
    return { ...this.#totals };
  }

  /** Kinds of which no fault had an effect in any seed, though some were asked for. */
  get toothless(): readonly string[] {
    return Object.keys(this.bitten).filter((kind) => this.bitten[kind] === 0);
  }

  /** The verdict on the whole. `asked`: each kind of fault must have had an effect somewhere. */
  judge(asked: boolean): { valid: Verdict['valid']; toothless: readonly string[] } {
    const { valid } = this;
    const toothless = asked ? this.toothless : [];
    return { valid: valid === true && toothless.length > 0 ? 'unknown' : valid, toothless };
  }

  /** The worst of all seeds; unknown where there is none. */
  get valid(): Verdict['valid'] {
    if (this.#invalid) return false;
    return this.#totals.seeds > 0 && this.#totals.unknown === 0 ? true : 'unknown';
  }
}
