/** Repeats the experiments of Figures 5 to 9 of the Hermes paper on real replicas. */
import { combineRounds, type Crash, measureCrash } from './crash.ts';
import { Lab, estimateSetupMs, estimateMeasurementMs, type BenchContext } from './lab.ts';
import type { Mix } from './mix.ts';
import { SCALING_WRITES, VALUE_SIZES, WRITE_RATIOS } from './paper.ts';
import type { FigureName, Row } from './row.ts';
import type { Store } from './store.ts';
import type { Subject } from './subject.ts';
import type { Load } from './turn.ts';

export interface FiguresPlan {
  /** The protocols compared in the paper. */
  readonly subjects: readonly Subject[];
  /** Third-party stores to compare with the first protocol. */
  readonly others: readonly Subject[];
  /** The base load. Each figure of the paper varies one of its parameters. */
  readonly load: Load;
  readonly rounds: number;
}

const NODES = 5;
const SIZES = [3, 7];
/** The cluster sizes at which third-party stores are compared with the first protocol. */
const EXTERNAL_SIZES = [3, 5];
const EXTERNAL_WRITES = [5, 50];
/** The request rates of Figure 6a, and of Figures 6b and 6c, as fractions of the slowest store's peak throughput. */
const RATE_FRACTIONS = [0.25, 0.5, 0.75];
const LATENCY_FRACTION = 0.5;
/** The measurement that finds that peak. */
const PROBE = { warmMs: 100, measureMs: 400 };
const CRASH = { warmMs: 1000, measureMs: 6000 };
/** Each round of Figure 9 needs a new cluster, so it has fewer rounds. */
const MAX_CRASH_ROUNDS = 3;

/** The stores that Figures 6b and 6c compare, and the store of Figures 8 and 9. */
const hasLatencyFigure = ({ name }: Subject): boolean => name === 'hermes' || name === 'craq';
const isHermes = ({ name }: Subject): boolean => name === 'hermes';

/** The size of the largest cluster, which determines each replica's CPU share. */
export const MAX_REPLICAS = Math.max(NODES, ...SIZES);

/** Estimates the duration of the benchmark, in ms. */
export function estimateFiguresMs({ subjects, others, load, rounds }: FiguresPlan): number {
  const rowMs = rounds * estimateMeasurementMs(load);
  const probeMs = estimateMeasurementMs(PROBE);
  const hermes = subjects.filter(isHermes);
  const sweep = 2 * WRITE_RATIOS.length;
  const loads = sweep + RATE_FRACTIONS.length + SIZES.length * SCALING_WRITES.length;
  const external = others.length === 0 ? [] : [...subjects.slice(0, 1), ...others];
  const crashMs = estimateSetupMs(hermes) + hermes.length * estimateMeasurementMs(CRASH);
  return (
    (1 + SIZES.length) * estimateSetupMs(subjects) +
    subjects.reduce((sum, { warmUpMs }) => sum + warmUpMs, 0) +
    subjects.length * (loads * rowMs + probeMs) +
    subjects.filter(hasLatencyFigure).length * sweep * (rowMs + probeMs) +
    hermes.length * VALUE_SIZES.length * rowMs +
    EXTERNAL_SIZES.length *
      (estimateSetupMs(external) + external.length * EXTERNAL_WRITES.length * rowMs) +
    Math.min(rounds, MAX_CRASH_ROUNDS) * crashMs
  );
}

export interface Figures {
  readonly rows: readonly Row[];
  readonly crashes: readonly Crash[];
  /** The measurements that failed, with their reasons. The other results are unaffected. */
  readonly missing: readonly string[];
}

export function paperFigures(plan: FiguresPlan, context: BenchContext): Promise<Figures> {
  return Lab.with(context, (lab) => new Experiments(lab, plan).run());
}

class Experiments {
  readonly #lab: Lab;
  readonly #plan: FiguresPlan;
  readonly #rows: Row[] = [];
  readonly #crashes: Crash[] = [];
  readonly #missing: string[] = [];

  constructor(lab: Lab, plan: FiguresPlan) {
    this.#lab = lab;
    this.#plan = plan;
  }

  async run(): Promise<Figures> {
    const { subjects, others, load } = this.#plan;
    const lab = this.#lab;
    await this.#attempt(`${NODES} replicas`, () =>
      lab.withStores(subjects, NODES, load, (stores) => this.#measureFiveReplicas(stores)),
    );
    for (const nodes of SIZES)
      await this.#attempt(`${nodes} replicas`, () =>
        lab.withStores(subjects, nodes, load, async (stores) => {
          for (const writes of SCALING_WRITES)
            await this.#measure(['7'], stores, this.#withMix({ writes }));
        }),
      );
    for (const nodes of others.length > 0 ? EXTERNAL_SIZES : [])
      await this.#attempt(`third-party stores on ${nodes} nodes`, () =>
        lab.withStores([...subjects.slice(0, 1), ...others], nodes, load, async (stores) => {
          for (const writes of EXTERNAL_WRITES)
            await this.#measure([], stores, this.#withMix({ writes }));
        }),
      );
    for (const subject of subjects.filter(isHermes))
      await this.#attempt('the failure of a replica', () => this.#measureFailure(subject));
    return { rows: this.#rows, crashes: this.#crashes, missing: this.#missing };
  }

  async #measureFiveReplicas(stores: readonly Store[]): Promise<void> {
    // Conflicts run code that the base load hardly reaches.
    for (const store of stores)
      await this.#lab.warmUp(store, this.#withMix({ writes: 20, chosen: 0.99 }));
    for (const writes of WRITE_RATIOS) {
      const figures: FigureName[] = SCALING_WRITES.includes(writes) ? ['5a', '7'] : ['5a'];
      await this.#measure(figures, stores, this.#withMix({ writes }));
    }
    for (const writes of WRITE_RATIOS)
      await this.#measure(['5b'], stores, this.#withMix({ writes, chosen: 0.99 }));
    await this.#measureLatency('6a', stores, { writes: 5 }, RATE_FRACTIONS);
    const pair = stores.filter(({ subject }) => hasLatencyFigure(subject));
    for (const writes of WRITE_RATIOS)
      await this.#measureLatency('6b', pair, { writes }, [LATENCY_FRACTION]);
    for (const writes of WRITE_RATIOS)
      await this.#measureLatency('6c', pair, { writes, chosen: 0.99 }, [LATENCY_FRACTION]);
    // This comes last, because it leaves large values in the store.
    const hermes = stores.filter(({ subject }) => isHermes(subject));
    for (const valueBytes of VALUE_SIZES)
      await this.#measure(['8'], hermes, this.#withMix({ writes: 100, valueBytes }));
  }

  /**
   * Offers all stores the same rates. A connection has one request in flight, because a read would otherwise wait for the
   * response to an earlier write. CPU is not limited, because the pauses of a throttled replica would dominate.
   */
  async #measureLatency(
    figure: FigureName,
    stores: readonly Store[],
    mix: Partial<Mix>,
    fractions: readonly number[],
  ): Promise<void> {
    const load = { ...this.#withMix(mix), depth: 1, cores: undefined };
    let peak = Infinity;
    for (const store of stores)
      peak = Math.min(peak, (await this.#lab.turn(store, { ...load, ...PROBE })).perSecond);
    for (const fraction of fractions) {
      const rate = Math.max(1, Math.round(fraction * peak));
      await this.#measure([figure], stores, { ...load, rate });
    }
  }

  async #measureFailure(subject: Subject): Promise<void> {
    const load = { ...this.#withMix({ writes: 5 }), ...CRASH };
    const rounds: Crash[] = [];
    while (rounds.length < Math.min(this.#plan.rounds, MAX_CRASH_ROUNDS))
      rounds.push(await measureCrash(this.#lab, subject, NODES, load, 'leader'));
    this.#crashes.push(combineRounds(rounds));
  }

  async #measure(figures: FigureName[], stores: readonly Store[], load: Load): Promise<void> {
    const rows = await this.#lab.rounds(stores, load, this.#plan.rounds);
    this.#rows.push(...rows.map((row) => ({ ...row, figures })));
  }

  #withMix(mix: Partial<Mix>): Load {
    const { load } = this.#plan;
    return { ...load, mix: { ...load.mix, ...mix } };
  }

  async #attempt(what: string, work: () => Promise<void>): Promise<void> {
    const { signal, progress } = this.#lab.context;
    try {
      await work();
    } catch (error) {
      signal.throwIfAborted();
      this.#missing.push(`${what}: ${(error as Error).message}`);
      progress(`skipped: ${this.#missing.at(-1)}`);
    }
  }
}
