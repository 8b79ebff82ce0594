/** Learns the steps of each scenario and runs its schedules, until the time is up or a failure is confirmed. */
import { duration, joinList, plural } from '../../base/format.ts';
import { sleep, waitUntil } from '../../base/timers.ts';
import type {
  Coverage,
  Scenario,
  Schedule,
  ScheduleKind,
  Trace,
} from '../../checkers/steps/step-events.ts';
import { Attempt, type Stage } from './attempt.ts';
import type { TakenStep } from './attribution.ts';
import { Catalog, type Family, type LearnedStep, type Permission } from './catalog.ts';
import type { WatchList } from './watch-list.ts';
import type { Reach } from './step-obligations.ts';

export interface ExplorerOptions {
  readonly stage: Stage;
  readonly watchList: WatchList;
  readonly families: readonly Family[];
  readonly allows: Permission;
  readonly budgetMs: number;
  readonly settleMs: number;
  /** The only schedule to run, in a replay. */
  readonly schedule: Schedule | undefined;
  isStopped(): boolean;
  /** Resolves with false, and stops the run, if the application does not recover from a schedule. */
  confirmRecovery(fault: string): Promise<boolean>;
  /** Called as soon as an assertion is false, before the replays. */
  onFinding(key: number, assertion: string, isSuspect: boolean): void;
}

const REPLAYS = 5;
const MAX_LEARNING_RUNS = 4;
/** A key becomes a suspect once an `eventually` assertion has been false for this long without any change. */
const SUSPECT_MS = 3000;
/** How long a replay may take to show a violation in background work. */
const LATE_VIOLATION_MS = 20_000;
/** The schedule that is running when the time is up may take this much longer, besides its stall. */
const OVERRUN_MS = 10_000;
const POLL_MS = 200;
/** Kills get a larger share of the time than the other kinds, because each includes a restart. */
const KILL_SHARE = 2;
/** Races are fast and their failures the easiest to understand, so they begin before the faults. */
const HEAD_START_MS = 2500;

export class Explorer {
  /** Every attempt, by its key. */
  readonly attempts = new Map<number, Attempt>();
  readonly replays = new Map<number, NonNullable<Trace['replays']>>();
  /** What the phase is doing, if it is not running schedules. */
  activity: string | undefined;
  /** When the last fault ended, if a suspect has then had the whole settling time. */
  quietSinceNs: number | undefined;
  readonly #options: ExplorerOptions;
  readonly #catalog: Catalog;
  readonly #families: Family[];
  readonly #spentMs = new Map<ScheduleKind, number>([['race', -HEAD_START_MS]]);
  readonly #dependencies = new Set<string>();
  /** For each action, whether one of its calls has taken a step. */
  readonly #hasSteps = new Map<string, boolean>();
  readonly #announced = new Set<string>();
  /** The suspects that a later kill may have repaired, with their assertions. */
  readonly #interrupted = new Map<Attempt, string>();
  readonly #seenPoints = new Set<string>();
  readonly #learnedPoints = new Set<string>();
  #unlearned = 0;
  #lastDisturbed: Attempt | undefined;
  #needsRecovery = false;
  #deadlineMs = Infinity;
  #isGivenUp = false;

  constructor(options: ExplorerOptions) {
    this.#options = options;
    this.#catalog = new Catalog(options.allows);
    this.#families = [...options.families];
  }

  /** The key of the schedule after which the actions kept failing, if they did. */
  get unrecoveredKey(): number | undefined {
    return this.#isGivenUp ? this.#lastDisturbed?.key : undefined;
  }

  get coverage(): Pick<Coverage, 'schedules' | 'dependencies' | 'gaps'> {
    const stepless = [...this.#hasSteps].flatMap(([action, hasSteps]) => (hasSteps ? [] : action));
    const varying = this.#seenPoints.size - this.#learnedPoints.size;
    const gaps = [
      varying > 0 && `${plural(varying, 'step')} that only some calls took`,
      stepless.length > 0 && `${joinList(stepless)} sent nothing through the relay`,
      this.#interrupted.size > 0 &&
        `${plural(this.#interrupted.size, 'suspect')} that settled after a later kill`,
      this.#families.length > 0 && `${plural(this.#families.length, 'more sequence')} of calls`,
      this.#unlearned > 0 &&
        `${plural(this.#unlearned, 'sequence')} of calls that failed without a fault`,
      this.#isGivenUp && 'the remaining schedules, because the actions kept failing after one',
    ].filter((gap) => gap !== false);
    return { schedules: this.#catalog.counts, dependencies: [...this.#dependencies], gaps };
  }

  get reach(): Reach {
    const actions = new Set(this.#options.families.map(({ first }) => first.action));
    const unlearnedActions = [...actions].filter((action) => !this.#hasSteps.has(action));
    return { ...this.#catalog.reach, unlearnedActions };
  }

  async run(): Promise<void> {
    const { budgetMs, schedule, stage } = this.#options;
    const endMs = performance.now() + budgetMs;
    if (schedule === undefined || !(await this.#repeat(schedule))) {
      this.#deadlineMs = endMs + stage.stallMs + OVERRUN_MS;
      await this.#explore(endMs);
      this.#deadlineMs = Infinity;
    }
    await this.#conclude(endMs);
    // Further calls could repair a key that has failed to settle.
    if (!this.#isOver() && this.quietSinceNs === undefined) await this.#recover();
    await stage.services.conclude(() => this.#isOver());
  }

  async #explore(endMs: number): Promise<void> {
    while (performance.now() < endMs && !this.#isOver()) {
      await this.#recover();
      if (this.#isOver() || !(await this.#advance())) return;
      await this.#review();
    }
  }

  readonly #isCancelled = (): boolean =>
    this.#options.isStopped() || performance.now() > this.#deadlineMs;

  #isOver(): boolean {
    return this.#isCancelled() || this.#isGivenUp || this.#findViolation() !== undefined;
  }

  /** Does the next piece of work for the kind that has had the least time. Returns false if none is left. */
  async #advance(): Promise<boolean> {
    const getSpentMs = (kind: ScheduleKind): number => this.#spentMs.get(kind) ?? 0;
    // The steps of a scenario are learned in the time of the races, which need them first.
    const kinds: ScheduleKind[] = this.#families.length > 0 ? ['race'] : [];
    kinds.push(...this.#catalog.kinds);
    const [kind] = kinds
      .filter((each) => each !== 'kill' || !this.#hasUndecidedKey())
      .toSorted((a, b) => getSpentMs(a) - getSpentMs(b));
    if (kind === undefined) return sleep(POLL_MS).then(() => kinds.length > 0);
    if (kind === 'kill')
      for (const suspect of this.#listSuspects()) this.#interrupted.set(...suspect);
    const isFirst = this.attempts.size === 0;
    const startMs = performance.now();
    const schedule = this.#catalog.take(kind);
    if (schedule !== undefined)
      this.#catalog.conclude(schedule, (await this.#attempt(schedule, schedule)).isCovered);
    else await this.#learn(this.#families.shift() as Family);
    // Every kind needs the steps of the first scenario.
    if (isFirst) return true;
    this.#spentMs.set(
      kind,
      getSpentMs(kind) + (performance.now() - startMs) / (kind === 'kill' ? KILL_SHARE : 1),
    );
    return true;
  }

  /** Repeats a call until two runs take the same steps, because the first one may fill a cache or meet earlier work. */
  async #learn(family: Family, catalog = this.#catalog): Promise<void> {
    const runs: (readonly TakenStep[])[] = [];
    const listCommon = (): TakenStep[] =>
      runs.at(-1)?.filter(({ point }) => runs.at(-2)?.some((each) => each.point === point)) ?? [];
    const isStable = (): boolean =>
      runs.length > 1 && runs.slice(-2).every(({ length }) => length === listCommon().length);
    for (let tries = 0; !isStable() && tries < MAX_LEARNING_RUNS && !this.#isOver(); tries++) {
      const { isNormal, first } = await this.#attempt(family);
      if (isNormal && first !== undefined) runs.push(first.steps);
    }
    if (runs.length < 2) return void (this.#unlearned += Number(!this.#isOver()));
    const steps = listCommon().map(({ point, isPolled, step }): LearnedStep => ({
      ...step.link.route,
      point,
      isPolled,
      isDurable: step.isDurable,
    }));
    for (const { point } of runs.slice(-2).flat()) this.#seenPoints.add(point);
    for (const { point } of steps) this.#learnedPoints.add(point);
    const { action } = family.first;
    this.#hasSteps.set(action, this.#hasSteps.get(action) === true || steps.length > 0);
    for (const { to } of steps) this.#dependencies.add(to);
    catalog.add(family, steps);
  }

  /** Replays a stored schedule. Returns false if the code has changed so that its step no longer occurs. */
  async #repeat(schedule: Schedule): Promise<boolean> {
    this.activity = 'replaying the stored schedule';
    await this.#learn(this.#families[0] as Family, new Catalog(() => false));
    const runs: Attempt[] = [];
    while (
      runs.length < REPLAYS &&
      !this.#isOver() &&
      runs.filter(({ isCovered }) => !isCovered).length < 2
    ) {
      runs.push(await this.#attempt(schedule, schedule));
      await this.#review();
    }
    this.activity = undefined;
    if (!runs.some(({ isCovered }) => isCovered)) return false;
    this.#families.length = 0;
    this.#catalog.addCovered(schedule);
    return true;
  }

  async #attempt(scenario: Omit<Scenario, 'second'>, schedule?: Schedule): Promise<Attempt> {
    const attempt = new Attempt(this.#options.stage, this.#isCancelled, schedule);
    this.attempts.set(attempt.key, attempt);
    await attempt.run(scenario);
    await this.#options.watchList.add(attempt);
    if (attempt.isReached) this.#lastDisturbed = attempt;
    this.#needsRecovery ||= !attempt.isNormal || (attempt.isReached && schedule?.kind !== 'race');
    if (!attempt.isNormal) await this.#recover();
    return attempt;
  }

  async #recover(): Promise<void> {
    const { confirmRecovery, stage } = this.#options;
    const { schedule, key } = this.#lastDisturbed ?? {};
    if (!this.#needsRecovery || schedule === undefined || this.#isGivenUp) return;
    this.#needsRecovery = false;
    this.#isGivenUp = !(await confirmRecovery(
      `the ${schedule.kind} in the schedule of key ${key}`,
    ));
    // The background work of those calls would delay that of the next schedule.
    await sleep(Math.max(0, ...Array.from(stage.tails.values(), ({ gapMs }) => gapMs)));
  }

  async #review(): Promise<void> {
    const { watchList, onFinding } = this.#options;
    await watchList.review();
    for (const [attempt, assertion] of this.#listSuspects()) {
      if (this.#announced.has(assertion)) continue;
      this.#announced.add(assertion);
      onFinding(attempt.key, assertion, true);
    }
  }

  /** A restart may repair a key, so kills wait until each unsettled key has either settled or become a suspect. */
  #hasUndecidedKey(): boolean {
    const { watchList } = this.#options;
    const pending = watchList.attempts.filter(({ key }) => watchList.getStatus(key).pending);
    return pending.length > this.#listSuspects().length;
  }

  #listSuspects(): [Attempt, string][] {
    const { watchList, settleMs } = this.#options;
    return watchList.attempts.flatMap((attempt): [Attempt, string][] => {
      const { pending, unchangedMs } = watchList.getStatus(attempt.key);
      return pending !== undefined && unchangedMs > Math.min(SUSPECT_MS, settleMs)
        ? [[attempt, pending]]
        : [];
    });
  }

  #findViolation(): Attempt | undefined {
    const { watchList } = this.#options;
    return watchList.attempts.find(({ key }) => watchList.getStatus(key).violated !== undefined);
  }

  /** Confirms a violation or a suspect. The keys that are merely open are left to the observations of the later phases. */
  async #conclude(endMs: number): Promise<void> {
    const { watchList } = this.#options;
    const mayFail = (): boolean => !this.#isOver() && this.#listSuspects().length === 0;
    await this.#wait(
      SUSPECT_MS + POLL_MS,
      () => mayFail() && watchList.attempts.some((each) => watchList.isOpen(each)),
    );
    const violation = this.#findViolation();
    if (violation !== undefined) return this.#confirmViolation(violation);
    const [current] = this.#listSuspects();
    const suspects = new Map([...(current ? [current] : []), ...this.#interrupted]);
    for (const [attempt, assertion] of suspects) {
      if (this.#isOver()) return;
      await this.#confirmSuspect(attempt, assertion);
      this.#interrupted.delete(attempt);
      if (this.quietSinceNs !== undefined) return this.#interrupted.clear();
      if (performance.now() > endMs) return;
    }
  }

  async #confirmViolation(original: Attempt): Promise<void> {
    const { watchList, onFinding } = this.#options;
    const assertion = watchList.getStatus(original.key).violated;
    const fails = ({ key }: Attempt): boolean => watchList.getStatus(key).violated === assertion;
    onFinding(original.key, assertion ?? '', false);
    const replays = await this.#replay(original, REPLAYS, fails);
    await this.#wait(LATE_VIOLATION_MS, () =>
      replays.some((each) => !fails(each) && watchList.isOpen(each) && each.hasTail),
    );
    this.#countReplays(original, replays, fails);
  }

  /** A suspect that has settled in the meantime is replayed only once, because the next replay would repair it again. */
  async #confirmSuspect(original: Attempt, assertion: string): Promise<void> {
    const { watchList, settleMs, isStopped, stage } = this.#options;
    const fails = ({ key }: Attempt): boolean => watchList.getStatus(key).pending === assertion;
    const replays = await this.#replay(original, fails(original) ? REPLAYS : 1, fails);
    const findStuck = (): Attempt | undefined =>
      this.#findViolation() === undefined ? [original, ...replays].find(fails) : undefined;
    this.activity = `waiting up to ${duration(settleMs)} for key ${findStuck()?.key} to settle`;
    const quietSinceNs = stage.tracer.nowNs();
    await this.#wait(settleMs, () => findStuck() !== undefined);
    const stuck = findStuck();
    if (stuck !== undefined && !isStopped()) this.quietSinceNs = quietSinceNs;
    this.#countReplays(stuck ?? original, replays, fails);
  }

  /** Returns the runs of an attempt's schedule that were covered or failed. */
  async #replay(
    { schedule, key }: Attempt,
    times: number,
    fails: (attempt: Attempt) => boolean,
  ): Promise<Attempt[]> {
    const replays: Attempt[] = [];
    this.activity = `replaying the schedule of key ${key}`;
    for (let tries = 0; tries < 2 * times && replays.length < times; tries++) {
      if (schedule === undefined || this.#options.isStopped() || this.#isGivenUp) break;
      const attempt = await this.#attempt(schedule, schedule);
      if (attempt.isCovered || fails(attempt)) replays.push(attempt);
    }
    return replays;
  }

  #countReplays({ key }: Attempt, replays: Attempt[], fails: (attempt: Attempt) => boolean): void {
    if (replays.length > 0)
      this.replays.set(key, { runs: replays.length, failures: replays.filter(fails).length });
  }

  async #wait(timeoutMs: number, mustWait: () => boolean): Promise<void> {
    const isDone = async (): Promise<boolean> => {
      await this.#options.stage.services.revive();
      await this.#review();
      return !mustWait();
    };
    await waitUntil(isDone, {
      intervalMs: POLL_MS,
      timeoutMs,
      isCancelled: this.#options.isStopped,
    });
  }
}
