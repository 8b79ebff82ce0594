/** Checks the keys of the experiments by comparing them with serial runs, once they have settled. */
import { plural } from '../../../base/format.ts';
import { given } from '../../../base/given.ts';
import { matchOrders } from '../../../checkers/serial/match-orders.ts';
import {
  type CompletedCall,
  type Exemptions,
  getSubject,
  isConcurrent,
  isExempt,
  isInterruption,
  nameSequence,
} from '../../../checkers/serial/serial-events.ts';
import type {
  PlannedCall,
  Experiment,
  ExperimentKind,
} from '../../../checkers/steps/step-events.ts';
import { redactObservation } from '../../../history/redact-history.ts';
import { Budget } from '../budget.ts';
import { listLateSteps } from '../experiments/call-progress.ts';
import type { AttributedStep } from '../experiments/call.ts';
import type { Task } from '../experiments/catalog.ts';
import { toCompleted } from '../experiments/completed-call.ts';
import { Executor, type ExecutorOptions } from '../experiments/executor.ts';
import type { Oracle } from '../experiments/oracle.ts';
import type { Performed } from '../experiments/performed.ts';
import type { Round } from '../experiments/rounds.ts';
import { SerialRuns } from '../experiments/serial-runs.ts';
import { Confirmer, type ConfirmerOptions } from './confirmer.ts';
import { Continuations } from './continuations.ts';
import { type SettlingOptions, SettlingQueue } from './settling-queue.ts';
import type { Unobserved } from './state-reader.ts';

export interface SerialOracleOptions
  extends
    Omit<SettlingOptions, 'clock'>,
    Pick<ExecutorOptions, 'direct' | 'relay' | 'random'>,
    Pick<ConfirmerOptions, 'repairMs' | 'onDifference' | 'onRetraction'> {
  readonly rounds: readonly Round[];
  readonly exemptions: Exemptions | undefined;
  readonly budgetMs: number;
  nameKey(key: number): string;
  /** Receives the steps at which the comparison accounts for the crashes itself. */
  claimCrashes(steps: readonly AttributedStep[]): void;
}

type Calls = readonly PlannedCall[];

/** The optional experiments run only during this time, or a third of the budget. */
const OPTIONAL_MS = 20_000;
/** The limit includes the waits, so it allows for this many settling times, which a turn of each kind needs. */
const MIN_WAITS = 6;
/** The last confirmations may take this much longer than the limit, and the last observations as long again once they are due. */
const OVERTIME_MS = 60_000;
/** A review of many suspects or large states is slow, so the experiments get this many times as long before the next one. */
const WORK_PER_REVIEW = 4;
const RATE_LIMITED = /\b(?:HTTP|status(?: code)?) 429\b/i;
const MIN_BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 3200;
const FAULTS: readonly ExperimentKind[] = ['kill', 'reset', 'stall'];

export class SerialOracle implements Oracle {
  readonly budget: Budget;
  readonly executor: Executor;
  readonly serialRuns: SerialRuns;
  readonly rounds: Round[];
  readonly gaps = [];
  readonly #options: SerialOracleOptions;
  readonly #queue: SettlingQueue;
  readonly #confirmer: Confirmer;
  readonly #bySuccess = new Continuations((calls) => this.#succeeds(calls));
  readonly #byEffect = new Continuations((calls) => this.#changesState(calls));
  /** The sequences after which an action can succeed only once more. */
  readonly #limits = new Set<string>();
  #lastKind: ExperimentKind = 'race';
  #backoffMs = MIN_BACKOFF_MS;
  #nextReviewMs = 0;
  #isSettling = false;

  constructor(options: SerialOracleOptions) {
    const { direct, relay, budgetMs, settleMs } = options;
    const { clock } = direct;
    const isStopped = (): boolean => !this.#hasTime(OVERTIME_MS);
    const queue = new SettlingQueue({ ...options, clock });
    this.#options = options;
    this.#queue = queue;
    this.rounds = [...options.rounds];
    this.budget = new Budget(
      {
        budgetMs: Math.min(OPTIONAL_MS, budgetMs / 3),
        limitMs: Math.max(budgetMs, MIN_WAITS * settleMs),
        allowsOvertime: true,
      },
      clock,
      // Like the restarts, the waits count only against the limit, or they would leave no time for optional experiments.
      {
        get restartMs() {
          return (relay?.services.restartMs ?? 0) + queue.idleMs;
        },
      },
    );
    this.executor = new Executor(options);
    this.serialRuns = new SerialRuns({
      clock,
      isStopped,
      perform: async (...run) => this.#ifComparable(await this.executor.runSerially(...run)),
      onRun: (run, ageMs) => this.#addSerialRun(run, ageMs),
    });
    this.#confirmer = new Confirmer({
      ...options,
      queue,
      isStopped,
      replay: async ({ key, ...task }) => {
        await this.#runExperiment(task, key);
      },
      runControls: (calls, times) => this.#runControls(calls, times),
    });
  }

  get isOver(): boolean {
    return !this.executor.canRun;
  }

  get hasDifferences(): boolean {
    return this.#confirmer.confirmed > 0;
  }

  get activity(): string | undefined {
    const { confirmed } = this.#confirmer;
    const parts = [
      confirmed > 0 && plural(confirmed, 'difference'),
      this.#isSettling && 'waiting for keys to settle',
    ];
    return parts.filter(Boolean).join(', ') || undefined;
  }

  /** An action may also succeed without any effect, which shows only once its keys have settled. */
  continueRounds(begun: readonly Round[]): void {
    this.rounds.unshift(...this.#bySuccess.list(begun.slice(-1)));
    if (this.rounds.length === 0 && this.#queue.isEmpty)
      this.rounds.push(...this.#byEffect.list(begun));
  }

  addLimit(before: Calls): void {
    this.#limits.add(nameSequence(before));
  }

  /** Only states are compared, and a call that has nothing left to commit cannot change them. */
  accepts({ schedule, followsWrites }: Task): boolean {
    const { exemptions } = this.#options;
    if (followsWrites === true || isExempt(getSubject(schedule), exemptions)) return false;
    // The loss of a connection during a race is also an interruption of the first call.
    return !isInterruption(schedule) || !isExempt([schedule.first.action], exemptions);
  }

  async awaitTurn(kind: ExperimentKind): Promise<void> {
    const hasSuspects = kind !== this.#lastKind && this.#confirmer.hasBatches;
    if (kind !== 'race' && (hasSuspects || this.#queue.excludes(kind))) await this.conclude();
    this.#lastKind = kind;
  }

  async perform(task: Task): Promise<Performed | undefined> {
    const { kind, before, first, second } = task.schedule;
    const pair = [first, second];
    for (const order of isConcurrent(task.schedule) ? [pair, pair.toReversed()] : []) {
      await this.serialRuns.ensure([...before, ...order]);
      if (kind === 'race') await this.review();
    }
    return this.#runExperiment(task);
  }

  /** This also replays the suspects of races. Those of faults wait for the end of their turn, so that they settle together. */
  async review(): Promise<void> {
    if (this.#options.direct.clock.nowMs() < this.#nextReviewMs) return;
    await this.#observe();
    if (this.#lastKind === 'race') await this.#confirmer.advance();
  }

  async conclude(): Promise<void> {
    const queue = this.#queue;
    await this.executor.confirmRecovery();
    this.#isSettling = true;
    do {
      await queue.wait();
      await this.#observe();
      if (this.#hasTime(OVERTIME_MS)) await this.#confirmer.advance();
    } while (!queue.isEmpty && !this.#options.isStopped());
    this.#isSettling = false;
  }

  async #observe(): Promise<void> {
    const { direct, repairMs, isStopped } = this.#options;
    const { clock } = direct;
    const keys = await this.#queue.observeDue(() => this.#hasTime(2 * OVERTIME_MS + repairMs));
    if (keys.length === 0 || isStopped()) return;
    const startMs = clock.nowMs();
    this.#confirmer.review(this.#queue.isEmpty ? undefined : keys);
    this.#nextReviewMs = clock.nowMs() + WORK_PER_REVIEW * (clock.nowMs() - startMs);
  }

  async #runExperiment(
    { schedule, statement, isLate }: Pick<Task, 'schedule' | 'statement' | 'isLate'>,
    replayOf?: number,
  ): Promise<Performed | undefined> {
    const attempt = await this.executor.runExperiment(schedule);
    await this.executor.recover();
    if ((await this.#ifComparable(attempt)) === undefined) return undefined;
    const execution = { ...this.#describe(attempt), schedule, ...given({ statement, replayOf }) };
    const excludes = await this.#listExcluded(execution, isLate === true);
    this.#queue.add({ execution, lines: attempt.lines, excludes });
    // A call of the load may have met a timeout or a rate limit, unless it has succeeded.
    for (const each of attempt.load ?? [])
      if (each.calls.at(-1)?.outcome?.type === 'ok' && each.hasResponses)
        this.#queue.add({
          execution: { ...execution, ...this.#describe(each) },
          lines: each.lines,
          excludes,
        });
    return attempt;
  }

  /**
   * Any fault can damage the background work of a race, and a restart can repair a reset. A kill has left nothing to repair if
   * its key already matches a serial run. The kills of a worker do not wait for each other's redeliveries.
   */
  async #listExcluded(
    execution: Unobserved & { readonly schedule: Experiment },
    isLate: boolean,
  ): Promise<readonly ExperimentKind[]> {
    const { schedule } = execution;
    if (schedule.kind === 'race') return FAULTS;
    if (schedule.kind !== 'kill') return ['kill'];
    const observed = redactObservation({ ...(await this.#queue.read(execution)), schedule });
    if (!('paths' in matchOrders(observed, this.#options.comparator.model))) return [];
    return isLate ? ['reset', 'stall'] : FAULTS;
  }

  #addSerialRun(run: Performed, ageMs: number): void {
    const late = listLateSteps(run.steps);
    // A late step that the footprint has missed gets no experiment, so it must remain an unmet requirement.
    this.#options.claimCrashes([
      ...run.steps.filter((step) => !late.includes(step)),
      ...this.serialRuns.listCommonSteps(run.calls),
    ]);
    const hasWritten = this.serialRuns.hasWritten(run);
    const execution = { ...this.#describe(run), ...given({ hasWritten }) };
    this.#queue.add({ execution, lines: [], excludes: FAULTS }, ageMs);
  }

  /** One run is observed twice, which shows the values that depend on the age of a key. A fault may have damaged the old ones. */
  async #runControls(calls: Calls, times: number): Promise<number | undefined> {
    const queue = this.#queue;
    await this.executor.confirmRecovery();
    const runs = this.serialRuns.list(calls);
    const old = runs.find(({ key }) => key > this.executor.lastFaultKey && queue.has(key));
    if (old !== undefined && !queue.isPending(old.key)) queue.observeLater(old.key);
    const last = await this.serialRuns.ensure(calls, runs.length + times);
    if (old === undefined && last !== undefined)
      queue.observeLater(last, 2 * this.#options.settleMs);
    return last;
  }

  /** A timeout or a rate limit depends on the other keys, so the application gets time before the next calls. */
  async #ifComparable(performed: Performed): Promise<Performed | undefined> {
    if (this.#options.isStopped()) return undefined;
    const { calls } = this.#describe(performed);
    if (performed.hasResponses && !this.#isRateLimited(calls)) {
      this.#backoffMs = MIN_BACKOFF_MS;
      return performed.isCovered ? performed : undefined;
    }
    await this.#options.direct.clock.sleep(this.#backoffMs);
    this.#backoffMs = Math.min(2 * this.#backoffMs, MAX_BACKOFF_MS);
    return undefined;
  }

  /** A limit that two fresh keys have reached at the same count is a quota of the key, which refuses one of the last two calls. */
  #isRateLimited(calls: readonly CompletedCall[]): boolean {
    const refused = calls.filter(({ error = '' }) => RATE_LIMITED.test(error));
    const isAtQuota =
      this.#limits.has(nameSequence(calls.slice(0, -2))) &&
      calls.slice(0, -2).every(({ outcome }) => outcome === 'ok');
    return refused.length > (isAtQuota ? 1 : 0);
  }

  #describe({ key, calls, isSequential, isConflictFree }: Performed): Unobserved {
    return {
      key,
      name: this.#options.nameKey(key),
      calls: calls.map((call) => toCompleted(call, call)),
      ...(isSequential === true && { isSequential }),
      ...(isConflictFree === true && { isConflictFree }),
    };
  }

  #succeeds(calls: Calls): boolean {
    const [run] = this.serialRuns.list(calls);
    return run !== undefined && this.#describe(run).calls.at(-1)?.outcome === 'ok';
  }

  #changesState(calls: Calls): boolean | undefined {
    const { model } = this.#options.comparator;
    const [run] = model.listRuns(redactObservation({ calls }).calls);
    return run && model.changesState(run);
  }

  #hasTime(extraMs: number): boolean {
    return !this.#options.isStopped() && this.budget.leftMs > -extraMs;
  }
}
