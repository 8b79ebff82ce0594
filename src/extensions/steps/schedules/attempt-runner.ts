/** Runs attempts one after another, watches their keys, and requires the application to recover between them. */
import type { Scenario, Schedule } from '../../../checkers/steps/step-events.ts';
import type { KeyStatuses } from '../key-statuses.ts';
import { Attempt, type AttemptContext } from './attempt.ts';
import { WatchList } from './watch-list.ts';

export interface AttemptRunnerOptions {
  readonly context: AttemptContext;
  readonly statuses: KeyStatuses;
  readonly settleMs: number;
  isStopped(): boolean;
  /** Called as soon as an assertion is false, before the replays. */
  onFinding(key: number, assertion: string, isSuspect: boolean): void;
}

export class AttemptRunner {
  /** Every attempt, by its key. */
  readonly attempts = new Map<number, Attempt>();
  readonly watchList: WatchList;
  /** The key of the schedule after which the actions kept failing, if they did. */
  unrecoveredKey: number | undefined;
  readonly #options: AttemptRunnerOptions;
  readonly #announced = new Set<string>();
  #lastDisturbed: Attempt | undefined;
  #needsRecovery = false;

  constructor(options: AttemptRunnerOptions) {
    this.#options = options;
    this.watchList = new WatchList(options.statuses, options.context.clock, options.settleMs);
  }

  get canRun(): boolean {
    return !this.#options.isStopped() && this.unrecoveredKey === undefined;
  }

  /** Whether the search for a failure has to end, because of a violation or because no attempt can run. */
  get isOver(): boolean {
    return !this.canRun || this.watchList.findViolation() !== undefined;
  }

  async run(
    scenario: Omit<Scenario, 'second'>,
    schedule: Schedule | undefined,
    isCancelled = this.#options.isStopped,
  ): Promise<Attempt> {
    const attempt = new Attempt(this.#options.context, isCancelled, schedule);
    this.attempts.set(attempt.key, attempt);
    await attempt.run(scenario);
    await this.watchList.add(attempt);
    if (attempt.isReached) this.#lastDisturbed = attempt;
    this.#needsRecovery ||=
      !attempt.hasResponses || (attempt.isReached && schedule?.kind !== 'race');
    if (!attempt.hasResponses) await this.recover();
    return attempt;
  }

  async recover(): Promise<void> {
    const { services, clock, lateWork } = this.#options.context;
    const { schedule, key } = this.#lastDisturbed ?? {};
    if (!this.#needsRecovery || schedule === undefined || this.unrecoveredKey !== undefined) return;
    this.#needsRecovery = false;
    if (!(await services.confirmRecovery(`the ${schedule.kind} in the schedule of key ${key}`)))
      this.unrecoveredKey = key;
    // The background work of those calls would delay that of the next schedule.
    await clock.sleep(Math.max(0, ...Array.from(lateWork.values(), ({ gapMs }) => gapMs)));
  }

  /** Observes the keys that are due, and announces the first suspect of each assertion. */
  async review(): Promise<void> {
    await this.watchList.review();
    for (const [attempt, assertion] of this.watchList.listSuspects()) {
      if (this.#announced.has(assertion)) continue;
      this.#announced.add(assertion);
      this.#options.onFinding(attempt.key, assertion, true);
    }
  }
}
