/**
 * Drives one run on an open system: the initial check, the workload with its faults, healing, and then the final
 * phases. It uses only the system's clock, so it works on simulated systems too.
 */
import {
  describeError,
  isProgrammingError,
  targetError,
  WorkloadError,
} from '../../base/client-error.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { redact } from '../../base/secrets.ts';
import { random } from '../../base/random.ts';
import {
  type Adapter,
  adaptCounters,
  type ClientSystem,
  withAdapters,
} from '../clients/adapter.ts';
import { ClientPool } from '../clients/client-pool.ts';
import type { FailedRead } from '../clients/final-reads.ts';
import { KeyPool } from '../clients/key-pool.ts';
import type { Workload } from '../clients/workload.ts';
import { scheduleEndNs } from '../../nemesis/fault-schedule.ts';
import type { OnlineChecker } from '../../checkers/online/online-checker.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { Reaction, System, SystemEvent } from '../../cluster/system.ts';
import { excuseDamagedNodes } from './damaged-nodes.ts';
import { FinalPhases } from './final-phases.ts';
import { type WriteTemplate, writeTemplate } from './final-write.ts';
import { initialCheck, type WrongResponse } from './initial-check.ts';
import { LostHosts, lostText } from './lost-hosts.ts';
import { NemesisRun, type NemesisRunOptions } from './nemesis-run.ts';
import { NodeChanges, type TimedChange } from './node-changes.ts';
import type { Plan } from '../plan/plan.ts';
import type {
  InternalViolation,
  Crash,
  RunRecord,
  SupervisorExit,
  TimedReaction,
  Phase,
  Progress,
  OnlineViolation,
} from './run-record.ts';
import type { RunClock } from './run-clock.ts';
import type { RunNemesis } from './shared-nemesis.ts';
import { Tally } from './tally.ts';
import { guardWorkload } from '../clients/guard-workload.ts';
import { countUpdates } from './count-updates.ts';
import { countReportedChanges, LeaderPoll } from './leader-changes.ts';
import { injectWithSurge } from '../clients/surge.ts';
import type { Observer } from './observer.ts';
import type { SuiteControls } from './running-suite.ts';
import { withCommands } from '../../extensions/suite/suite-workload.ts';

export interface RunnerOptions {
  readonly plan: Plan;
  readonly system: System;
  readonly workload: Workload;
  /** The run's clock, which is reset to 0 just before the first operation. */
  readonly clock: RunClock;
  /** The history recorder, which must take its timestamps from `clock`. */
  readonly recorder: Recorder;
  /** The online checker, which receives each client event as it is recorded. */
  readonly follower?: OnlineChecker | undefined;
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
}

const MS = 1e6;
const SAMPLE_NS = 100 * MS;
/** The grace period after the clients' timeout. An operation that is still in flight then is left incomplete. */
const LINGER_NS = 3000 * MS;
/** How much longer a run waits for a fault whose injection has begun. */
const INJECTION_NS = 30_000 * MS;
const SETTLE_NS = 200 * MS;
/** How long the load continues after a schedule whose length is not known in advance. */
const FINAL_LOAD_NS = 2000 * MS;

export class Runner {
  readonly #options: RunnerOptions;
  readonly #tally = new Tally();
  readonly #keys: KeyPool;
  readonly #clients: ClientPool;
  readonly #nemesis: RunNemesis;
  readonly #status = new Map<NodeName, NodeStatus | undefined>();
  /** The last status that each node actually reported. */
  readonly #lastReported = new Map<NodeName, NodeStatus>();
  readonly #statusChanges = new NodeChanges();
  readonly #changes: TimedChange[] = [];
  readonly #crashes: Crash[] = [];
  /** The nodes that exited after their files were damaged. */
  readonly #stoppedByDamage: NodeName[] = [];
  readonly #reactions: TimedReaction[] = [];
  readonly #leader: LeaderPoll;
  readonly #lost = new LostHosts();
  readonly #notes: string[] = [];
  readonly #state: unknown;
  readonly #createAdapter: (() => Adapter) | undefined;
  /** The system as the workload's clients and the final reads use it. */
  readonly #clientSystem: ClientSystem;
  #phase: Phase = 'working';
  #clientsDone = false;
  #nemesisDone = false;
  #interrupted = false;
  #supervisorExit: SupervisorExit | undefined;
  #broken: InternalViolation | undefined;
  #violation: OnlineViolation | undefined;
  #wrongResponse: WrongResponse | undefined;
  /** The workload operation on which the final write is modelled. */
  #write: { readonly f: string; readonly template: WriteTemplate } | undefined;
  #finalPhases: FinalPhases | undefined;
  #observer: Observer | undefined;
  #clientBug: Error | undefined;
  #stopping = false;
  /** Whether the run was stopped because of a failure in its suite. */
  #hasSuiteFailed = false;
  #end: ((runRecord: RunRecord) => void) | undefined;

  constructor(options: RunnerOptions) {
    const { plan, system, recorder } = options;
    const workload =
      plan.workload.module === undefined && plan.workload.isTest === undefined
        ? withCommands(options.workload, system.suite?.next)
        : guardWorkload(options.workload, (error) => this.#abort(error));
    this.#options = { ...options, workload };
    this.#leader = new LeaderPoll(system);
    this.#notes.push(...(options.warnings ?? []));
    const { keys, opsPerKey, distribution, mix, valueBytes, txnLength, shortValues, revision } =
      plan.workload;
    this.#keys = new KeyPool({ keys, opsPerKey, distribution });
    const workloadOptions = {
      keys,
      ops: plan.ops,
      firstId: system.firstId,
      mix,
      valueBytes,
      txnLength,
      shortValues,
      revision,
    };
    this.#state = workload.init(workloadOptions);
    this.#createAdapter =
      workload.adapter?.bind(workload, workloadOptions) ?? adaptCounters(workload, mix);
    this.#clientSystem = this.#createAdapter ? withAdapters(system, this.#createAdapter) : system;
    this.#clients = new ClientPool({
      system: this.#clientSystem,
      recorder,
      workload,
      state: this.#state,
      keys: this.#keys,
      slots: keys,
      clients: plan.clients.count,
      ops: plan.operations?.length ?? plan.ops,
      operations: plan.operations,
      pacing: plan.clients.pacing,
      races: plan.clients.races,
      colliding: plan.clients.colliding,
      soloCalls: plan.clients.soloCalls,
      isFaulty: () => this.#isFaulty(),
      faults: plan.faults,
      endNs: scheduleEndNs(plan.faults),
      random: random(plan.seed).split('clients'),
      onEvent: (event, invocation) => {
        this.#tally.take(event, invocation);
        this.#observer?.take(event, invocation);
        this.#checkOnline(event);
        if (event.type === 'invoke' && plan.final.writeMs !== undefined) this.#noteWrite(event);
        this.#nemesis.observe(event);
      },
      onDone: () => {
        this.#clientsDone = true;
        this.#healWhenDone();
      },
    });
    const { createNemesis = (settings) => new NemesisRun(settings) } = options;
    this.#nemesis = createNemesis({
      system,
      inject: plan.clients.colliding && injectWithSurge(system, this.#clients),
      recorder,
      faults: plan.faults,
      onRetry: (kind) =>
        this.#notes.push(`${kind} did not take effect as scheduled and was retried at the end`),
      onChange: ({ fault, nodes, links, counters, bitten, error }, phase) => {
        const { id, kind, shape } = fault;
        const report = { nodes, links, counters, bitten, error };
        this.#sample({ type: 'fault', phase, id, kind, shape, ...report });
        this.#clients.race();
        // An operator would not upgrade the next node either.
        if (kind === 'upgrade' && phase === 'stop' && error !== undefined) this.#stopWork();
      },
      onDone: () => {
        this.#nemesisDone = true;
        const endsWithFaults = plan.upgrade ?? plan.adaptive ?? plan.untilHealed;
        if (endsWithFaults !== undefined && plan.operations === undefined)
          system.at(system.nowNs() + FINAL_LOAD_NS, () => this.#stopWork());
        this.#healWhenDone();
      },
    });
  }

  /**
   * Runs to the end, and returns what went wrong as part of the result. It rejects only for a mistake in the user's
   * code.
   */
  async run(): Promise<RunRecord> {
    const { system, plan } = this.#options;
    system.onEvent((event) => this.#onSystemEvent(event));
    const runEnded = new Promise<RunRecord>((resolve) => {
      this.#end = resolve;
    });
    // The initial check races with the end of the run, because ending the run cancels the timers that the check waits
    // for.
    if (plan.initialCheck !== undefined)
      await Promise.race([this.#check(plan.initialCheck), runEnded]);
    if (this.#nemesis.ready !== undefined) await this.#nemesis.ready();
    if (plan.initialCheck === undefined || !this.#stopping) this.#start();
    const running = system.run();
    const runRecord = await runEnded;
    await running;
    if (this.#clientBug !== undefined) throw this.#clientBug;
    return runRecord;
  }

  async #check({ operations, timeoutMs }: NonNullable<Plan['initialCheck']>): Promise<void> {
    const { system, recorder } = this.#options;
    const { wrong, notes } = await initialCheck({
      system,
      nodes: system.nodes,
      header: recorder.history.header,
      operations,
      timeoutNs: timeoutMs * MS,
      isCancelled: () => this.#stopping,
    });
    if (this.#stopping) return;
    this.#notes.push(...notes);
    this.#wrongResponse = wrong;
    if (wrong !== undefined) this.#giveUp();
  }

  #start(): void {
    const { system, plan, clock } = this.#options;
    clock.begin();
    this.#options.onProgress?.(() => this.#progress());
    this.#sampleAll();
    this.#observer = this.#createObserver();
    if (plan.faults.length > 0 && this.#nemesis.isFollower !== true) this.#leader.start();
    system.suite?.start(this.#createSuiteControls());
    this.#clients.start();
    this.#nemesis.start();
    system.at(clock.systemNs(plan.timeLimitMs * MS), () => this.#stopWork());
  }

  #isFaulty(): boolean {
    return this.#nemesis.records.some(
      ({ startNs, stopNs }) => startNs !== undefined && stopNs === undefined,
    );
  }

  #createSuiteControls(): SuiteControls {
    const { recorder, clock, stopOnViolation } = this.#options;
    return {
      recorder,
      nowNs: () => clock.nowNs(),
      // After a crash, the remaining commands would fail only because of it.
      isHurried: () =>
        this.#interrupted ||
        this.#hasSuiteFailed ||
        this.#violation?.stopped === true ||
        this.#crashes.length > 0,
      firstFaultNs: () => recorder.history.nemesis[0]?.time,
      isFaulty: () => this.#isFaulty(),
      suspendFaults: () => this.#nemesis.suspend?.() ?? (() => {}),
      stop: () => this.#stopWork(),
      onFailure: () => {
        this.#hasSuiteFailed = stopOnViolation === true;
        if (this.#hasSuiteFailed) this.#stopWork();
      },
      note: (text) => this.#notes.push(text),
    };
  }

  #createObserver(): Observer | undefined {
    const { system, plan, recorder, clock } = this.#options;
    const lastPlannedNs = new Map(plan.operations?.map(({ key, atNs }) => [key, atNs]));
    const isHurried = (): boolean => this.#interrupted || this.#violation?.stopped === true;
    return system.createObserver?.({
      recorder,
      keys: this.#keys,
      timeoutMs: plan.clients.timeoutMs,
      nowNs: () => clock.nowNs(),
      isRetired: (key) =>
        (lastPlannedNs.get(key) ?? Infinity) < clock.nowNs() ||
        (plan.operations === undefined && this.#keys.remaining(key) === 0),
      isHurried,
      patienceMs: () => (isHurried() ? plan.clients.timeoutMs : plan.final.timeoutMs),
      onViolation: (key, invoke) => this.#recordViolation({ key, invoke, isAssertion: true }),
      onMistake: (error) => this.#abort(error),
    });
  }

  /**
   * Remembers an invocation as the template for the final write. Some clients cannot create a key by compare-and-set,
   * so any other write is preferred.
   */
  #noteWrite({ f, key, value }: HistoryEvent): void {
    if (this.#write !== undefined && (this.#write.f !== 'cas' || f === 'cas')) return;
    const op = { f, key: key as number, value };
    const template = writeTemplate(this.#createAdapter?.().request(op) ?? op);
    if (template !== undefined) this.#write = { f, template };
  }

  /** Stops the workload and the faults early, then finishes the run normally. It is idempotent. */
  interrupt(): void {
    if (this.#phase === 'done') return;
    this.#interrupted = true;
    this.#stopWork();
  }

  #progress(): Progress {
    return {
      phase: this.#phase,
      timeNs: this.#options.clock.nowNs(),
      tally: this.#tally,
      faults: this.#nemesis.records,
      status: this.#status,
      followed:
        this.#options.follower?.idle === false ? this.#options.follower.progress : undefined,
      violation: this.#violation,
    };
  }

  #checkOnline(event: HistoryEvent): void {
    const { follower } = this.#options;
    if (follower === undefined || this.#violation !== undefined) return;
    follower.take(event);
    if (follower.violation !== undefined) this.#recordViolation(follower.violation);
  }

  #recordViolation(violation: Omit<OnlineViolation, 'timeNs' | 'stopped'>): void {
    if (this.#violation !== undefined) return;
    const stopped = this.#options.stopOnViolation === true && this.#phase === 'working';
    this.#violation = { ...violation, timeNs: this.#options.clock.nowNs(), stopped };
    this.#options.onViolation?.(this.#violation);
    if (stopped) this.#stopWork();
  }

  #stopWork(): void {
    if (this.#phase !== 'working') return;
    const { system, plan } = this.#options;
    this.#stopping = true;
    this.#clients.stop();
    this.#nemesis.stop();
    system.suite?.stop();
    // A suite ends its commands itself, in its own time.
    if (system.suite?.next !== undefined) return this.#healWhenDone();
    const lingerNs = plan.clients.timeoutMs * MS + LINGER_NS;
    system.at(system.nowNs() + lingerNs, () => this.#healAfterInjections(INJECTION_NS));
  }

  /** A busy container engine may still be injecting a fault, which would otherwise count as ineffective. */
  #healAfterInjections(leftNs: number): void {
    const { system, plan } = this.#options;
    const isInjecting = this.#nemesis.records.some(
      ({ startNs, endNs }) => startNs !== undefined && endNs === undefined,
    );
    if (!isInjecting || leftNs <= 0 || plan.sim !== undefined) return this.#heal();
    system.at(system.nowNs() + SETTLE_NS, () => this.#healAfterInjections(leftNs - SETTLE_NS));
  }

  #healWhenDone(): void {
    const hasLoad = this.#options.system.suite?.isSelfDriven === true && !this.#stopping;
    if (this.#clientsDone && this.#nemesisDone && !hasLoad) this.#heal();
  }

  #enter(phase: Phase): void {
    this.#sample({ type: 'phase', phase });
    this.#phase = phase;
  }

  #heal(): void {
    if (this.#phase !== 'working') return;
    this.#enter('healing');
    this.#clients.close();
    const { system } = this.#options;
    system.suite?.stop();
    system.at(system.nowNs() + SETTLE_NS, () => this.#startFinalPhases());
  }

  #startFinalPhases(): void {
    const lastProcess = Math.max(0, ...this.#clients.workers.map(({ process }) => process));
    this.#finalPhases = new FinalPhases({
      ...this.#options,
      clientSystem: this.#clientSystem,
      workloadState: this.#state,
      observer: this.#observer,
      tally: this.#tally,
      keys: this.#keys.used,
      firstProcess: lastProcess + this.#options.plan.clients.count,
      write: this.#write?.template,
      lastReported: this.#lastReported,
      failedNodes: () => [
        ...this.#crashes.map(({ node }) => node),
        ...this.#lost.nodes,
        ...this.#stoppedByDamage,
      ],
      hasCrash: () => this.#crashes.length > 0,
      hasDamagedNode: () => this.#stoppedByDamage.length > 0,
      isDone: () => this.#phase === 'done',
      enter: (phase) => this.#enter(phase),
      recordStatus: (node, status) => this.#recordStatus(node, status),
      note: (text) => this.#notes.push(text),
      finish: (notServed) => this.#endSuite(() => this.#finish(notServed)),
    });
    this.#finalPhases.start();
  }

  /** The ending of a suite may destroy data, so it follows the final reads. */
  #endSuite(done: () => void): void {
    const { suite } = this.#options.system;
    if (suite === undefined || this.#phase === 'done') return done();
    this.#enter('ending');
    suite.conclude(done);
  }

  #finish(notServed: readonly FailedRead[]): void {
    if (this.#phase === 'done') return;
    this.#enter('done');
    this.#leader.stop();
    this.#observer?.close();
    const { system, recorder, workload } = this.#options;
    system.suite?.close();
    const record: RunRecord = {
      faults: this.#nemesis.records,
      tally: this.#tally,
      ...(system.suite?.next === undefined && {
        updates: countUpdates(recorder.history.events, workload),
      }),
      leaderChanges: countReportedChanges(this.#changes) ?? this.#leader.changes,
      notRecovered: this.#finalPhases?.notRecovered ?? [],
      notServed,
      finalWrite: this.#finalPhases?.finalWrite,
      wrongResponse: this.#wrongResponse,
      crashes: this.#crashes,
      ...(this.#lost.all.length > 0 && { lostHosts: this.#lost.all }),
      changes: this.#changes,
      ...(this.#reactions.length > 0 && { reactions: this.#reactions }),
      gone: this.#supervisorExit,
      broken: this.#broken,
      interrupted: this.#interrupted,
      violation: this.#violation,
      judgedLate: this.#options.follower?.left ?? [],
      durationNs: this.#options.clock.nowNs(),
      notes: [...this.#notes, ...this.#lost.all.map(lostText)],
    };
    this.#end?.(excuseDamagedNodes(record, this.#stoppedByDamage));
    system.finish();
  }

  #onSystemEvent(raw: SystemEvent): void {
    if (this.#phase === 'done') return;
    const event = 'log' in raw ? { ...raw, log: raw.log.map(redact) } : raw;
    if (event.type === 'client-error') return this.#takeClientError(event);
    this.#sample({ ...event });
    const timeNs = this.#options.clock.nowNs();
    if (event.type === 'note') this.#notes.push(event.text);
    if (event.type === 'reaction') this.#recordReaction(event);
    if (event.type === 'status') this.#recordStatus(event.node, event.status);
    if (event.type === 'gone') this.#supervisorExit = { ...event, timeNs };
    if (event.type === 'broken') this.#broken = { ...event, timeNs };
    if (event.type === 'gone' || event.type === 'broken') this.#giveUp();
    if (event.type !== 'exit' || this.#lost.take(event, timeNs)) return;
    if (this.#nemesis.damaged(event.node)) return void this.#stoppedByDamage.push(event.node);
    if (this.#nemesis.explains(event.node)) return;
    // A node that crashes on every start is reported once.
    if (!this.#crashes.some(({ node }) => node === event.node))
      this.#crashes.push({ ...event, timeNs });
    this.#stopWork();
  }

  /**
   * Handles an error from the client. A programming error in a user's target ends the run, unless a fault has already
   * started, because an unexpected response may then be the cause.
   */
  #takeClientError({ hook, error }: Extract<SystemEvent, { type: 'client-error' }>): void {
    if (hook === 'connect') this.#tally.takeConnectError(describeError(error));
    const hadFault = this.#nemesis.records.some(({ startNs }) => startNs !== undefined);
    const isTargetBug =
      this.#options.plan.target !== undefined && !hadFault && isProgrammingError(error);
    if (isTargetBug || error instanceof WorkloadError) this.#abort(targetError(hook, error));
  }

  /** Ends the run because of a mistake in the user's code. */
  #abort(error: Error): void {
    this.#clientBug ??= error;
    this.#giveUp();
  }

  #recordReaction({ node, kind, text }: Reaction): void {
    // The history's clock has not started during the initial check.
    if (this.#tally.invoked === 0) return void this.#notes.push(text);
    const { time } = this.#options.recorder.nemesis('reaction', {
      id: 0,
      nodes: [node],
      links: [],
      kind,
      text,
    });
    this.#reactions.push({ node, kind, text, timeMs: Math.round(time / MS) });
  }

  /** Ends the run at once, without the final reads. */
  #giveUp(): void {
    this.#stopping = true;
    this.#clients.close();
    this.#nemesis.abandon();
    this.#finish([]);
  }

  /** Samples every node's status every 100 ms until the run ends. */
  #sampleAll(): void {
    const { system } = this.#options;
    if (this.#phase === 'done') return;
    for (const node of system.nodes) {
      system.status(node, (status) => {
        this.#sample({ type: 'status', node, status: status ?? null });
        this.#recordStatus(node, status);
      });
    }
    system.at(system.nowNs() + SAMPLE_NS, () => this.#sampleAll());
  }

  #recordStatus(node: NodeName, status: NodeStatus | undefined): void {
    if (this.#phase === 'done') return;
    this.#status.set(node, status);
    if (status !== undefined) this.#lastReported.set(node, status);
    for (const change of this.#statusChanges.of(node, status)) {
      this.#changes.push({ ...change, timeNs: this.#options.clock.nowNs() });
      this.#sample({ ...change });
    }
    if (status?.state === 'lost') this.#giveUpIfLost();
  }

  /** Stops the workload once all nodes report that the data is lost, because no further operation can succeed. */
  #giveUpIfLost(): void {
    const { nodes } = this.#options.system;
    if (nodes.every((node) => this.#status.get(node)?.state === 'lost')) this.#stopWork();
  }

  #sample(line: Readonly<Record<string, unknown>>): void {
    if (this.#phase !== 'done')
      this.#options.sample?.({ time: this.#options.clock.nowNs(), ...line });
  }
}
