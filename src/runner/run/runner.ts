/**
 * Takes an open system through the phases of one run. It uses only the system's clock and callbacks, so that a simulated
 * run is deterministic and takes no extra turns of the event loop.
 */
import {
  describeError,
  isProgrammingError,
  targetError,
  WorkloadError,
} from '../../base/client-error.ts';
import type { NodeName } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { OnlineChecker } from '../../checkers/online/online-checker.ts';
import type { System, SystemEvent } from '../../cluster/system.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import { killsNodes } from '../../nemesis/constraints.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import { injectWithSurge } from '../clients/surge.ts';
import type { Access } from '../clients/updates.ts';
import type { Workload } from '../clients/workload.ts';
import { WAIT_FAILOVERS } from '../../nemesis/schedules/episode-options.ts';
import type { Obligation } from '../requirements/requirement.ts';
import type { ScheduleShortfall } from '../requirements/required-service.ts';
import { endsWithFaults, type Plan } from '../plan/plan.ts';
import { BackgroundMaintenance } from './episodes/background-maintenance.ts';
import { ClusterMonitor, type MonitoredRun } from './monitor/cluster-monitor.ts';
import { countUpdates } from './load/count-updates.ts';
import { excuseDamagedNodes } from './verdict/damaged-nodes.ts';
import { EpisodeComparison } from './episodes/episode-comparison.ts';
import { addEpisodes } from './episodes/episodes.ts';
import { estimateRestartMs, FinalPhases } from './final/final-phases.ts';
import { FinalTour } from './final/final-partitions.ts';
import { initialCheck, type WrongResponse } from './start/initial-check.ts';
import { Load } from './load/load.ts';
import { ManualFaults } from './faults/manual-faults.ts';
import { findOutage } from './outages/long-outage.ts';
import { discountIdle, type FaultRecord } from './faults/fault-record.ts';
import { NemesisRun, type NemesisRunOptions } from './faults/nemesis-run.ts';
import type { RunClock } from './run-clock.ts';
import type { Injector, RunControls, RunExtension } from './run-extension.ts';
import type { OnlineViolation, Phase, Progress, RunRecord } from './run-record.ts';
import { ServiceWatch } from './outages/service-watch.ts';
import type { RunNemesis } from './faults/shared-nemesis.ts';

export interface RunnerOptions
  extends Pick<NemesisRunOptions, 'earlierSteps'>, Pick<MonitoredRun, 'acceptCrash'> {
  readonly plan: Plan;
  readonly system: System;
  readonly workload: Workload;
  readonly extensions?: readonly RunExtension[];
  /** The run's clock, which is reset to 0 just before the first operation. */
  readonly clock: RunClock;
  /** The history recorder, which must take its timestamps from `clock`. */
  readonly recorder: Recorder;
  /** The online checker, which receives each client event as it is recorded. */
  readonly onlineChecker?: OnlineChecker | undefined;
  /** The limitations of the plan, which are repeated in the notes of the result. */
  readonly warnings?: readonly string[];
  /** Whether each key is replicated independently, so that the final write shows nothing about the other keys. */
  readonly independentKeys?: boolean | undefined;
  /** Stops the workload and the faults once the online checker finds a violation. */
  readonly stopOnViolation?: boolean | undefined;
  /** Replaces the run's own nemesis with one that concurrent runs share. */
  readonly createNemesis?: ((options: NemesisRunOptions) => RunNemesis) | undefined;
  /** Receives the lines of `events.jsonl`. */
  readonly sample?: (line: Readonly<Record<string, unknown>>) => void;
  /** Called once at the start, with a function that returns the current progress. */
  readonly onProgress?: (look: () => Progress) => void;
  /** Called for the first violation, as soon as it is found. */
  readonly onViolation?: (seen: OnlineViolation) => void;
  readonly onAnnouncement?: (lines: readonly string[]) => void;
  /** Called if an operation of the initial check got no response. */
  readonly onUnconfirmed?: () => void;
}

/** A phase calls `next` when it is complete. */
type Step = (next: () => void) => void;

type Part = 'extension' | 'clients' | 'nemesis';

const MS = 1e6;
/** The grace period after the clients' timeout. An operation that is still in flight then is left incomplete. */
const LINGER_NS = 3000 * MS;
/** How much longer a run waits for a fault whose injection has begun. */
const INJECTION_NS = 30_000 * MS;
const SETTLE_NS = 200 * MS;
/** After an interruption, the operations in flight and the final checks get this long. */
const INTERRUPTION_NS = 5000 * MS;
/** How long the load continues after a schedule whose length is not known in advance. */
const FINAL_LOAD_NS = 2000 * MS;
/** How long the clients may fail to connect before the first one has. */
const NO_CLIENT_NS = 20_000 * MS;

const FINAL_CHECKS: Obligation = {
  name: 'the final checks',
  level: 'requested',
  reason: 'time',
  problem: 'The run was interrupted before its final checks were complete',
  remedy: 'let the run finish',
};

/** A pass is weak if one outage has held back the faults for this share of the time limit. */
const MAX_DELAY_SHARE = 0.25;

export class Runner {
  readonly #options: RunnerOptions;
  readonly #extensions: readonly RunExtension[];
  readonly #load: Load;
  readonly #injector: Injector;
  readonly #nemesis: RunNemesis;
  readonly #manualFaults: ManualFaults;
  readonly #service: ServiceWatch;
  /** It is absent if the run does not require the system to serve during its faults. */
  readonly #outageLimitMs: number | undefined;
  readonly #maintenance: BackgroundMaintenance;
  readonly #monitor: ClusterMonitor;
  readonly #finalPhases: FinalPhases;
  readonly #tour: FinalTour | undefined;
  readonly #comparison: EpisodeComparison | undefined;
  readonly #notes: string[];
  readonly #createdNs: number;
  readonly #ended = Promise.withResolvers<RunRecord>();
  /** The parts of the work that have not finished. */
  readonly #working = new Set<Part>(['clients', 'nemesis']);
  #phase: Phase = 'working';
  /** The system time at which the latest fault was healed. */
  #healedNs = 0;
  #isStopping = false;
  #isInterrupted = false;
  #isCutShort = false;
  /** The longest outage for which a fault has waited. */
  #delayMs = 0;
  #endCause: ScheduleShortfall['cause'];
  #isStoppedByViolation = false;
  #violation: OnlineViolation | undefined;
  #wrongResponse: WrongResponse | undefined;
  #mistake: Error | undefined;

  constructor(options: RunnerOptions) {
    const { extensions = [], warnings = [] } = options;
    this.#options = options;
    this.#extensions = extensions;
    this.#notes = [...warnings];
    this.#createdNs = options.system.nowNs();
    this.#load = new Load({
      ...options,
      extensions,
      isFaulty: () => this.#isFaulty(),
      onEvent: (event, access, invocation) => this.#onOperation(event, access, invocation),
      estimate: () => this.#nemesis.coverage?.advance() ?? { share: 1, leftNs: 0 },
      onDone: () => {
        // Explicit operations may precede their faults on purpose, and a load that drives itself has no clients here.
        if (options.plan.operations === undefined && !this.#load.own?.isSelfDriven)
          this.#nemesis.onLoadDone();
        if (!this.#isStopping) this.#endCause ??= 'load';
        this.#onWorkDone('clients');
      },
      onMistake: (error) => this.#abort(error),
    });
    const { system, plan, clock } = options;
    this.#manualFaults = new ManualFaults(options, (record, phase) => {
      this.#sampleFault(record, phase);
      if (phase === 'stop') this.#service.onHealed(record);
    });
    this.#service = new ServiceWatch(
      plan,
      () => clock.nowNs(),
      () => [...this.#nemesis.listActive(), ...this.#manualFaults.listActive()],
    );
    if (plan.operations === undefined && this.#load.own === undefined)
      this.#outageLimitMs = plan.outageLimitMs && plan.outageLimitMs + estimateRestartMs(system);
    this.#injector = extensions.reduce<Injector>(
      (inner, each) => each.wrapInjector?.(inner) ?? inner,
      {
        inject: (fault, done) => system.inject(fault, done),
        undo: (id, done) => system.undo(id, done),
      },
    );
    this.#nemesis = this.#createNemesis();
    this.#maintenance = new BackgroundMaintenance({
      system,
      names: this.#nemesis.isFollower === true ? [] : (plan.maintenance ?? []),
      random: random(plan.seed).split('background maintenance'),
      listActiveFaults: () => this.#nemesis.listActive(),
      onCall: (call) => this.#sample({ type: 'maintenance', ...call }),
    });
    const run = {
      ...options,
      isDone: () => this.#phase === 'done',
      note: (text: string) => void this.#notes.push(text),
    };
    this.#monitor = new ClusterMonitor({
      ...run,
      nemesis: this.#nemesis,
      hasOperations: () => this.#load.tally.invoked > 0,
      sample: (line) => this.#sample(line),
      stopWork: (cause) => this.#stopWork(cause),
      giveUp: () => this.#giveUp(),
    });
    this.#tour = this.#nemesis.hasOtherRuns === true ? undefined : this.#createTour();
    this.#comparison = this.#createComparison();
    this.#finalPhases = new FinalPhases({
      ...run,
      tour: this.#tour,
      load: this.#load,
      monitor: this.#monitor,
      listRestarted: () => this.#listRestarted(),
      enter: (phase) => this.#enter(phase),
    });
  }

  /**
   * Runs to the end, and returns what went wrong as part of the result. It rejects only for a mistake in the user's
   * code.
   */
  async run(): Promise<RunRecord> {
    const { system, plan } = this.#options;
    system.onEvent((event) => this.#onSystemEvent(event));
    // Ending the run cancels the timers that the initial check waits for.
    if (plan.initialCheck !== undefined)
      await Promise.race([this.#checkClient(plan.initialCheck), this.#ended.promise]);
    if (this.#nemesis.ready !== undefined) await this.#nemesis.ready();
    if (plan.initialCheck === undefined || !this.#isStopping) this.#start();
    const running = system.run();
    const runRecord = await this.#ended.promise;
    await running;
    if (this.#mistake !== undefined) throw this.#mistake;
    return runRecord;
  }

  /** Stops the workload and the faults early, and gives the final checks a few seconds or their whole time. It is idempotent. */
  interrupt(completesChecks: boolean = false): void {
    if (this.#phase === 'done') return;
    const { system, plan } = this.#options;
    this.#isInterrupted = true;
    this.#stopWork('interruption');
    // A simulated wait takes no time.
    if (completesChecks || plan.sim !== undefined) return;
    system.at(system.nowNs() + INTERRUPTION_NS, () => this.#cutShort());
  }

  /** Ends whatever wait is in progress. A fault can be healed only once its injection is complete. */
  #cutShort(): void {
    const { system } = this.#options;
    if (this.#phase === 'done') return;
    if (this.#phase === 'working' && this.#isInjecting())
      return void system.at(system.nowNs() + SETTLE_NS, () => this.#cutShort());
    this.#isCutShort = true;
    this.#giveUp();
  }

  /** The phases that follow the work. */
  #endWork(): void {
    if (this.#phase !== 'working') return;
    this.#perform([
      (next) => this.#heal(next),
      (next) => this.#maintenance.stop(next),
      (next) => this.#finalPhases.awaitRecovery(next),
      (next) => this.#inspect(next),
      (next) => this.#finalPhases.makeTour(next),
      ...this.#extensions.flatMap((each) => each.conclude?.bind(each) ?? []),
      () => this.#finish(),
    ]);
  }

  /** Performs the steps in turn, unless the run ends early. */
  #perform([step, ...rest]: readonly Step[]): void {
    if (this.#phase !== 'done') step?.(() => this.#perform(rest));
  }

  async #checkClient({ operations, timeoutMs }: NonNullable<Plan['initialCheck']>): Promise<void> {
    const { system, recorder } = this.#options;
    const { wrong, notes } = await initialCheck({
      system,
      nodes: system.nodes,
      header: recorder.history.header,
      operations,
      timeoutNs: timeoutMs * MS,
      isCancelled: () => this.#isStopping,
    });
    if (this.#isStopping) return;
    this.#notes.push(...notes);
    if (notes.length > 0) this.#options.onUnconfirmed?.();
    this.#wrongResponse = wrong;
    if (wrong !== undefined) this.#giveUp();
  }

  #start(): void {
    const { plan, clock } = this.#options;
    clock.begin();
    this.#manualFaults.start();
    this.#options.onProgress?.(() => this.#progress());
    this.#monitor.start(plan.faults.length > 0);
    for (const extension of this.#extensions) extension.start?.(this.#createControls());
    const opening = this.#extensions.find((each) => each.open);
    if (opening !== undefined) return this.#awaitExtension(this.#open(opening));
    this.#load.clients.start();
    this.#startFaults(0);
  }

  async #open(extension: RunExtension): Promise<void> {
    const { clients } = this.#load;
    await extension.open?.();
    if (this.#isStopping) return;
    const { clock, plan } = this.#options;
    const disturbLoad = this.#findDisturbance();
    const loadNs = clock.nowNs();
    if (disturbLoad === undefined) clients.start();
    else await clients.startEarly(disturbLoad);
    // The load so far replaces the one that was planned before the first fault.
    const leadNs = plan.faults.reduce((ns, { atNs }) => Math.min(ns, atNs), clock.nowNs() - loadNs);
    if (!this.#isStopping) this.#startFaults(clock.nowNs(), leadNs);
  }

  /** Ends a run whose length is that of its faults. */
  #endLoad(): void {
    const disturbLoad = this.#findDisturbance();
    if (disturbLoad === undefined || this.#isStopping) this.#stopWork();
    else this.#awaitExtension(disturbLoad().then(() => this.#stopWork()));
  }

  /** The extension that disturbs the load need not be the one that opens the run. */
  #findDisturbance(): RunExtension['disturbLoad'] {
    return this.#extensions.find((each) => each.disturbLoad)?.disturbLoad;
  }

  #awaitExtension(work: Promise<void>): void {
    this.#working.add('extension');
    work.then(
      () => this.#onWorkDone('extension'),
      (error: Error) => this.#abort(error),
    );
  }

  #startFaults(nowNs: number, leadNs = 0): void {
    const { system, plan, clock } = this.#options;
    this.#nemesis.start(nowNs, nowNs - leadNs);
    this.#maintenance.start();
    system.at(clock.systemNs(nowNs + plan.timeLimitMs * MS), () => this.#stopWork('time'));
  }

  #stopWork(cause?: ScheduleShortfall['cause']): void {
    if (this.#phase !== 'working') return;
    const { system, plan } = this.#options;
    if (!this.#isStopping) this.#endCause ??= cause;
    this.#isStopping = true;
    this.#load.clients.stop();
    this.#nemesis.stop();
    for (const extension of this.#extensions) extension.stopLoad?.();
    if (this.#load.own !== undefined) return this.#endWorkIfDone();
    const lingerNs = plan.clients.timeoutMs * MS + LINGER_NS;
    system.at(system.nowNs() + lingerNs, () => this.#endWorkAfterInjections(INJECTION_NS));
  }

  /**
   * A busy container engine may still be injecting a fault, which would otherwise count as ineffective. The final checks
   * also need the original members.
   */
  #endWorkAfterInjections(leftNs: number): void {
    const { system, plan } = this.#options;
    const isRestoring = this.#nemesis.records.some(
      ({ fault, endNs, stopNs }) =>
        fault.kind === 'member' && endNs !== undefined && stopNs === undefined,
    );
    const isBusy = this.#isInjecting() || isRestoring || this.#working.has('extension');
    if (!isBusy || leftNs <= 0 || plan.sim !== undefined) return this.#endWork();
    system.at(system.nowNs() + SETTLE_NS, () => this.#endWorkAfterInjections(leftNs - SETTLE_NS));
  }

  #isInjecting(): boolean {
    return this.#nemesis.listActive().some(({ endNs }) => endNs === undefined);
  }

  #onWorkDone(part: Part): void {
    this.#working.delete(part);
    this.#endWorkIfDone();
  }

  #endWorkIfDone(): void {
    const hasLoad = this.#load.own?.isSelfDriven === true && !this.#isStopping;
    if (this.#working.size === 0 && !hasLoad) this.#endWork();
  }

  #heal(next: () => void): void {
    const { system } = this.#options;
    this.#enter('healing');
    this.#maintenance.stop();
    this.#load.clients.close();
    for (const extension of this.#extensions) extension.stopLoad?.();
    system.at(system.nowNs() + SETTLE_NS, next);
  }

  #inspect(next: () => void): void {
    const observe = this.#extensions.find((each) => each.observe)?.observe;
    if (observe === undefined) return this.#finalPhases.inspect(next);
    this.#enter('observing');
    observe(next);
  }

  #finish(): void {
    if (this.#phase === 'done') return;
    this.#enter('done');
    this.#maintenance.stop();
    for (const extension of this.#extensions) extension.finish?.();
    const { system, plan, recorder, clock, onlineChecker } = this.#options;
    const { tally, own, workload } = this.#load;
    const { notRecovered, notServed, finalWrite } = this.#finalPhases;
    const faults = this.#nemesis.records.map((each) => this.#monitor.leader.refuteTakeover(each));
    const manualFaults = this.#manualFaults.records;
    const limitMs = plan.maxOutageMs === undefined ? this.#outageLimitMs : undefined;
    const record: RunRecord = {
      ...this.#monitor.stop(),
      faults: faults.map(discountIdle),
      shortfall: this.#measureShortfall(faults),
      longOutage: limitMs
        ? findOutage(plan, recorder.history.events, [...faults, ...manualFaults], limitMs)
        : undefined,
      manualFaults,
      tour: this.#tour?.record,
      diskSteps: this.#nemesis.diskSteps,
      maintenance: this.#maintenance.records,
      bulkBytes: this.#extensions.find((each) => each.bulkBytes)?.bulkBytes,
      tally,
      ...(own === undefined && { updates: countUpdates(recorder.history.events, workload) }),
      failedUpdates: this.#load.failedUpdates,
      notRecovered,
      notServed,
      finalWrite,
      wrongResponse: this.#wrongResponse,
      interrupted: this.#isInterrupted,
      violation: this.#violation,
      deferredChecks: onlineChecker?.left ?? [],
      durationNs: clock.nowNs(),
      obligations: [
        ...(this.#isCutShort ? [FINAL_CHECKS] : []),
        ...this.#extensions.flatMap((each) => each.listObligations?.() ?? []),
      ],
      evidence: this.#extensions.flatMap((each) => each.listEvidence?.() ?? []),
      notes: [...this.#notes],
    };
    this.#ended.resolve(excuseDamagedNodes(record));
    system.finish();
  }

  /** A schedule with fixed times fills the time limit, so it need not have ended by then. */
  #measureShortfall(faults: readonly FaultRecord[]): ScheduleShortfall {
    const cause = this.#endCause;
    const omitted = this.#nemesis.listOmitted();
    const unstarted = faults.filter(({ startNs }) => startNs === undefined);
    return {
      cause,
      omitted:
        cause === 'outage'
          ? unstarted.length
          : omitted.filter(({ fault }) => cause !== 'time' || fault.episode).length,
      idle: faults.filter(({ idle }) => idle).length,
      delayMs: this.#measureDelayMs(faults),
      error: unstarted.find(({ error }) => error)?.error,
    };
  }

  /** An ordinary restart or election may cost a few faults. A run that ends by coverage has obligations for that instead. */
  #measureDelayMs(faults: readonly FaultRecord[]): number | undefined {
    const { plan, system } = this.#options;
    const ordinaryMs = WAIT_FAILOVERS * (plan.failoverMs ?? 0) + estimateRestartMs(system);
    const started = faults.filter(({ startNs }) => startNs !== undefined);
    const isCut = plan.coverage === undefined && started.length < plan.faults.length;
    const allowedMs = Math.max(ordinaryMs, MAX_DELAY_SHARE * plan.timeLimitMs);
    return isCut && this.#delayMs > allowedMs ? Math.round(this.#delayMs) : undefined;
  }

  /** Sends a request while the faults wait for the system, and ends them once the run can no longer pass. */
  #probe(): void {
    if (!this.#load.clients.probe()) this.#service.reset();
    if (this.#outageLimitMs !== undefined)
      this.#delayMs = Math.max(this.#delayMs, this.#service.outageMs);
    if (this.#service.exceeds(this.#outageLimitMs ?? Infinity)) this.#stopWork('outage');
  }

  /** Ends the run at once, without the final reads. */
  #giveUp(): void {
    this.#isStopping = true;
    this.#load.clients.close();
    this.#nemesis.abandon();
    this.#tour?.abandon();
    this.#finish();
  }

  /** Ends the run because of a mistake in the user's code. */
  #abort(error: Error): void {
    this.#mistake ??= error;
    this.#giveUp();
  }

  #createNemesis(): RunNemesis {
    const {
      system,
      plan,
      recorder,
      createNemesis = (settings) => new NemesisRun(settings),
    } = this.#options;
    const { inject, undo } = this.#injector;
    return createNemesis({
      system,
      inject: plan.clients.colliding ? injectWithSurge(system, inject, this.#load.clients) : inject,
      undo,
      recorder,
      faults: plan.faults,
      coverage: plan.coverage,
      service: {
        isDown: () => this.#outageLimitMs !== undefined && this.#service.isDown,
        probe: () => this.#probe(),
      },
      earlierSteps: this.#options.earlierSteps,
      onRetry: (kind) =>
        this.#notes.push(`${kind} did not take effect as scheduled and was retried at the end`),
      onDue: (fault) => {
        this.#load.clients.pacer.onFault?.(fault, [], 'due');
        this.#notifyExtensions(fault, [], 'due');
      },
      onSkip: (fault) => this.#comparison?.onHealed(fault, []),
      onChange: (record, phase) => this.#onFault(record, phase),
      onDone: () => {
        if (endsWithFaults(plan)) system.at(system.nowNs() + FINAL_LOAD_NS, () => this.#endLoad());
        this.#load.clients.onFaultsDone();
        this.#onWorkDone('nemesis');
      },
    });
  }

  /** A run that has already found a failure needs no tour. */
  #createTour(): FinalTour {
    return new FinalTour({
      ...this.#options,
      ...this.#injector,
      clientSystem: this.#load.system,
      onChange: (record, phase) => this.#sampleFault(record, phase),
      isCancelled: () =>
        this.#phase === 'done' ||
        this.#isInterrupted ||
        this.#violation !== undefined ||
        this.#monitor.crashes.length > 0,
    });
  }

  /** A marker says nothing about the other keys if those are replicated independently. */
  #createComparison(): EpisodeComparison | undefined {
    const { system, independentKeys } = this.#options;
    if (system.peek === undefined || independentKeys === true) return undefined;
    return new EpisodeComparison({
      ...this.#options,
      load: this.#load,
      isOver: () => this.#phase !== 'working',
      listActiveFaults: () => this.#nemesis.listActive(),
      measureFaultlessNs: () => (this.#isFaulty() ? 0 : system.nowNs() - this.#healedNs),
      suspendFaults: () => this.#nemesis.suspend(),
      sample: (line) => this.#sample(line),
      onDivergence: () => this.#stopForViolation(),
    });
  }

  #createControls(): RunControls {
    const { plan, recorder, clock } = this.#options;
    const { keys, recordInvocation, recordCompletion } = this.#load;
    const lastPlannedNs = new Map(plan.operations?.map(({ key, atNs }) => [key, atNs]));
    return {
      plan,
      recorder,
      keys,
      load: this.#load.clients,
      recordInvocation,
      recordCompletion,
      announce: (lines) => this.#options.onAnnouncement?.(lines),
      nowNs: () => clock.nowNs(),
      isRetired: (key) =>
        (lastPlannedNs.get(key) ?? Infinity) < clock.nowNs() ||
        (plan.operations === undefined && keys.remaining(key) === 0),
      isEndingEarly: () => this.#isInterrupted || this.#isStoppedByViolation,
      hasCrash: () => this.#monitor.crashes.length > 0,
      isFaulty: () => this.#isFaulty(),
      // An extension suspends the faults routinely, which would deprive the other runs of theirs.
      suspendFaults: () => (this.#nemesis.isShared ? () => {} : this.#nemesis.suspend()),
      enter: (phase) => this.#enter(phase),
      emit: (event) => this.#onSystemEvent(event),
      stop: () => this.#stopWork(),
      reportViolation: (cause) =>
        cause ? this.#recordViolation({ ...cause, isAssertion: true }) : this.#stopForViolation(),
      abort: (error) => this.#abort(error),
    };
  }

  #onOperation(event: HistoryEvent, access: Access, invocation: HistoryEvent | undefined): void {
    for (const extension of this.#extensions) extension.onOperation?.(event, invocation);
    const checker = this.#violation === undefined ? this.#options.onlineChecker : undefined;
    checker?.take(event);
    if (checker?.violation !== undefined) this.#recordViolation(checker.violation);
    this.#service.observe(event);
    this.#nemesis.observe(event, access);
  }

  #sampleFault(
    { fault, nodes, links, counters, bitten, error }: FaultRecord,
    phase: 'start' | 'stop',
  ): void {
    const { id, kind, shape } = fault;
    this.#sample({ type: 'fault', phase, id, kind, shape, nodes, links, counters, bitten, error });
  }

  #onFault(record: FaultRecord, phase: 'start' | 'stop'): void {
    const { fault, nodes, error } = record;
    this.#sampleFault(record, phase);
    this.#load.clients.onFault(fault, nodes, phase);
    this.#notifyExtensions(fault, nodes, phase);
    if (phase === 'start') return;
    this.#healedNs = this.#options.system.nowNs();
    this.#service.onHealed(record);
    this.#comparison?.onHealed(fault, nodes);
    if (error !== undefined && KINDS[fault.kind].endsRunOnError) this.#stopWork();
  }

  #notifyExtensions(...change: Parameters<NonNullable<RunExtension['onFault']>>): void {
    if (this.#nemesis.isFollower === true) return;
    for (const extension of this.#extensions) extension.onFault?.(...change);
  }

  #onSystemEvent(event: SystemEvent): void {
    if (this.#phase === 'done') return;
    if (event.type === 'exit' || event.type === 'excused-exit')
      event = this.#extensions.find((each) => each.reviewExit)?.reviewExit?.(event) ?? event;
    if (event.type === 'manual-fault') return this.#manualFaults.take(event);
    if (event.type !== 'client-error') return this.#monitor.take(event);
    const { hook, error } = event;
    if (hook === 'connect') this.#onConnectError(error);
    // Once a fault has started, an unexpected response may be the cause of a programming error in a user's target.
    const isTargetBug =
      this.#options.plan.target !== undefined &&
      isProgrammingError(error) &&
      this.#nemesis.records.every(({ startNs }) => startNs === undefined);
    if (isTargetBug || error instanceof WorkloadError) this.#abort(targetError(hook, error));
  }

  /** Ends the work if no client can connect, because it would otherwise wait for the time limit. */
  #onConnectError(error: unknown): void {
    const { system, plan } = this.#options;
    const { tally, clients } = this.#load;
    tally.takeConnectError(describeError(error));
    if (tally.connectErrors.length > 1) return;
    system.at(this.#createdNs + NO_CLIENT_NS * Math.max(1, plan.timing.scale), () => {
      if (!clients.workers.some((worker) => worker.hasConnected)) this.#stopWork();
    });
  }

  #recordViolation(violation: Omit<OnlineViolation, 'timeNs' | 'stopped'>): void {
    if (this.#violation !== undefined) return;
    const stopped = this.#options.stopOnViolation === true && this.#phase === 'working';
    this.#violation = { ...violation, timeNs: this.#options.clock.nowNs(), stopped };
    this.#options.onViolation?.(this.#violation);
    if (stopped) this.#stopForViolation();
  }

  #stopForViolation(): void {
    this.#isStoppedByViolation = this.#options.stopOnViolation === true;
    if (this.#isStoppedByViolation) this.#stopWork('failure');
  }

  /** A node with damaged files may rightly refuse to start. */
  #listRestarted(): NodeName[] {
    const restarted = this.#nemesis.records
      .filter(({ fault, startNs }) => startNs !== undefined && killsNodes(fault))
      .flatMap(({ nodes }) => nodes)
      .concat(this.#monitor.knownCrashes.map(({ node }) => node));
    return this.#options.system.nodes.filter(
      (node) => restarted.includes(node) && !this.#nemesis.damaged(node),
    );
  }

  #isFaulty(): boolean {
    return this.#nemesis.listActive().length > 0;
  }

  #progress(): Progress {
    const { clock, onlineChecker } = this.#options;
    const { records, coverage } = this.#nemesis;
    return {
      phase: this.#phase,
      timeNs: clock.nowNs(),
      tally: this.#load.tally,
      faults: [...records, ...this.#manualFaults.records, ...(this.#tour?.record?.faults ?? [])],
      coverage: coverage && addEpisodes(coverage.measure(), records),
      waiting: this.#nemesis.describeWait?.(),
      status: this.#monitor.status,
      opening: this.#extensions.find((each) => each.open)?.describeOpening?.(),
      followed: onlineChecker?.idle === false ? onlineChecker.progress : undefined,
      violation: this.#violation,
    };
  }

  #enter(phase: Phase): void {
    this.#sample({ type: 'phase', phase });
    this.#phase = phase;
  }

  #sample(line: Readonly<Record<string, unknown>>): void {
    if (this.#phase !== 'done')
      this.#options.sample?.({ time: this.#options.clock.nowNs(), ...line });
  }
}
