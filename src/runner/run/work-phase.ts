/** The phase of a run in which the load and the faults are active, from an extension's opening until they have all ended. */
import type { System } from '../../cluster/system.ts';
import { endsWithFaults, type Plan } from '../plan/plan.ts';
import type { ScheduleShortfall } from '../requirements/required-service.ts';
import type { RunNemesis } from './faults/shared-nemesis.ts';
import type { Load } from './load/load.ts';
import type { RunClock } from './run-clock.ts';
import type { RunExtension } from './run-extension.ts';
import { isInEpisode } from '../../nemesis/timing-access.ts';

export interface WorkOptions {
  readonly plan: Plan;
  readonly system: System;
  readonly clock: RunClock;
  readonly extensions: readonly RunExtension[];
  readonly load: Load;
  readonly nemesis: RunNemesis;
  /** Called once the work has ended, unless it was abandoned. */
  onEnd(): void;
  /** Ends the run because an extension's phase has thrown. */
  abort(error: Error): void;
}

type Part = 'extension' | 'clients' | 'nemesis';

const MS = 1e6;
/** The grace period after the clients' timeout. An operation that is still in flight then is left incomplete. */
const LINGER_NS = 3000 * MS;
/** A response that a fault has delayed arrives within this time of its healing, unless the request was lost. */
const DRAIN_NS = 1500 * MS;
/** How much longer a run waits for a fault whose injection has begun. */
const INJECTION_NS = 30_000 * MS;
const POLL_NS = 200 * MS;
/** How long the load continues after a schedule whose length is not known in advance. */
const FINAL_LOAD_NS = 2000 * MS;

export class WorkPhase {
  readonly #options: WorkOptions;
  readonly #faultsStarted = Promise.withResolvers<void>();
  readonly #unfinished = new Set<Part>(['clients', 'nemesis']);
  #state: 'running' | 'stopping' | 'ended' = 'running';
  /** The first reason for which the work ended early. */
  #cause: ScheduleShortfall['cause'];

  constructor(options: WorkOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#state === 'running';
  }

  get faultsStarted(): Promise<void> {
    return this.#faultsStarted.promise;
  }

  start(): void {
    const { extensions, load } = this.#options;
    const opening = extensions.find((each) => each.open);
    if (opening !== undefined) return this.#awaitExtension(this.#open(opening));
    load.clients.start();
    this.#startFaults(0);
  }

  /** Starts no further operation or fault, and ends once those in progress have ended or timed out. */
  stop(cause?: ScheduleShortfall['cause']): void {
    if (this.#state === 'ended') return;
    const { system, plan, extensions, load, nemesis } = this.#options;
    if (this.isRunning) this.#cause ??= cause;
    this.#state = 'stopping';
    load.clients.stop();
    nemesis.stop();
    for (const extension of extensions) void extension.stopLoad?.();
    if (load.own !== undefined) return this.#endIfFinished();
    const lingerNs = plan.clients.timeoutMs * MS + LINGER_NS;
    system.at(system.nowNs() + lingerNs, () => this.#endAfterInjections(INJECTION_NS));
  }

  /** Ends at once, without healing the faults. */
  abandon(): void {
    this.#state = 'ended';
    this.#options.load.clients.close();
    this.#options.nemesis.abandon();
  }

  /** Calls `done` once no fault is being injected, because only then can every fault be healed. */
  awaitInjections(done: () => void): void {
    const { system } = this.#options;
    if (this.#state === 'ended' || !this.#isInjecting()) return done();
    system.at(system.nowNs() + POLL_NS, () => this.awaitInjections(done));
  }

  onLoadDone(): void {
    const { plan, load, nemesis } = this.#options;
    // Explicit operations may precede their faults on purpose, and a load that drives itself has no clients here.
    if (plan.operations === undefined && !load.own?.isSelfDriven) nemesis.onLoadDone();
    if (this.isRunning) this.#cause ??= 'load';
    this.#finish('clients');
  }

  onFaultsDone(): void {
    const { system, plan, load } = this.#options;
    if (endsWithFaults(plan)) system.at(system.nowNs() + FINAL_LOAD_NS, () => this.#endLoad());
    load.clients.onFaultsDone();
    this.#finish('nemesis');
    if (this.#mayDrainEarly()) this.#drain();
  }

  /** A schedule with fixed times fills the time limit, so it need not have ended by then. */
  measureShortfall(): Omit<ScheduleShortfall, 'delayMs'> {
    const { nemesis } = this.#options;
    const cause = this.#cause;
    const unstarted = nemesis.records.filter(({ startNs }) => startNs === undefined);
    return {
      cause,
      omitted:
        cause === 'outage'
          ? unstarted.length
          : nemesis.listOmitted().filter(({ fault }) => cause !== 'time' || isInEpisode(fault))
              .length,
      idle: nemesis.records.filter(({ idle }) => idle).length,
      error: unstarted.find(({ error }) => error)?.error,
    };
  }

  async #open(extension: RunExtension): Promise<void> {
    const { clock, plan, load } = this.#options;
    await extension.open?.();
    if (!this.isRunning) return;
    const disturbLoad = this.#findDisturbance();
    const loadNs = clock.nowNs();
    if (disturbLoad === undefined) load.clients.start();
    else await load.clients.startEarly(disturbLoad);
    // The load so far replaces the one that was planned before the first fault.
    const leadNs = plan.faults.reduce((ns, { atNs }) => Math.min(ns, atNs), clock.nowNs() - loadNs);
    if (this.isRunning) this.#startFaults(clock.nowNs(), leadNs);
  }

  #startFaults(nowNs: number, leadNs = 0): void {
    const { system, plan, clock, nemesis } = this.#options;
    nemesis.start(nowNs, nowNs - leadNs);
    this.#faultsStarted.resolve();
    system.at(clock.systemNs(nowNs + plan.timeLimitMs * MS), () => this.stop('time'));
  }

  /** Ends a run whose length is that of its faults. */
  #endLoad(): void {
    const disturbLoad = this.#findDisturbance();
    if (disturbLoad === undefined || !this.isRunning) this.stop();
    else this.#awaitExtension(disturbLoad().then(() => this.stop()));
  }

  /** A user's operation may take long without any fault, and `--max-outage` measures the whole wait for a response. */
  #mayDrainEarly(): boolean {
    const { plan, load } = this.#options;
    const { workload, clients, timing } = plan;
    if (load.own !== undefined || workload.module !== undefined || workload.isTest) return false;
    if (plan.sim !== undefined || plan.faults.length === 0) return false;
    return plan.maxOutageMs === undefined && clients.timeoutMs * MS > DRAIN_NS * timing.scale;
  }

  /** Leaves the last operations indeterminate without waiting for their timeout, which is as long as a failover. */
  #drain(): void {
    const { system, plan, load } = this.#options;
    if (this.#state === 'ended') return;
    if (!load.clients.isSpent) return void system.at(system.nowNs() + POLL_NS, () => this.#drain());
    system.at(system.nowNs() + DRAIN_NS * plan.timing.scale, () => {
      if (this.#state !== 'ended' && this.#unfinished.has('clients')) this.onLoadDone();
    });
  }

  /** The extension that disturbs the load need not be the one that opens the run. */
  #findDisturbance(): RunExtension['disturbLoad'] {
    return this.#options.extensions.find((each) => each.disturbLoad)?.disturbLoad;
  }

  #awaitExtension(work: Promise<void>): void {
    this.#unfinished.add('extension');
    work.then(() => this.#finish('extension'), this.#options.abort);
  }

  /**
   * A busy container engine may still be injecting a fault, which would otherwise count as ineffective. The final checks
   * also need the original members.
   */
  #endAfterInjections(leftNs: number): void {
    const { system, plan, nemesis } = this.#options;
    const isRestoring = nemesis.records.some(
      ({ fault, endNs, stopNs }) =>
        fault.kind === 'member' && endNs !== undefined && stopNs === undefined,
    );
    const isBusy = this.#isInjecting() || isRestoring || this.#unfinished.has('extension');
    if (!isBusy || leftNs <= 0 || plan.sim !== undefined) return this.#end();
    system.at(system.nowNs() + POLL_NS, () => this.#endAfterInjections(leftNs - POLL_NS));
  }

  #isInjecting(): boolean {
    return this.#options.nemesis.listActive().some(({ endNs }) => endNs === undefined);
  }

  #finish(part: Part): void {
    this.#unfinished.delete(part);
    this.#endIfFinished();
  }

  #endIfFinished(): void {
    const hasLoad = this.#options.load.own?.isSelfDriven === true && this.isRunning;
    if (this.#unfinished.size === 0 && !hasLoad) this.#end();
  }

  #end(): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#options.onEnd();
  }
}
