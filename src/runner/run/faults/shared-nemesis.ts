/** Executes one fault schedule for several concurrent runs on a cluster, and records it in the history of each. */
import type { Fault } from '../../../nemesis/fault.ts';
import type { DiskCoverage } from '../../../nemesis/disk-coverage.ts';
import type { System } from '../../../cluster/system.ts';
import { NemesisRun, type NemesisRunOptions } from './nemesis-run.ts';

/** The nemesis as a runner uses it. */
export interface RunNemesis extends Pick<
  NemesisRun,
  | 'records'
  | 'listActive'
  | 'listOmitted'
  | 'onLoadDone'
  | 'diskSteps'
  | 'explains'
  | 'damaged'
  | 'start'
  | 'observe'
  | 'suspend'
  | 'stop'
  | 'abandon'
> {
  /** Resolves when all runs are ready to start, so that their clocks agree with the times of the faults. */
  ready?(): Promise<void>;
  /** Whether a `SharedNemesis` executes the faults. */
  readonly isShared?: boolean;
  /** Only a run that has the cluster to itself ends by coverage. */
  readonly coverage?: NemesisRun['coverage'];
  describeWait?: NemesisRun['describeWait'];
  /** Whether another run observes the cluster on behalf of this one. */
  readonly isFollower?: boolean;
  /** Whether other runs use the cluster at the same time. */
  readonly hasOtherRuns?: boolean;
}

export class SharedNemesis {
  readonly #nemesis: NemesisRun;
  readonly #runs = new Map<number, NemesisRunOptions>();
  readonly #runCount: number;
  readonly #unready: Set<number>;
  /** The runs whose load has not ended. */
  readonly #loading: Set<number>;
  readonly #ready = Promise.withResolvers<void>();
  #started = false;
  #done = false;

  /** The runs are numbered from 0. Only the operations of the first one trigger and end faults. */
  constructor(system: System, faults: readonly Fault[], runs: number, earlierSteps?: DiskCoverage) {
    this.#runCount = runs;
    this.#unready = new Set(Array(runs).keys());
    this.#loading = new Set(this.#unready);
    this.#nemesis = new NemesisRun({
      system,
      faults,
      earlierSteps,
      retries: false,
      service: {
        isDown: () =>
          this.#loading.size > 0 &&
          this.#loading.values().every((run) => this.#runs.get(run)?.service?.isDown()),
        probe: () => this.#runs.forEach((run) => run.service?.probe()),
      },
      recorder: {
        nemesis: (f, value) => this.#runs.forEach((run) => run.recorder.nemesis(f, value)),
      },
      onDue: (fault) => this.#runs.forEach((run) => run.onDue?.(fault)),
      onSkip: (fault) => this.#runs.forEach((run) => run.onSkip?.(fault)),
      onChange: (record, phase) => this.#runs.forEach((run) => run.onChange?.(record, phase)),
      onDone: () => {
        this.#done = true;
        this.#runs.forEach((run) => run.onDone());
      },
    });
  }

  /** Whether every fault that found a target has been healed without an error. */
  get isHealed(): boolean {
    return (
      this.#done &&
      this.#nemesis.records.every(
        ({ error, nodes, links }) => error === undefined || nodes.length + links.length === 0,
      )
    );
  }

  join(run: number, options: NemesisRunOptions): RunNemesis {
    const nemesis = this.#nemesis;
    this.#runs.set(run, options);
    if (this.#done) queueMicrotask(options.onDone);
    return {
      get records() {
        return nemesis.records;
      },
      listActive: () => nemesis.listActive(),
      listOmitted: () => nemesis.listOmitted(),
      onLoadDone: () => {
        if (this.#loading.delete(run) && this.#loading.size === 0) nemesis.onLoadDone();
      },
      get diskSteps() {
        return nemesis.diskSteps;
      },
      isShared: true,
      isFollower: run > 0,
      hasOtherRuns: this.#runCount > 1,
      explains: (node) => nemesis.explains(node),
      damaged: (node) => nemesis.damaged(node),
      observe: (event, access) => (run === 0 ? nemesis.observe(event, access) : undefined),
      ready: () => this.#arrive(run),
      start: (nowNs, fromNs) => {
        if (!this.#started) nemesis.start(nowNs, fromNs);
        this.#started = true;
      },
      suspend: () => nemesis.suspend(),
      stop: () => this.stop(),
      abandon: () => this.leave(run),
    };
  }

  /** Removes a run that has ended, so that the others do not wait for it. It is idempotent. */
  leave(run: number): void {
    this.#runs.delete(run);
    this.#loading.delete(run);
    void this.#arrive(run);
  }

  /** Stops injecting faults and heals the active ones. */
  stop(): void {
    this.#nemesis.stop();
  }

  #arrive(run: number): Promise<void> {
    this.#unready.delete(run);
    if (this.#unready.size === 0) this.#ready.resolve();
    return this.#ready.promise;
  }
}
