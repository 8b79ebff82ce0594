/** The environment of a benchmark: its abort signal, its progress callback and its cgroup factory. */
import { availableParallelism } from 'node:os';
import { duration } from '../base/format.ts';
import { regionTimeScale } from '../cluster/regions/regions.ts';
import { Generators } from './generators.ts';
import { removeTmpfsDirectory } from './tmpfs.ts';
import { formatMix } from './mix.ts';
import { type Row, buildRow } from './row.ts';
import { type CpuGroupFactory, Store } from './store.ts';
import type { Subject } from './subject.ts';
import { fillStore, type Load, measureOnce, type Turn } from './turn.ts';

export interface BenchContext {
  readonly signal: AbortSignal;
  /** Receives a progress message for each step. */
  readonly progress: (text: string) => void;
  readonly makeGroup: CpuGroupFactory;
}

/** The maximum number of generators, which is enough to saturate any store running on the remaining cores. */
const MAX_GENERATORS = Math.max(1, Math.floor(availableParallelism() / 2));

/** The approximate time to start a cluster and load its keys, in ms. */
const OPEN_MS = 5_000;
/**
 * The factor by which protocol timers are slowed when several clusters run side by side, because five idle replicas use
 * a fifth of a core on heartbeats alone. No request waits on a timer.
 */
const IDLE_TIME_SCALE = 5;
/** The approximate overhead of each measurement, in ms. */
const MEASUREMENT_OVERHEAD_MS = 150;

/** Estimates the time to start and warm up the stores, in ms. */
export function estimateSetupMs(subjects: readonly Subject[]): number {
  return subjects.reduce((sum, { warmUpMs }) => sum + OPEN_MS + warmUpMs, 0);
}
export function estimateMeasurementMs({
  warmMs,
  measureMs,
}: Pick<Load, 'warmMs' | 'measureMs'>): number {
  return warmMs + measureMs + MEASUREMENT_OVERHEAD_MS;
}

export class Lab {
  readonly context: BenchContext;
  readonly #generators = new Generators();
  #session = 0;

  private constructor(context: BenchContext) {
    this.context = context;
    this.#generators.add();
  }

  static async with<T>(context: BenchContext, work: (lab: Lab) => Promise<T>): Promise<T> {
    const lab = new Lab(context);
    try {
      return await work(lab);
    } finally {
      lab.#generators.stop();
      removeTmpfsDirectory();
    }
  }

  /** Starts and loads a cluster for each subject, runs `work`, and destroys the clusters. */
  async withStores<T>(
    subjects: readonly Subject[],
    nodes: number,
    load: Load,
    work: (stores: readonly Store[]) => Promise<T>,
  ): Promise<T> {
    const stores: Store[] = [];
    this.#session++;
    const { regions } = load;
    const timeScale = Math.max(subjects.length > 1 ? IDLE_TIME_SCALE : 1, regionTimeScale(regions));
    try {
      for (const subject of subjects) {
        this.context.progress(`${subject.name}: starting ${nodes} replicas and loading keys`);
        const { makeGroup, signal } = this.context;
        const store = await Store.open(subject, { nodes, timeScale, regions }, makeGroup, signal);
        stores.push(store);
        await fillStore(store, load, this.#generators, signal);
        await this.warmUp(store, load);
      }
      return await work(stores);
    } finally {
      await Promise.all(stores.map((store) => store.stop()));
    }
  }

  /**
   * Measures one store once. If the load generators were the bottleneck, adds one and measures again, unless `onStart`
   * is given, because that callback may have changed the store.
   */
  async turn(store: Store, load: Load, onStart?: () => void): Promise<Turn> {
    for (;;) {
      const measurement = await measureOnce(
        store,
        load,
        this.#generators,
        this.context.signal,
        onStart,
      );
      const hasEnoughGenerators =
        measurement.limit !== 'generators' || this.#generators.count >= MAX_GENERATORS;
      if (hasEnoughGenerators || onStart !== undefined) return measurement;
      this.context.progress(
        'the load generators were saturated; adding one and repeating the measurement',
      );
      this.#generators.add();
    }
  }

  /** Measures each store once per round, and returns one result row per store. */
  async rounds(stores: readonly Store[], load: Load, rounds: number): Promise<readonly Row[]> {
    const measurements = stores.map((): Turn[] => []);
    for (let round = 1; round <= rounds; round++)
      for (const [i, store] of stores.entries()) {
        const measurement = await this.turn(store, load);
        measurements[i]?.push(measurement);
        const rate = `${Math.round(measurement.perSecond)} ops/s, p99 ${duration(measurement.p99Ms)}`;
        const label = `${store.subject.name}: ${formatMix(load.mix)}`;
        this.context.progress(`${label}, round ${round} of ${rounds}: ${rate}`);
      }
    return stores.map(({ subject, nodes }, i) =>
      buildRow(this.#session, subject, nodes.length, load, measurements[i] as Turn[]),
    );
  }

  /** Applies a load once without a CPU limit, because the store's JIT compiler would use up a small share. */
  async warmUp(store: Store, load: Load): Promise<void> {
    const measureMs = store.subject.warmUpMs;
    const unthrottled = { cores: undefined, rate: undefined, warmMs: 0, measureMs };
    await this.turn(store, { ...load, ...unthrottled });
  }
}
