/** The environment of a benchmark: its abort signal, its progress callback and its cgroup factory. */
import { availableParallelism } from 'node:os';
import { duration } from '../base/format.ts';
import { Generators } from './generators.ts';
import { removeTmpfsDirectory } from './tmpfs.ts';
import { formatMix } from './mix.ts';
import { type Row, buildRow } from './row.ts';
import { type CpuGroupFactory, Store } from './store.ts';
import type { Subject } from './subject.ts';
import { fillStore, type Load, takeTurn, type Turn } from './turn.ts';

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
 * The factor that slows the timers when several clusters take turns, because five idle replicas use a fifth of a core
 * on heartbeats alone. No request waits on a timer.
 */
const IDLE_TIME_SCALE = 5;
/** The approximate overhead of each turn, in ms. */
const TURN_OVERHEAD_MS = 150;

/** Estimates the time to start and warm up the stores, in ms. */
export function estimateSetupMs(subjects: readonly Subject[]): number {
  return subjects.reduce((sum, { warmUpMs }) => sum + OPEN_MS + warmUpMs, 0);
}
export function estimateTurnMs({ warmMs, measureMs }: Pick<Load, 'warmMs' | 'measureMs'>): number {
  return warmMs + measureMs + TURN_OVERHEAD_MS;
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
    const timeScale = subjects.length > 1 ? IDLE_TIME_SCALE : 1;
    try {
      for (const subject of subjects) {
        this.context.progress(`${subject.name}: starting ${nodes} replicas and loading keys`);
        const { makeGroup, signal } = this.context;
        const store = await Store.open(subject, nodes, makeGroup, signal, timeScale);
        stores.push(store);
        await this.#prepare(store, load);
      }
      return await work(stores);
    } finally {
      await Promise.all(stores.map((store) => store.stop()));
    }
  }

  /**
   * Measures one turn. If the generators were the bottleneck, adds one and repeats the turn, unless `onStart` is given,
   * because it may have changed the store.
   */
  async turn(store: Store, load: Load, onStart?: () => void): Promise<Turn> {
    for (;;) {
      const turn = await takeTurn(store, load, this.#generators, this.context.signal, onStart);
      const enough = turn.limit !== 'generators' || this.#generators.count >= MAX_GENERATORS;
      if (enough || onStart !== undefined) return turn;
      this.context.progress(
        'the load generators were saturated; adding one and repeating the turn',
      );
      this.#generators.add();
    }
  }

  /** Measures the stores in turn for several rounds and returns one row per store. */
  async rounds(stores: readonly Store[], load: Load, rounds: number): Promise<readonly Row[]> {
    const turns = stores.map((): Turn[] => []);
    for (let round = 1; round <= rounds; round++)
      for (const [i, store] of stores.entries()) {
        const turn = await this.turn(store, load);
        turns[i]?.push(turn);
        const rate = `${Math.round(turn.perSecond)} ops/s, p99 ${duration(turn.p99Ms)}`;
        const what = `${store.subject.name}: ${formatMix(load.mix)}`;
        this.context.progress(`${what}, round ${round} of ${rounds}: ${rate}`);
      }
    return stores.map(({ subject, nodes }, i) =>
      buildRow(this.#session, subject, nodes.length, load, turns[i] as Turn[]),
    );
  }

  /** Loads the keys and runs one unthrottled turn to warm up the store's JIT compiler. */
  async #prepare(store: Store, load: Load): Promise<void> {
    await fillStore(store, load, this.#generators, this.context.signal);
    const measureMs = store.subject.warmUpMs;
    const unthrottled = { cores: undefined, rate: undefined, warmMs: 0, measureMs };
    await this.turn(store, { ...load, ...unthrottled });
  }
}
