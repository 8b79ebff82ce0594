/**
 * Executes a fault schedule. Each fault is recorded before it is injected, checked for its measured effect, and healed,
 * even if the run is interrupted. A kind of fault that never took effect (because its node happened to be down, for
 * example) is retried once after all the others. `sequences.ts` decides when a fault is due, and its conditions decide
 * when it starts and ends.
 */
import type { NodeName } from '../../../base/operation.ts';
import { redact } from '../../../base/secrets.ts';
import { TimerSet } from '../../../base/timer-set.ts';
import {
  type CoverageGoal,
  type Fault,
  type FaultReport,
  findLastId,
  nameKind,
} from '../../../nemesis/fault.ts';
import {
  detach,
  findSequence,
  findWait,
  isCompanion,
  isHandover,
  isInEpisode,
  needsLaggingNode,
} from '../../../nemesis/timing-access.ts';
import { REJOIN_NS } from '../../../nemesis/constraints.ts';
import { getShapeSpec } from '../../../nemesis/kinds.ts';
import type { HistoryEvent, NemesisEvent } from '../../../history/event.ts';
import type { System } from '../../../cluster/system.ts';
import type { DiskCoverage } from '../../../nemesis/disk-coverage.ts';
import type { Access } from '../../clients/updates.ts';
import type { Condition, ConditionContext } from './conditions/condition.ts';
import { createEndConditions } from './conditions/end-conditions.ts';
import { Reactions } from './conditions/reactions.ts';
import { createStartCondition } from './conditions/start-conditions.ts';
import { CoverageMeter } from './coverage.ts';
import { describeWait } from './describe-wait.ts';
import {
  type EndCause,
  type FaultRecord,
  isFailoverTest,
  type StartCause,
  toNemesisValue,
} from './fault-record.ts';
import { FaultMoments } from './fault-moments.ts';
import { FaultGate, type ServiceState } from './fault-gate.ts';
import {
  applyReport,
  delayFault,
  type FaultState,
  initialState,
  isUnused,
  mayStartLate,
  trackUpdates,
} from './fault-state.ts';
import { FaultTable } from './fault-table.ts';
import { createMissDetector, type MissDetector } from './missed-faults.ts';
import { Sequences } from './sequences.ts';
import {
  findMissingFaults,
  isMiss,
  listEffects,
  requireKinds,
} from '../../requirements/required-faults.ts';

export interface NemesisRunOptions {
  readonly system: ConditionContext['system'] &
    Pick<System, 'infos' | 'inject' | 'undo' | 'maintain'>;
  /** These replace the system's methods. */
  readonly inject?: System['inject'];
  readonly undo?: System['undo'];
  readonly recorder: { nemesis(f: string, value: NemesisEvent['value']): void };
  readonly faults: readonly Fault[];
  /** If set, the remaining handovers are left out once the run has this coverage. */
  readonly coverage?: CoverageGoal | undefined;
  /** If set, the handovers also wait for the updates that the run lacks to have this many. */
  readonly minUpdates?: number | undefined;
  /** If set, the faults wait while the system is down. */
  readonly service?: ServiceState | undefined;
  /** The disk operations of earlier runs of the same system. */
  readonly earlierSteps?: DiskCoverage | undefined;
  /** Whether ineffective kinds of faults are retried. The default is true. */
  readonly retries?: boolean;
  /** Called when an ineffective kind of fault is retried. */
  readonly onRetry?: (kind: string) => void;
  /** Called when a fault of an episode is about to start, and needs a busy system. */
  readonly onDue?: (fault: Fault) => void;
  /** Called when a fault is left out, because its episode no longer needs it. */
  readonly onSkip?: (fault: Fault) => void;
  /** Called when a fault starts or ends. */
  readonly onChange?: (record: FaultRecord, phase: 'start' | 'stop') => void;
  /** Called once, when every injected fault has been healed. */
  readonly onDone: () => void;
}

/** A process may exit this long after its disk fault was healed, because of an earlier failed write. */
const EXIT_GRACE_NS = 2e9;
/** The number of attempts to heal a fault. */
const UNDO_TRIES = 5;
const UNDO_RETRY_NS = 500e6;
/** The delay before an ineffective kind of fault is retried, which lets the affected nodes recover. */
const RETRY_DELAY_NS = 3e9;

function isUnreached(entry: FaultState): boolean {
  const { fault } = entry;
  return (
    isUnused(entry) && isInEpisode(fault) && fault.deadlineNs === undefined && !isCompanion(fault)
  );
}

export class NemesisRun {
  readonly coverage: CoverageMeter | undefined;
  readonly #options: NemesisRunOptions;
  readonly #table = new FaultTable();
  readonly #timers: TimerSet;
  readonly #startConditions = new Map<FaultState, Condition>();
  readonly #endConditions = new Map<FaultState, readonly Condition[]>();
  readonly #context: ConditionContext;
  readonly #sequences: Sequences;
  readonly #gate: FaultGate;
  readonly #reactions: Reactions;
  readonly #moments: FaultMoments;
  /** Whether the nodes are the user's running pods, which must recover from each fault before the next one. */
  readonly #outlivesRun: boolean;
  readonly #isAdaptive: boolean;
  /** The kinds of which a fault has proved ineffective, which discredits the others. */
  readonly #missedKinds = new Set<Fault['kind']>();
  #startNs = 0;
  /** The time of the run at which the schedule started. */
  #fromNs = 0;
  #stopped = false;
  #isLoadOver = false;
  /** The number of current suspensions. It is undefined until the first one. */
  #suspensions: number | undefined;
  #done = false;
  /** Whether the ineffective kinds have already been retried. */
  #mayRetry: boolean;
  /** The detector of the active fault. It ends when another fault starts, because that may restart or add a node. */
  #watch: { readonly entry: FaultState; readonly detect: MissDetector } | undefined;

  constructor(options: NemesisRunOptions) {
    const { system, faults } = options;
    this.#options = options;
    this.#timers = new TimerSet(system);
    this.#isAdaptive = faults.some(({ end }) => end.type === 'reaction');
    this.#mayRetry = options.retries !== false;
    this.#outlivesRun = system.infos?.[0]?.service?.existing === true;
    this.#reactions = new Reactions(system);
    this.#moments = new FaultMoments(system, faults, options.earlierSteps);
    this.#context = {
      system,
      entries: this.#table.entries,
      awaitsCopies: faults.some(({ end }) => end.type === 'takeover' && end.awaitsCopies),
      listActive: () => this.#table.listActive(),
      listCompanions: (entry) => this.#sequences.listCompanions(entry),
      raiseLoad: (entry) => {
        this.#wait(entry, 'load');
        options.onDue?.(entry.fault);
      },
      skip: (entry) => {
        if (entry.state !== 'planned' || this.#stopped) return;
        entry.state = 'off';
        entry.waitsFor = undefined;
        options.onSkip?.(entry.fault);
        this.#sequences.scheduleNext(entry);
        this.#checkDone();
      },
      dropEpisodes: (entry, reason) => {
        entry.error = redact(`the episodes ended early, because ${reason}`);
        // A retry does not wait for the system, and would be as dangerous as this fault.
        this.#mayRetry = false;
        this.#expireEpisodes();
        this.#context.skip(entry);
      },
      wait: (entry, reason) => this.#wait(entry, reason),
      nowNs: () => this.#now(),
      at: (ns, fn) => this.#at(ns, fn),
      isStopped: () => this.#stopped,
      isLoadOver: () => this.#isLoadOver,
      mustPostpone: (entry) => this.#mustPostpone(entry) || this.#gate.blocks(entry),
    };
    const arm = (entry: FaultState, dueNs: number): void =>
      this.#startConditions.get(entry)?.arm?.(dueNs);
    this.#sequences = new Sequences(this.#context, arm);
    this.#gate = new FaultGate(this.#context, options.service, arm);
    this.coverage =
      options.coverage &&
      new CoverageMeter(options.coverage, faults, () => this.#now() - this.#fromNs);
    for (const fault of faults) this.#load(fault);
  }

  /** The disk operations of this run, if any fault waits for one. */
  get diskSteps(): DiskCoverage | undefined {
    return this.#moments.breakpoints?.coverage;
  }

  get records(): readonly FaultRecord[] {
    return this.#table.entries.filter((entry) => !isUnused(entry));
  }

  /** The faults whose injection has begun, and which have not been healed completely. */
  listActive(): readonly FaultRecord[] {
    return this.#table.listActive();
  }

  /** The faults that never started, except for the spare ones and those that depend on what another fault finds. */
  listOmitted(): readonly FaultRecord[] {
    return this.#table.entries.filter(
      ({ fault, startNs }) =>
        startNs === undefined &&
        fault.deadlineNs === undefined &&
        !isCompanion(fault) &&
        !needsLaggingNode(fault),
    );
  }

  /** Names what the faults have been waiting for, if the wait is long. */
  describeWait(): string | undefined {
    return describeWait(this.#table.current, this.#now());
  }

  /**
   * Returns whether an injected disk error may have made the node exit. Kill faults are not considered: the exit of a
   * killed process is never reported, so a reported exit is that of the restarted process.
   */
  explains(node: NodeName): boolean {
    const graceStartNs = this.#now() - EXIT_GRACE_NS;
    const cause = this.#table.started.findLast(
      ({ fault, nodes, stopNs = Infinity }) =>
        getShapeSpec(fault)?.mayCrash === true && nodes.includes(node) && stopNs > graceStartNs,
    );
    return cause !== undefined;
  }

  /** Returns whether a file of the node was damaged or is being damaged, so that it may refuse to run. */
  damaged(node: NodeName): boolean {
    return this.#table.corruptions.some(
      ({ nodes, state, bitten }) => nodes.includes(node) && (bitten || state === 'stopping'),
    );
  }

  /** Starts the schedule. `nowNs` is the current time of the run, and every fault is delayed by `fromNs`. */
  start(nowNs = 0, fromNs = nowNs): void {
    this.#startNs = this.#options.system.nowNs() - nowNs;
    this.#fromNs = fromNs;
    const { entries } = this.#table;
    if (fromNs > 0) for (const entry of entries) entry.fault = delayFault(entry.fault, fromNs);
    this.#gate.start();
    this.#moments.breakpoints?.start(entries.flatMap(({ nodes }) => nodes));
    this.#sequences.start();
    for (const [deadlineNs, due] of Map.groupBy(entries, ({ fault }) => fault.deadlineNs))
      if (deadlineNs !== undefined) this.#at(deadlineNs, () => this.#expire(due));
    this.#checkDone();
  }

  /** Receives each event of the workload's clients. */
  observe(event: HistoryEvent, access: Access): void {
    this.#reactions.observe(event, access);
    this.#detectMiss(event, access);
    for (const entry of this.#table.current) trackUpdates(entry, event, access);
    if (this.#stopped) return;
    this.coverage?.observe(event, access);
    this.#sequences.observe(event);
    for (const entry of this.#table.current)
      if (entry.waitsFor !== undefined) this.#startConditions.get(entry)?.observe?.(event, access);
    for (const entry of this.#table.current)
      if (entry.state === 'on')
        for (const end of this.#endConditions.get(entry) ?? []) end.observe?.(event, access);
  }

  /** Without a load, further handovers and episodes would add no coverage. */
  onLoadDone(): void {
    this.#isLoadOver = true;
    if (!this.#stopped) this.#expireEpisodes();
  }

  /** Stops injecting faults and heals the active ones. It is idempotent. */
  stop(): void {
    this.#stopped = true;
    this.#timers.close();
    for (const entry of this.#table.entries) {
      this.#cutShort(entry, 'stop');
    }
    this.#checkDone();
  }

  /** Heals the active faults, and postpones the others until the returned function is called. */
  suspend(): () => void {
    this.#suspensions = (this.#suspensions ?? 0) + 1;
    for (const entry of this.#table.listActive()) this.#cutShort(entry, 'suspension');
    return () => {
      this.#suspensions = (this.#suspensions ?? 1) - 1;
      this.#beginWaiting();
    };
  }

  /** Stops injecting, healing and reporting, because the system no longer exists. */
  abandon(): void {
    this.#stopped = true;
    this.#done = true;
    this.#moments.breakpoints?.stop();
    this.#timers.close();
  }

  #load(fault: Fault): FaultState {
    const entry = initialState(fault);
    const run = this.#context;
    const begin = (cause: StartCause): void => this.#begin(entry, cause);
    this.#table.add(entry);
    this.#sequences.add(entry);
    this.#startConditions.set(
      entry,
      createStartCondition(entry, run, this.#moments, this.#reactions, begin),
    );
    this.#setEndConditions(entry);
    return entry;
  }

  #setEndConditions(entry: FaultState): void {
    const conditions = createEndConditions(entry, this.#context, this.#reactions, {
      heal: (cause) => this.#end(entry, cause),
      handOver: (cause) => this.#handOver(this.#sequences.findPrincipal(entry), cause),
    });
    this.#endConditions.set(entry, conditions);
  }

  /** Most handovers end with their first update, so a run whose opening was slow would never get enough for a pass. */
  #awaitMissingUpdates(entry: FaultState): void {
    const { end } = entry.fault;
    const updates = (this.#options.minUpdates ?? 0) - this.#reactions.updates;
    if (end.type !== 'takeover' || end.maxNs !== undefined || updates <= end.updates) return;
    entry.fault = { ...entry.fault, end: { updatesNs: end.holdNs, ...end, updates } };
    this.#setEndConditions(entry);
  }

  #wait(entry: FaultState, reason: FaultState['waitsFor']): void {
    entry.waitsFor = reason;
    entry.waitsSinceNs = this.#now();
    this.#table.track(entry);
  }

  /** Counts a handover that is about to end, and leaves out the others if it completes the coverage. */
  #cover({ fault }: FaultState): void {
    if (!isHandover(fault)) return;
    this.coverage?.onHandoverEnd();
    if (this.coverage?.isReached !== true && !this.#isLoadOver) return;
    this.#expire(this.#table.entries.filter((each) => each.fault.deadlineNs !== undefined));
  }

  /** Leaves out those of the faults that have not started. */
  #expire(entries: readonly FaultState[]): void {
    for (const entry of entries.filter(({ state }) => state === 'planned')) {
      entry.state = 'off';
      entry.waitsFor = undefined;
    }
    this.#checkDone();
  }

  #expireEpisodes(): void {
    const episodes = this.#table.entries.filter(({ fault }) => isInEpisode(fault));
    if (episodes.length > 0) this.#expire(episodes);
  }

  #beginWaiting(): void {
    const next = this.#table.current.find(({ waitsFor }) => waitsFor === 'idle');
    if (next && !this.#stopped && mayStartLate(next, this.#table.current))
      this.#begin(next, 'postponement');
  }

  /** After a suspension, the faults with fixed times are off schedule and no longer overlap. Sequences never had such times. */
  #mustPostpone(entry: FaultState): boolean {
    const conflicts = (other: FaultState): boolean =>
      [entry, other].some(({ fault }) => fault.due.type === 'time');
    if (this.#suspensions !== undefined)
      return this.#suspensions > 0 || this.#table.listActive().some(conflicts);
    return this.#outlivesRun && this.#table.current.some(({ state }) => state === 'stopping');
  }

  #begin(entry: FaultState, cause: StartCause, onInjected?: () => void): void {
    if (entry.state !== 'planned') return;
    // A handover that replaces the previous one may be meant to interrupt its election.
    if (onInjected === undefined && !this.#gate.admits(entry)) return;
    if (this.#mustPostpone(entry)) {
      this.#wait(entry, 'idle');
      entry.postponed = true;
      return;
    }
    if (entry.fault.due.type === 'preempting')
      for (const other of this.#table.listActive())
        if (findSequence(other.fault) === entry.fault.due.sequence) this.#end(other, 'preemption');
    entry.waitsFor = undefined;
    entry.state = 'starting';
    this.#awaitMissingUpdates(entry);
    this.#table.start(entry);
    this.coverage?.onFaultStart();
    this.#watch = undefined;
    const startNs = this.#now();
    entry.startNs = startNs;
    entry.startedBy = cause;
    if (this.#isLoadOver) entry.idle = true;
    this.#record('start', entry);
    const { system, inject = system.inject.bind(system) } = this.#options;
    this.#moments.inject(entry, this.#sequences.findNext(entry), inject, (report) => {
      entry.state = 'on';
      this.#applyReport(entry, report);
      onInjected?.();
      this.#sequences.scheduleCompanions(entry);
      const detect = this.#table.listActive().length === 1 && createMissDetector(entry, system);
      if (detect) this.#watch = { entry, detect };
      this.#options.onChange?.(entry, 'start');
      for (const condition of this.#endConditions.get(entry) ?? []) condition.arm?.(startNs);
      this.#sequences.scheduleOverlap(entry);
    });
    for (const companion of this.#sequences.listCompanions(entry))
      if (companion.fault.atNs === entry.fault.atNs && companion.fault.waits.length === 0)
        this.#begin(companion, 'companion');
  }

  /** Heals a handover only after the next one has been injected, so that the network is not whole in between, unless it must be. */
  #handOver(entry: FaultState, cause: EndCause): void {
    // Several conditions may be met before the next handover has been injected.
    if (entry.state !== 'on' || entry.isHandedOver) return;
    entry.isHandedOver = true;
    this.#cover(entry);
    const next = this.#sequences.findNext(entry);
    if (next === undefined || !isHandover(next.fault) || next.fault.waits.length > 0)
      return this.#end(entry, cause);
    entry.continued = true;
    this.#begin(next, 'sequence', () => this.#end(entry, cause));
  }

  /** Heals a fault now or, if it is not in force yet, as soon as it is. */
  #cutShort(entry: FaultState, cause: EndCause): void {
    entry.cutShort ??= cause;
    this.#end(entry, cause);
  }

  #end(entry: FaultState, cause: EndCause): void {
    if (entry.state !== 'on') return;
    entry.state = 'stopping';
    entry.endNs = this.#now();
    entry.endedBy = cause;
    if (!entry.isHandedOver) this.#cover(entry);
    for (const companion of this.#sequences.listCompanions(entry)) {
      if (findWait(companion.fault, 'disk-writes')) this.#expire([companion]);
      this.#cutShort(companion, 'companion');
    }
    const next = this.#stopped ? undefined : this.#sequences.findNext(entry);
    this.#moments.beforeHealing(entry, next, () => this.#undo(entry, UNDO_TRIES));
  }

  /** Heals the fault and retries on failure, so that it does not stay active for the rest of the run. */
  #undo(entry: FaultState, tries: number): void {
    const { system, undo = system.undo.bind(system) } = this.#options;
    undo(entry.fault.id, (report) => {
      if (report.left === true && tries > 1) {
        system.at(system.nowNs() + UNDO_RETRY_NS, () => this.#undo(entry, tries - 1));
        return;
      }
      entry.state = 'off';
      entry.stopNs = this.#now();
      this.#applyReport(entry, report);
      for (const node of entry.nodes) this.#moments.breakpoints?.onRestart(node);
      this.#record('stop', entry);
      this.#options.onChange?.(entry, 'stop');
      if (this.#outlivesRun && (report.unrecovered === true || report.left === true)) {
        entry.unrecovered = true;
        return this.stop();
      }
      this.#sequences.scheduleNext(entry);
      this.#beginWaiting();
      this.#checkDone();
    });
  }

  #applyReport(entry: FaultState, report: FaultReport): void {
    applyReport(entry, report);
    this.#reviseKind(entry);
  }

  #detectMiss(event: HistoryEvent, access: Access): void {
    const watch = this.#watch;
    const error = watch?.entry.state === 'on' && watch.detect(event, access);
    if (!error) return;
    const { counters } = watch.entry;
    const served = (counters['served'] ?? 0) + 1;
    Object.assign(watch.entry, { counters: { ...counters, served }, error });
    this.#reviseKind(watch.entry);
  }

  /** Keeps the records from claiming an effect that the verdict will not accept. */
  #reviseKind(entry: FaultState): void {
    const { kind } = entry.fault;
    if (this.#missedKinds.has(kind)) entry.bitten = false;
    else if (isMiss(entry)) {
      this.#missedKinds.add(kind);
      for (const other of this.#table.entries) if (other.fault.kind === kind) other.bitten = false;
    }
  }

  #record(phase: 'start' | 'stop', entry: FaultState): void {
    this.#options.recorder.nemesis(`${phase} ${entry.fault.kind}`, toNemesisValue(entry, phase));
  }

  #now(): number {
    return this.#options.system.nowNs() - this.#startNs;
  }

  #at(sinceStartNs: number, fn: () => void): void {
    this.#timers.at(this.#startNs + sinceStartNs, fn);
  }

  #checkDone(): void {
    const table = this.#table;
    if (!this.#stopped) this.#sequences.startEpisodesIfDue();
    // A fault that spans an adaptive schedule ends with the others.
    if (this.#isAdaptive && table.everyUnfinished(({ fault }) => fault.atNs === this.#fromNs))
      for (const entry of table.listActive()) this.#end(entry, 'schedule');
    if (table.everyUnfinished(({ fault }) => fault.end.type === 'last'))
      for (const entry of table.entries.filter(({ state }) => state !== 'off'))
        this.#cutShort(entry, 'schedule');
    const allFinished = table.everyUnfinished(({ state }) => this.#stopped && state === 'planned');
    if (!allFinished || this.#done) return;
    if (!this.#stopped && this.#mayRetry && this.#scheduleRetries()) return;
    this.#done = true;
    this.#moments.breakpoints?.stop();
    this.coverage?.finish();
    this.#options.onDone();
  }

  /** Schedules one retry for each kind and each failover test that never took effect, and returns whether there is any. */
  #scheduleRetries(): boolean {
    this.#mayRetry = false;
    const { records } = this;
    // The end of the load also leaves out the episodes on which the verdict relies.
    const unreached = this.#table.entries.filter(isUnreached);
    const faults = [...records, ...unreached].map(({ fault }) => fault);
    const ineffective = findMissingFaults(requireKinds(faults), listEffects(records));
    let atNs = this.#now();
    let id = findLastId(faults);
    const ofKinds = ineffective.map(({ name }) => {
      const sameKind = faults.filter((fault) => nameKind(fault) === name);
      // A disk fault takes effect only when its node writes, which may take long without other faults. `atOnce` forces
      // a write.
      return sameKind.find(({ params }) => 'atOnce' in params) ?? (sameKind[0] as Fault);
    });
    const failovers = records.filter((each) => isFailoverTest(each) && !each.bitten);
    const retries = [...new Set([...ofKinds, ...failovers.map(({ fault }) => fault)])].map(
      (fault) => {
        const params = 'atOnce' in fault.params ? { ...fault.params, atOnce: 1 } : fault.params;
        atNs += fault.params['survivors'] ? REJOIN_NS : RETRY_DELAY_NS;
        const retry = this.#load({ ...detach(fault), params, id: ++id, atNs });
        atNs += fault.end.type === 'failover' ? fault.end.limitNs : fault.forNs;
        return retry;
      },
    );
    for (const entry of retries)
      this.#at(entry.fault.atNs, () => {
        this.#options.onRetry?.(nameKind(entry.fault));
        this.#begin(entry, 'retry');
      });
    return retries.length > 0;
  }
}
