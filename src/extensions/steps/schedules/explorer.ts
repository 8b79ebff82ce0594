/** Learns the steps of each scenario and runs its schedules, until the time is up or a failure is confirmed. */
import { joinList, plural } from '../../../base/format.ts';
import { given } from '../../../base/given.ts';
import type {
  Coverage,
  Schedule,
  ScheduleKind,
  Trace,
} from '../../../checkers/steps/step-events.ts';
import type { Budget } from '../budget.ts';
import type { Reach } from '../step-obligations.ts';
import { AttemptRunner, type AttemptRunnerOptions } from './attempt-runner.ts';
import type { Attempt } from './attempt.ts';
import { listRelevantSteps } from './call-progress.ts';
import type { AttributedStep } from './call.ts';
import { Catalog, type LearnedStep, type Permission, type ScenarioGroup } from './catalog.ts';
import { Confirmation, REPLAYS } from './confirmation.ts';

export interface ExplorerOptions extends AttemptRunnerOptions {
  readonly groups: readonly ScenarioGroup[];
  readonly allows: Permission;
  readonly budget: Budget;
  /** The only schedule to run, in a replay. */
  readonly schedule: Schedule | undefined;
}

const MAX_LEARNING_RUNS = 4;
/** The schedule that is running at the time limit may take this much longer, besides its stall. */
const OVERRUN_MS = 10_000;
const POLL_MS = 200;
/** Races are fast and their failures the easiest to understand, so they begin before the faults. */
const HEAD_START_MS = 2500;

export class Explorer {
  readonly #options: ExplorerOptions;
  readonly #runner: AttemptRunner;
  readonly #confirmation: Confirmation;
  readonly #catalog: Catalog;
  /** The scenarios whose steps have not been learned yet. */
  readonly #groups: ScenarioGroup[];
  readonly #spentMs = new Map<ScheduleKind, number>([['race', -HEAD_START_MS]]);
  readonly #dependencies = new Set<string>();
  /** For each action, whether one of its calls has taken a step. */
  readonly #hasSteps = new Map<string, boolean>();
  readonly #triedActions = new Set<string>();
  #unlearned = 0;
  #activity: string | undefined;

  constructor(options: ExplorerOptions) {
    this.#options = options;
    this.#runner = new AttemptRunner(options);
    this.#confirmation = new Confirmation(this.#runner, options);
    this.#catalog = new Catalog(options.allows);
    this.#groups = [...options.groups];
  }

  /** The keys of all attempts, in order. */
  get keys(): number[] {
    return [...this.#runner.attempts.keys()];
  }

  /** What the phase is doing, if it is not running the ordinary schedules. */
  get activity(): string | undefined {
    return this.#confirmation.activity ?? this.#activity;
  }

  get quietSinceNs(): number | undefined {
    return this.#confirmation.quietSinceNs;
  }

  get unrecoveredKey(): number | undefined {
    return this.#runner.unrecoveredKey;
  }

  get coverage(): Pick<Coverage, 'schedules' | 'dependencies' | 'gaps'> {
    const stepless = [...this.#hasSteps].flatMap(([action, hasSteps]) => (hasSteps ? [] : action));
    const interrupted = this.#confirmation.interrupted.size;
    const gaps = [
      stepless.length > 0 && `${joinList(stepless)} sent nothing through the relay`,
      interrupted > 0 && `${plural(interrupted, 'suspect')} that settled after a later kill`,
      this.#groups.length > 0 && `${plural(this.#groups.length, 'more sequence')} of calls`,
      this.#unlearned > 0 &&
        `${plural(this.#unlearned, 'sequence')} of calls that failed without a fault`,
      this.unrecoveredKey !== undefined &&
        'the remaining schedules, because the actions kept failing after one',
    ].filter((gap) => gap !== false);
    return { schedules: this.#catalog.counts, dependencies: [...this.#dependencies], gaps };
  }

  get reach(): Reach {
    const actions = new Set(this.#options.groups.map(({ first }) => first.action));
    const unlearnedActions = [...actions].filter((action) => !this.#hasSteps.has(action));
    return { ...this.#catalog.reach, unlearnedActions };
  }

  describeKey(key: number): Pick<Trace, 'schedule' | 'replays'> {
    const schedule = this.#runner.attempts.get(key)?.schedule;
    return given({ schedule, replays: this.#confirmation.replays.get(key) });
  }

  async run(): Promise<void> {
    const { budget, schedule, context } = this.#options;
    const runner = this.#runner;
    if (schedule === undefined || !(await this.#repeat(schedule))) {
      await this.#explore(() => budget.hasTime() && this.#advance());
      await this.#explore(() => budget.hasEssentialTime() && this.#advanceEssential());
      this.#activity = undefined;
    }
    await this.#confirmation.run(() => budget.hasTime());
    // Further calls could repair a key that has failed to settle.
    if (!runner.isOver && this.quietSinceNs === undefined) await runner.recover();
    await context.services.conclude(() => runner.isOver);
  }

  /** `advance` does one piece of work, or returns false if there is none. */
  async #explore(advance: () => Promise<boolean> | false): Promise<void> {
    const runner = this.#runner;
    while (!runner.isOver) {
      await runner.recover();
      if (runner.isOver || !(await advance())) return;
      await runner.review();
    }
  }

  readonly #isCancelled = (): boolean => {
    const { isStopped, budget, context } = this.#options;
    return isStopped() || -budget.leftMs > context.stallMs + OVERRUN_MS;
  };

  /** Works for the kind that has had the least time. */
  async #advance(): Promise<boolean> {
    const { clock } = this.#options.context;
    const getSpentMs = (kind: ScheduleKind): number => this.#spentMs.get(kind) ?? 0;
    // The steps of a scenario are learned in the time of the races, which need them first.
    const kinds: ScheduleKind[] = this.#groups.length > 0 ? ['race'] : [];
    kinds.push(...this.#catalog.kinds);
    const [kind] = kinds
      .filter((each) => each !== 'kill' || this.#mayKill())
      .toSorted((a, b) => getSpentMs(a) - getSpentMs(b));
    if (kind === undefined) return kinds.length > 0 && clock.sleep(POLL_MS).then(() => true);
    // Every kind needs the steps of the first scenario, so none is charged for them.
    const isCharged = this.#runner.attempts.size > 0;
    const startMs = clock.nowMs();
    if (this.#catalog.kinds.includes(kind)) await this.#runNext(kind);
    else await this.#learnNext();
    if (isCharged) this.#spentMs.set(kind, getSpentMs(kind) + clock.nowMs() - startMs);
    return true;
  }

  /** Learns the remaining actions, whose first scenarios precede all others, and tries the crashes between two writes. */
  async #advanceEssential(): Promise<boolean> {
    const [next] = this.#groups;
    const crashes = this.#catalog.queuedCrashes;
    if (next !== undefined && !this.#triedActions.has(next.first.action)) {
      this.#activity = `learning the steps of ${next.first.action}`;
      await this.#learnNext();
      return true;
    }
    if (crashes === 0) return false;
    this.#activity = `${plural(crashes, 'crash', 'crashes')} between two writes left to try`;
    await (this.#mayKill() ? this.#runNext('kill') : this.#options.context.clock.sleep(POLL_MS));
    return true;
  }

  /** A restart may repair a key, so kills wait until each unsettled key has either settled or become a suspect. */
  #mayKill(): boolean {
    return !this.#runner.watchList.hasUndecidedKey();
  }

  async #runNext(kind: ScheduleKind): Promise<void> {
    if (kind === 'kill')
      for (const suspect of this.#runner.watchList.listSuspects())
        this.#confirmation.interrupted.set(...suspect);
    const schedule = this.#catalog.take(kind) as Schedule;
    const { isCovered } = await this.#runner.run(schedule, schedule, this.#isCancelled);
    this.#catalog.conclude(schedule, isCovered);
  }

  async #learnNext(): Promise<void> {
    const group = this.#groups.shift() as ScenarioGroup;
    this.#triedActions.add(group.first.action);
    this.#catalog.add(group, await this.#learn(group));
  }

  /** Repeats a call until two runs take the same steps, because the first one may fill a cache or meet earlier work. */
  async #learn(group: ScenarioGroup): Promise<LearnedStep[]> {
    const { shapes } = this.#options.context.tracer;
    const runs: (readonly AttributedStep[])[] = [];
    const isOver = (): boolean => this.#runner.isOver || this.#isCancelled();
    for (let tries = 0; !isStable(runs) && tries < MAX_LEARNING_RUNS && !isOver(); tries++) {
      const { hasResponses, first } = await this.#runner.run(group, undefined, this.#isCancelled);
      if (hasResponses && first !== undefined) runs.push(listRelevantSteps(first));
    }
    if (runs.length < 2) {
      if (!isOver()) this.#unlearned += 1;
      return [];
    }
    const steps = listCommon(runs);
    const { action } = group.first;
    this.#hasSteps.set(action, this.#hasSteps.get(action) === true || steps.length > 0);
    for (const { step } of steps) this.#dependencies.add(step.link.route.to);
    return steps.map(({ point, isPolled, step }) => ({
      ...step.link.route,
      point,
      isPolled,
      isDurable: step.isDurable,
      isOneWay: step.replies.length === 0 && !isPolled,
      commit: shapes.nameCommit(step),
    }));
  }

  /** Replays a stored schedule. Returns false if the code has changed so that its step no longer occurs. */
  async #repeat(schedule: Schedule): Promise<boolean> {
    this.#activity = 'replaying the stored schedule';
    await this.#learn(this.#groups[0] as ScenarioGroup);
    const runs: Attempt[] = [];
    const countMisses = (): number => runs.filter(({ isCovered }) => !isCovered).length;
    while (runs.length < REPLAYS && !this.#runner.isOver && countMisses() < 2) {
      runs.push(await this.#runner.run(schedule, schedule));
      await this.#runner.review();
    }
    this.#activity = undefined;
    if (countMisses() === runs.length) return false;
    this.#groups.length = 0;
    this.#catalog.addCovered(schedule);
    return true;
  }
}

/** Returns the steps that both of the last two runs have taken. */
function listCommon(runs: readonly (readonly AttributedStep[])[]): AttributedStep[] {
  const [older = [], newer = []] = runs.slice(-2);
  return newer.filter(({ point }) => older.some((each) => each.point === point));
}

function isStable(runs: readonly (readonly AttributedStep[])[]): boolean {
  const common = listCommon(runs).length;
  return runs.length > 1 && runs.slice(-2).every(({ length }) => length === common);
}
