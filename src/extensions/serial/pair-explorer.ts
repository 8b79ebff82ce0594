/** Runs the races and then the faults of all rounds, until none is left or the time is up. */
import { plural } from '../../base/format.ts';
import { isInterruption, type Subject } from '../../checkers/serial/serial-events.ts';
import type { PlannedCall, ScheduleKind } from '../../checkers/steps/step-events.ts';
import { redactObservation } from '../../history/redact-history.ts';
import { Confirmer, type ConfirmerOptions } from './confirmer.ts';
import { Continuations } from './continuations.ts';
import type { Executor } from './executor.ts';
import type { Footprint } from './footprint.ts';
import { listEarlyRaces, listFaults, listRaces, type Task } from './list-tasks.ts';
import { listActions, type Round } from './rounds.ts';
import { SerialRuns } from './serial-runs.ts';
import type { SettlingQueue } from './settling-queue.ts';
import { TaskList } from './task-list.ts';

export interface PairExplorerOptions extends Pick<
  ConfirmerOptions,
  'comparator' | 'repairMs' | 'onDifference' | 'onRetraction'
> {
  readonly rounds: readonly Round[];
  /** The footprint of each action in the preflight. */
  readonly preflight: ReadonlyMap<string, Footprint>;
  readonly executor: Executor;
  readonly queue: SettlingQueue;
  readonly budgetMs: number;
  allows(task: Task): boolean;
  isStopped(): boolean;
}

/** Races find far more than faults do, so they get this share of the time first. */
const RACE_SHARE = 0.85;
/** The last confirmations may take this much longer than the budget, and the last observations as long again. */
const OVERTIME_MS = 60_000;
/** A review of many suspects or large states is slow, so the schedules get this many times as long before the next one. */
const WORK_PER_REVIEW = 4;

export class PairExplorer {
  readonly tasks = new TaskList();
  readonly #options: PairExplorerOptions;
  readonly #rounds: Round[];
  readonly #serialRuns: SerialRuns;
  readonly #confirmer: Confirmer;
  readonly #startMs = performance.now();
  readonly #begun: Round[] = [];
  readonly #bySuccess = new Continuations(
    (calls) => this.#serialRuns.getLastOutcome(calls) === 'ok',
  );
  readonly #byEffect = new Continuations((calls) => this.#changesState(calls));
  #nextReviewMs = 0;
  #isSettling = false;

  constructor(options: PairExplorerOptions) {
    this.#options = options;
    this.#rounds = [...options.rounds];
    const isStopped = (): boolean => !this.#hasTime(1, OVERTIME_MS);
    this.#serialRuns = new SerialRuns(options.executor, options.queue, isStopped);
    this.#confirmer = new Confirmer({ ...options, serialRuns: this.#serialRuns, isStopped });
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

  get omitted(): Subject[] {
    return [...this.tasks.omitted, ...this.#rounds.flatMap(({ pairs }) => pairs.map(listActions))];
  }

  async run(): Promise<void> {
    for (const share of [RACE_SHARE, 1]) {
      await this.#runRaces(share);
      while (this.#hasTime(share) && this.#continueByEffect()) await this.#runRaces(share);
      // A restart could repair or damage the keys of the other faults, so each kind is observed before the next.
      await this.#runFaults('reset');
      await this.#runFaults('kill');
      await this.#runFaults('stall');
    }
  }

  async #runRaces(share: number): Promise<void> {
    while (this.#hasTime(share)) {
      const [task] = this.tasks.list('race');
      if (task !== undefined) this.tasks.conclude(task, await this.#perform(task));
      else if (!(await this.#beginRound())) break;
      await this.#followUp();
    }
    // These faults take seconds, so their keys are older than those of the serial runs when they are observed.
    for (const { schedule } of this.tasks.list('kill', 'stall'))
      this.#serialRuns.revisit([...schedule.before, schedule.first]);
    await this.#settle(true);
  }

  async #runFaults(kind: ScheduleKind): Promise<void> {
    while (this.#hasTime(1)) {
      const [task] = this.tasks.list(kind);
      if (task === undefined) break;
      this.tasks.conclude(task, await this.#perform(task));
      await this.#observe();
    }
    await this.#options.executor.confirmRecovery();
    await this.#settle(false);
  }

  /** Returns false if no round is left. */
  async #beginRound(): Promise<boolean> {
    this.#rounds.unshift(...this.#bySuccess.list(this.#begun.slice(-1)));
    const round = this.#rounds.shift();
    if (round === undefined) return false;
    this.#begun.push(round);
    if (this.#begun.length === 1) await this.#raceEarly(round);
    const calls = [...round.pairs.flat(), ...round.faulted];
    const find = await this.#serialRuns.learn(round.before, calls, () => this.#followUp());
    for (const task of [...listRaces(round, find), ...listFaults(round, find)])
      if (this.#options.allows(task)) this.tasks.add(task);
    return true;
  }

  /** The serial runs of all single calls may take a slow application half a minute, which the first report need not wait for. */
  async #raceEarly(round: Round): Promise<void> {
    const { preflight, allows } = this.#options;
    for (const task of listEarlyRaces(round, preflight).filter(allows)) {
      if (!this.#hasTime(RACE_SHARE)) return;
      if (await this.#perform(task)) this.tasks.coverEarly(task);
      await this.#followUp();
    }
  }

  /** An action may also succeed without any effect, which shows only once its keys have settled. Returns whether one did. */
  #continueByEffect(): boolean {
    const rounds = this.#byEffect.list(this.#begun);
    this.#rounds.push(...rounds);
    return rounds.length > 0;
  }

  #changesState(calls: readonly PlannedCall[]): boolean | undefined {
    const { model } = this.#options.comparator;
    const [run] = model.listRuns(redactObservation({ calls }).calls);
    return run && model.changesState(run);
  }

  /** Returns whether the schedule was covered. */
  async #perform(task: Task): Promise<boolean> {
    const { executor, queue } = this.#options;
    const { kind, before, first, second } = task.schedule;
    const pair = [first, second];
    for (const order of isInterruption(task.schedule) ? [] : [pair, pair.toReversed()]) {
      await this.#serialRuns.ensure([...before, ...order]);
      if (kind === 'race') await this.#followUp();
    }
    const performed = await executor.runSchedule(task);
    if (performed !== undefined) queue.add(performed);
    return performed !== undefined;
  }

  /** Observes the keys that have settled, and replays their suspects. */
  async #followUp(): Promise<void> {
    if (performance.now() < this.#nextReviewMs) return;
    await this.#observe();
    await this.#confirmer.advance();
  }

  async #observe(): Promise<void> {
    const { queue, isStopped } = this.#options;
    const keys = await queue.observeDue(() => this.#hasTime(1, 2 * OVERTIME_MS));
    if (keys.length === 0 || isStopped()) return;
    const startMs = performance.now();
    this.#confirmer.review(queue.isEmpty ? undefined : keys);
    this.#nextReviewMs = performance.now() + WORK_PER_REVIEW * (performance.now() - startMs);
  }

  /** Waits until every key has been observed and every suspect decided. The replay of a fault must wait for the other keys. */
  async #settle(areRaces: boolean): Promise<void> {
    const { queue, isStopped } = this.#options;
    this.#isSettling = true;
    do {
      await queue.wait();
      await this.#observe();
      if ((areRaces || queue.isEmpty) && this.#hasTime(1, OVERTIME_MS))
        await this.#confirmer.advance();
    } while (!queue.isEmpty && !isStopped());
    this.#isSettling = false;
  }

  /** The waits do not count, because a long settling time would otherwise leave none for the faults. */
  #hasTime(share: number, extraMs = 0): boolean {
    const { budgetMs, queue, isStopped } = this.#options;
    return (
      !isStopped() && performance.now() - this.#startMs - queue.idleMs < share * budgetMs + extraMs
    );
  }
}
