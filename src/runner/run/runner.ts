/**
 * Takes an open system through the phases of one run. It uses only the system's clock and callbacks, so that a simulated
 * run is deterministic and takes no extra turns of the event loop.
 */
import type { OnlineChecker } from '../../checkers/online/online-checker.ts';
import type { System, SystemEvent } from '../../cluster/system.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import { KINDS } from '../../nemesis/kinds.ts';
import { listWorkloadEvents } from '../clients/send.ts';
import { injectWithSurge } from '../clients/surge.ts';
import type { Access } from '../clients/updates.ts';
import type { Workload } from '../clients/workload.ts';
import { MIN_UPDATES } from '../requirements/required-updates.ts';
import type { Requirement } from '../requirements/requirement.ts';
import type { Plan } from '../plan/plan.ts';
import { ClusterMonitor, type MonitoredRun } from './monitor/cluster-monitor.ts';
import { countUpdates } from './load/count-updates.ts';
import { excuseDamagedNodes } from './verdict/damaged-nodes.ts';
import { addEpisodes } from './episodes/episodes.ts';
import { estimateRestartMs, FinalPhases } from './final/final-phases.ts';
import { FinalPartitions } from './final/final-partitions.ts';
import { initialCheck, type WrongResponse } from './start/initial-check.ts';
import { type ClientErrorHandler, createClientErrorHandler } from './load/client-errors.ts';
import { Load } from './load/load.ts';
import { ManualFaults } from './faults/manual-faults.ts';
import { discountIdle, type FaultRecord } from './faults/fault-record.ts';
import { NemesisRun, type NemesisRunOptions } from './faults/nemesis-run.ts';
import type { RunClock } from './run-clock.ts';
import type { Injector, RunControls, RunExtension } from './run-extension.ts';
import type { OnlineViolation, Phase, Progress, RunRecord } from './run-record.ts';
import { ServiceWatch } from './outages/service-watch.ts';
import type { RunNemesis } from './faults/shared-nemesis.ts';
import { WorkPhase } from './work-phase.ts';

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

const MS = 1e6;
const SETTLE_NS = 200 * MS;
/** After an interruption, the operations in flight and the final checks get this long. */
const INTERRUPTION_NS = 5000 * MS;

const FINAL_CHECKS: Requirement = {
  name: 'the final checks',
  level: 'requested',
  reason: 'time',
  problem: 'The run was interrupted before its final checks were complete',
  remedy: 'let the run finish',
};

/** Only a real system can be slow, and a run that ends by coverage continues until it has its updates anyway. */
function mayLackUpdates({ clients, sim, coverage, operations }: Plan): boolean {
  const isTimed = coverage === undefined && operations === undefined;
  return clients.isSteered === true && sim === undefined && isTimed;
}

export class Runner {
  readonly #options: RunnerOptions;
  readonly #extensions: readonly RunExtension[];
  readonly #load: Load;
  readonly #injector: Injector;
  readonly #nemesis: RunNemesis;
  readonly #manualFaults: ManualFaults;
  readonly #service: ServiceWatch;
  readonly #work: WorkPhase;
  readonly #monitor: ClusterMonitor;
  readonly #finalPhases: FinalPhases;
  readonly #finalPartitions: FinalPartitions | undefined;
  readonly #notes: string[];
  readonly #onClientError: ClientErrorHandler;
  readonly #ended = Promise.withResolvers<RunRecord>();
  #phase: Phase = 'working';
  /** It is set once the user has interrupted the run, which cuts the final checks short if they take too long. */
  #interruption: 'requested' | 'cut short' | undefined;
  #isStoppedByViolation = false;
  #violation: OnlineViolation | undefined;
  #wrongResponse: WrongResponse | undefined;
  #mistake: Error | undefined;

  constructor(options: RunnerOptions) {
    const { extensions = [], warnings = [] } = options;
    this.#options = options;
    this.#extensions = extensions;
    this.#notes = [...warnings];
    this.#load = new Load({
      ...options,
      extensions,
      isFaulty: () => this.#isFaulty(),
      onEvent: (event, access, invocation) => this.#onOperation(event, access, invocation),
      estimate: () => this.#nemesis.coverage?.advance() ?? { share: 1, leftNs: 0 },
      onDone: () => this.#work.onLoadDone(),
      onMistake: (error) => this.#abort(error),
    });
    const { system, plan, clock } = options;
    this.#manualFaults = new ManualFaults(options, (record, phase) => {
      this.#sampleFault(record, phase);
      if (phase === 'stop') this.#service.onHealed(record);
    });
    this.#service = new ServiceWatch({
      plan,
      load: this.#load,
      restartMs: estimateRestartMs(system),
      nowNs: () => clock.nowNs(),
      listActive: () => [...this.#nemesis.listActive(), ...this.#manualFaults.listActive()],
      onLongOutage: () => this.#work.stop('outage'),
    });
    this.#injector = extensions.reduce<Injector>(
      (inner, each) => each.wrapInjector?.(inner) ?? inner,
      {
        inject: (fault, done) => system.inject(fault, done),
        undo: (id, done) => system.undo(id, done),
      },
    );
    this.#nemesis = this.#createNemesis();
    const run = {
      ...options,
      load: this.#load,
      nemesis: this.#nemesis,
      isDone: () => this.#phase === 'done',
      note: (text: string) => void this.#notes.push(text),
      stopWork: (cause?: 'failure') => this.#work.stop(cause),
      abort: (error: Error) => this.#abort(error),
    };
    this.#work = new WorkPhase({ ...run, extensions, onEnd: () => this.#conclude() });
    this.#onClientError = createClientErrorHandler(run);
    this.#monitor = new ClusterMonitor({
      ...run,
      hasOperations: () => this.#load.tally.invoked > 0,
      sample: (line) => this.#sample(line),
      giveUp: () => this.#giveUp(),
    });
    this.#finalPartitions =
      this.#nemesis.hasOtherRuns === true ? undefined : this.#createFinalPartitions();
    this.#finalPhases = new FinalPhases({
      ...run,
      tour: this.#finalPartitions,
      monitor: this.#monitor,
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
    if (plan.initialCheck === undefined || this.#work.isRunning) this.#start();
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
    this.#interruption ??= 'requested';
    this.#work.stop('interruption');
    // A simulated wait takes no time.
    if (completesChecks || plan.sim !== undefined) return;
    system.at(system.nowNs() + INTERRUPTION_NS, () =>
      this.#work.awaitInjections(() => this.#cutShort()),
    );
  }

  /** Ends whatever wait is in progress. */
  #cutShort(): void {
    if (this.#phase === 'done') return;
    this.#interruption = 'cut short';
    this.#giveUp();
  }

  /** Performs the phases that follow the work. */
  #conclude(): void {
    this.#perform([
      (next) => this.#heal(next),
      (next) => this.#finalPhases.awaitRecovery(next),
      (next) => this.#inspect(next),
      (next) => this.#finalPhases.runFinalPartitions(next),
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
      isCancelled: () => !this.#work.isRunning,
    });
    if (!this.#work.isRunning) return;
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
    this.#work.start();
  }

  #heal(next: () => void): void {
    const { system } = this.#options;
    this.#enter('healing');
    this.#load.clients.close();
    const calls = this.#extensions.flatMap((each) => each.stopLoad?.() ?? []);
    const awaitCalls = (): void => void Promise.all(calls).then(next);
    system.at(system.nowNs() + SETTLE_NS, calls.length === 0 ? next : awaitCalls);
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
    for (const extension of this.#extensions) extension.finish?.();
    const { system, recorder, clock, onlineChecker } = this.#options;
    const { tally, own, workload } = this.#load;
    const { notRecovered, notServed, finalWrite } = this.#finalPhases;
    const faults = this.#nemesis.records.map((each) => this.#monitor.leader.refuteTakeover(each));
    const manualFaults = this.#manualFaults.records;
    const events = listWorkloadEvents(recorder.history.events);
    const record: RunRecord = {
      ...this.#monitor.stop(),
      ...this.#extensions.reduce((all, each) => ({ ...all, ...each.totals }), {}),
      faults: faults.map(discountIdle),
      shortfall: {
        ...this.#work.measureShortfall(),
        delayMs: this.#service.measureDelayMs(faults),
      },
      longOutage: this.#service.findLongOutage(events, [...faults, ...manualFaults]),
      manualFaults,
      tour: this.#finalPartitions?.record,
      diskSteps: this.#nemesis.diskSteps,
      tally,
      ...(own === undefined && { updates: countUpdates(events, workload) }),
      failedUpdates: this.#load.failedUpdates,
      notRecovered,
      notServed,
      finalWrite,
      wrongResponse: this.#wrongResponse,
      interrupted: this.#interruption !== undefined,
      violation: this.#violation,
      deferredChecks: onlineChecker?.left ?? [],
      durationNs: clock.nowNs(),
      requirements: [
        ...(this.#interruption === 'cut short' ? [FINAL_CHECKS] : []),
        ...this.#extensions.flatMap((each) => each.listRequirements?.() ?? []),
      ],
      anomalies: this.#extensions.flatMap((each) => each.listAnomalies?.() ?? []),
      evidence: this.#extensions.flatMap((each) => each.listEvidence?.() ?? []),
      notes: [...this.#notes],
    };
    this.#ended.resolve(excuseDamagedNodes(record));
    system.finish();
  }

  /** Ends the run at once, without the final reads. */
  #giveUp(): void {
    this.#work.abandon();
    this.#finalPartitions?.abandon();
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
      minUpdates: mayLackUpdates(plan) ? MIN_UPDATES : undefined,
      service: this.#service,
      earlierSteps: this.#options.earlierSteps,
      onRetry: (kind) =>
        this.#notes.push(`${kind} did not take effect as scheduled and was retried at the end`),
      onDue: (fault) => {
        this.#load.clients.pacer.onFault?.(fault, [], 'due');
        this.#notifyExtensions(fault, [], 'due');
      },
      onSkip: (fault) => this.#notifyExtensions(fault, [], 'skip'),
      onChange: (record, phase) => this.#onFault(record, phase),
      onDone: () => this.#work.onFaultsDone(),
    });
  }

  /** A run that has already found a failure needs no final partitions. */
  #createFinalPartitions(): FinalPartitions {
    return new FinalPartitions({
      ...this.#options,
      ...this.#injector,
      clientSystem: this.#load.system,
      onChange: (record, phase) => this.#sampleFault(record, phase),
      isCancelled: () =>
        this.#phase === 'done' ||
        this.#interruption !== undefined ||
        this.#violation !== undefined ||
        this.#monitor.crashes.length > 0,
    });
  }

  #createControls(): RunControls {
    const { plan, system, recorder, clock } = this.#options;
    const { keys, recordInvocation, recordCompletion } = this.#load;
    const lastPlannedNs = new Map(plan.operations?.map(({ key, atNs }) => [key, atNs]));
    return {
      plan,
      system,
      recorder,
      keys,
      load: this.#load.clients,
      writes: this.#load,
      isFollower: this.#nemesis.isFollower === true,
      faultsStarted: this.#work.faultsStarted,
      recordInvocation,
      recordCompletion,
      sample: (line) => this.#sample(line),
      isWorking: () => this.#phase === 'working',
      listActiveFaults: () => this.#nemesis.listActive(),
      announce: (lines) => this.#options.onAnnouncement?.(lines),
      nowNs: () => clock.nowNs(),
      isRetired: (key) =>
        (lastPlannedNs.get(key) ?? Infinity) < clock.nowNs() ||
        (plan.operations === undefined && keys.remaining(key) === 0),
      isEndingEarly: () => this.#interruption !== undefined || this.#isStoppedByViolation,
      hasCrash: () => this.#monitor.crashes.length > 0,
      isFaulty: () => this.#isFaulty(),
      suspendFaults: (evenIfShared = false) =>
        this.#nemesis.isShared && !evenIfShared ? () => {} : this.#nemesis.suspend(),
      enter: (phase) => this.#enter(phase),
      emit: (event) => this.#onSystemEvent(event),
      stop: () => this.#work.stop(),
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
    this.#service.onHealed(record);
    if (error !== undefined && KINDS[fault.kind].endsRunOnError) this.#work.stop();
  }

  #notifyExtensions(...change: Parameters<NonNullable<RunExtension['onFault']>>): void {
    for (const extension of this.#extensions) extension.onFault?.(...change);
  }

  #onSystemEvent(event: SystemEvent): void {
    if (this.#phase === 'done') return;
    if (event.type === 'exit' || event.type === 'excused-exit')
      event = this.#extensions.find((each) => each.reviewExit)?.reviewExit?.(event) ?? event;
    if (event.type === 'manual-fault') this.#manualFaults.take(event);
    else if (event.type === 'client-error') this.#onClientError(event);
    else this.#monitor.take(event);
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
    if (this.#isStoppedByViolation) this.#work.stop('failure');
  }

  #isFaulty(): boolean {
    return this.#nemesis.listActive().length > 0;
  }

  #progress(): Progress {
    const { clock, onlineChecker, system } = this.#options;
    const { records, coverage } = this.#nemesis;
    const waits = [this.#nemesis.describeWait?.(), system.describeUnready?.()];
    return {
      phase: this.#phase,
      timeNs: clock.nowNs(),
      tally: this.#load.tally,
      faults: [
        ...records,
        ...this.#manualFaults.records,
        ...(this.#finalPartitions?.record?.faults ?? []),
      ],
      coverage: coverage && addEpisodes(coverage.measure(), records),
      waiting: waits.filter(Boolean).join('; ') || undefined,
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
