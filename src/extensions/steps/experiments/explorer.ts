/** Learns the steps of each round and runs its experiments, until none is left, the time is up or the oracle ends the search. */
import { joinList, plural } from '../../../base/format.ts';
import { MIN_SERIAL_RUNS } from '../../../checkers/serial/serial-model.ts';
import type {
  ExperimentCoverage,
  Experiment,
  ExperimentKind,
} from '../../../checkers/steps/step-events.ts';
import type { Reach } from '../step-requirements.ts';
import { listEarlyRaces, listTasks, type Permission, type Task } from './catalog.ts';
import type { Footprint } from './footprint.ts';
import { Limits, type Probe } from './limits.ts';
import type { Oracle } from './oracle.ts';
import { listCalls, type Round } from './rounds.ts';
import { NEW_STEP, TaskQueue } from './task-queue.ts';

export interface ExplorerOptions {
  readonly oracle: Oracle;
  /** The footprint of each action in the preflight. */
  readonly preflight: ReadonlyMap<string, Footprint>;
  readonly allows: Permission;
}

type Work = Task | Round | Probe;

/** A restart includes a reconnection, so a reset cannot repair what a kill has left, whereas a kill can repair a reset. */
const TURNS: readonly ExperimentKind[] = ['race', 'kill', 'reset', 'stall'];
const MIN_TURN_MS = 2500;
/** A turn may require a wait, so each lasts for a share of the time so far. Races find the most. */
const TURN_SHARES: Readonly<Record<ExperimentKind, number>> = {
  race: 1 / 2,
  kill: 1 / 4,
  reset: 1 / 4,
  stall: 1 / 4,
};
/** The pairs grow with the square of the actions, so after this time, or half of the limit, they yield to the first faults. */
const FIRST_RACES_MS = 45_000;
export const REPLAYS = 5;

export class Explorer {
  readonly tasks = new TaskQueue();
  readonly #options: ExplorerOptions;
  readonly #oracle: Oracle;
  readonly #limits: Limits;
  readonly #begun: Round[] = [];
  /** For each action that has been learned, whether one of its calls has taken a step. */
  readonly #hasSteps = new Map<string, boolean>();
  #unlearned = 0;
  #activity: string | undefined;

  constructor(options: ExplorerOptions) {
    this.#options = options;
    this.#oracle = options.oracle;
    this.#limits = new Limits(options.oracle);
  }

  get activity(): string | undefined {
    return this.#oracle.activity ?? this.#activity;
  }

  get coverage(): Pick<ExperimentCoverage, 'schedules' | 'dependencies' | 'gaps'> {
    const { rounds, executor, gaps } = this.#oracle;
    const { counts, dependencies, optional } = this.tasks;
    const stepless = [...this.#hasSteps].flatMap(([action, hasSteps]) => (hasSteps ? [] : action));
    const unprobed = this.#limits.probes.map(({ call }) => call.action);
    const own = [
      stepless.length > 0 && `${joinList(stepless)} sent nothing through the relay`,
      optional > 0 && plural(optional, 'optional experiment'),
      rounds.length > 0 && `${plural(rounds.length, 'more sequence')} of calls`,
      unprobed.length > 0 && `the search for a limit of ${joinList(unprobed)}`,
      this.#unlearned > 0 &&
        `${plural(this.#unlearned, 'sequence')} of calls that failed without a fault`,
      executor.unrecoveredKey !== undefined &&
        'the remaining experiments, because the actions kept failing after one',
    ].filter((gap) => gap !== false);
    return { schedules: counts, dependencies, gaps: [...gaps, ...own] };
  }

  get reach(): Reach {
    const calls = [...this.#begun, ...this.#oracle.rounds].flatMap(listCalls);
    const actions = new Set(calls.map(({ action }) => action));
    const unlearnedActions = [...actions].filter((action) => !this.#hasSteps.has(action));
    return { ...this.tasks.reach, unlearnedActions };
  }

  /** With a stored experiment, only that is repeated, unless the code has changed so that its step no longer occurs. */
  async run(stored?: Experiment): Promise<void> {
    const oracle = this.#oracle;
    if (stored !== undefined && (await this.#repeat(stored))) return oracle.conclude();
    do {
      while (this.#hasWork()) for (const kind of TURNS) await this.#takeTurn(kind);
      await oracle.conclude();
      // The states of the settled keys may show that further rounds are needed.
    } while (this.#hasWork());
  }

  #hasWork(): boolean {
    return TURNS.some((kind) => this.#findNext(kind) !== undefined);
  }

  #hasTime({ isOptional }: Pick<Task, 'isOptional'>): boolean {
    const { budget, isOver } = this.#oracle;
    return !isOver && (isOptional === true ? budget.hasTime() : budget.hasEssentialTime());
  }

  /** The steps of a round are learned in the turn of the races, which need them first. */
  #findNext(kind: ExperimentKind): Work | undefined {
    const task = this.tasks.peek(kind);
    if (kind !== 'race' || task?.isOptional === false) return this.#select(task);
    this.#oracle.continueRounds?.(this.#begun);
    const [round] = this.#oracle.rounds;
    const [probe] = this.#limits.probes;
    // Other inputs are more promising than minor steps, but other states are not.
    const hasOtherInputs = round?.before.length === 0 && task?.isMinor === true;
    return round?.isOptional !== true || hasOtherInputs
      ? this.#select(probe, round, task)
      : this.#select(probe, task, round);
  }

  /** Returns the first one for which there is time. */
  #select(...candidates: (Work | undefined)[]): Work | undefined {
    return candidates.find((each) => each !== undefined && this.#hasTime(each));
  }

  #hasTimeForRaces(): boolean {
    const { budget } = this.#oracle;
    return budget.usedMs < FIRST_RACES_MS && budget.hasEssentialTime(1 / 2);
  }

  /**
   * Each action first gets one experiment of each kind, then each step one crash, and then each pair one race. Until then, any
   * other experiments only fill a turn of the minimum length.
   */
  #isTurnOver(kind: ExperimentKind, startMs: number): boolean {
    const { tasks } = this;
    const hasPairs = tasks.hasFirst('race', NEW_STEP);
    if (kind === 'race' ? hasPairs && this.#hasTimeForRaces() : tasks.hasFirst(kind)) return false;
    const urgent =
      TURNS.findLast((each) => tasks.hasFirst(each)) ??
      (['kill', 'race'] as const).find((each) => tasks.hasFirst(each, NEW_STEP));
    const shareMs = urgent === undefined ? TURN_SHARES[kind] * startMs : 0;
    return (
      urgent !== kind && this.#oracle.budget.usedMs - startMs >= Math.max(MIN_TURN_MS, shareMs)
    );
  }

  async #takeTurn(kind: ExperimentKind): Promise<void> {
    const oracle = this.#oracle;
    // The wait for the turn is no part of it.
    if (this.#findNext(kind) !== undefined) await oracle.awaitTurn(kind);
    const startMs = oracle.budget.usedMs;
    do {
      const next = this.#findNext(kind);
      if (next === undefined) break;
      if ('pairs' in next) await this.#beginRound();
      else if ('call' in next) await this.#probeLimit(next);
      else await this.#perform(next);
    } while (!this.#isTurnOver(kind, startMs));
    if (!oracle.isOver) await oracle.executor.confirmRecovery();
  }

  async #perform(task: Task): Promise<void> {
    await this.#oracle.awaitTurn(task.schedule.kind);
    if (!this.#hasTime(task)) return;
    this.tasks.conclude(task, await this.#oracle.perform(task));
    await this.#oracle.review();
  }

  async #beginRound(): Promise<void> {
    const oracle = this.#oracle;
    const round = oracle.rounds.shift() as Round;
    this.#begun.push(round);
    if (this.#begun.length === 1) await this.#raceEarly(round);
    await this.#learn(round);
    const tasks = listTasks(round, (call) => oracle.serialRuns.find([...round.before, call]));
    for (const task of tasks.filter(this.#isAllowed)) this.tasks.add(task);
    this.#limits.plan(round);
  }

  async #probeLimit(probe: Probe): Promise<void> {
    this.#activity = `searching for a limit of ${probe.call.action}`;
    const round = await this.#limits.probe(() => this.#hasTime(probe));
    this.#activity = undefined;
    if (round !== undefined) this.#oracle.rounds.unshift(round);
  }

  async #learn(round: Round): Promise<void> {
    const oracle = this.#oracle;
    const { serialRuns } = oracle;
    const calls = listCalls(round);
    this.#activity = 'learning the steps of the actions';
    await serialRuns.learn(round.before, calls, () => oracle.review());
    this.#activity = undefined;
    for (const call of calls) {
      const sequence = [...round.before, call];
      const hasSteps = serialRuns.listCommonSteps(sequence).length > 0;
      if (serialRuns.list(sequence).length >= MIN_SERIAL_RUNS)
        this.#hasSteps.set(call.action, hasSteps || this.#hasSteps.get(call.action) === true);
      else if (this.#hasTime(round)) this.#unlearned += 1;
    }
  }

  /** The serial runs of all single calls may take a slow application half a minute, which the first report need not wait for. */
  async #raceEarly(round: Round): Promise<void> {
    const oracle = this.#oracle;
    for (const task of listEarlyRaces(round, this.#options.preflight).filter(this.#isAllowed)) {
      if (oracle.isOver || !this.#hasTimeForRaces()) return;
      const performed = await oracle.perform(task);
      if (performed !== undefined) this.tasks.coverEarly(task, performed);
      await oracle.review();
      // No footprint is learned after a violation, so the race counts as it is.
      if (oracle.isOver) this.tasks.add(task);
    }
  }

  readonly #isAllowed = (task: Task): boolean =>
    this.#oracle.accepts(task) &&
    (task.route === undefined || this.#options.allows(task.schedule.kind, task.route));

  /** Returns false if no run has reached the step. */
  async #repeat(schedule: Experiment): Promise<boolean> {
    const oracle = this.#oracle;
    await this.#learn(oracle.rounds[0] as Round);
    this.#activity = 'replaying the stored experiment';
    const task = { name: 'stored', schedule };
    let hits = 0;
    for (let misses = 0; hits + misses < REPLAYS && misses < 2 && !oracle.isOver;) {
      if ((await oracle.perform(task)) === undefined) misses += 1;
      else hits += 1;
      await oracle.review();
    }
    this.#activity = undefined;
    if (hits === 0) return false;
    oracle.rounds.length = 0;
    this.tasks.add(task);
    this.tasks.conclude(task, {});
    return true;
  }
}
