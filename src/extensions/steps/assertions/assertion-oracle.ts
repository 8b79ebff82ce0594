/** Checks the keys of the experiments by the assertions of the test, and ends the search at the first violation. */
import { plural } from '../../../base/format.ts';
import { given } from '../../../base/given.ts';
import { NO_POINT } from '../../../checkers/serial/serial-events.ts';
import type { ExperimentKind, Trace } from '../../../checkers/steps/step-events.ts';
import { type Budget, GRACE_MS } from '../budget.ts';
import { awaitUnless, poll } from '../clock.ts';
import type { AttemptContext } from '../experiments/attempt.ts';
import type { Task } from '../experiments/catalog.ts';
import { Executor, type ExecutorOptions } from '../experiments/executor.ts';
import type { Oracle } from '../experiments/oracle.ts';
import type { Performed } from '../experiments/performed.ts';
import type { Round } from '../experiments/rounds.ts';
import { SerialRuns } from '../experiments/serial-runs.ts';
import { Confirmation, type ConfirmationOptions } from './confirmation.ts';
import { SUSPECT_MS, WatchList } from './watch-list.ts';

export interface AssertionOracleOptions
  extends ConfirmationOptions, Pick<ExecutorOptions, 'direct' | 'random'> {
  readonly rounds: readonly Round[];
  readonly budget: Budget;
  /** Whether the run repeats a stored experiment, which needs the steps of its call however long they take. */
  readonly isReplay: boolean;
}

/** A kill waits this long for the keys that keep changing. */
const KILL_WAIT_MS = 3 * SUSPECT_MS;
const POLL_MS = 200;

export class AssertionOracle implements Oracle {
  readonly budget: Budget;
  readonly executor: Executor;
  readonly serialRuns: SerialRuns;
  readonly rounds: Round[];
  readonly watchList: WatchList;
  /** Every attempt, by its key. */
  readonly attempts = new Map<number, Performed>();
  readonly #options: AssertionOracleOptions;
  readonly #confirmation: Confirmation;
  readonly #announced = new Set<string>();

  constructor(options: AssertionOracleOptions) {
    const { relay, statuses, settleMs, budget, isReplay, isStopped } = options;
    const getWaitMs = (): number => (isReplay ? Infinity : budget.waitMs);
    const isLate = (): boolean => isStopped() || getWaitMs() === 0;
    const context: AttemptContext = {
      ...relay,
      inspect: async (key) =>
        (await awaitUnless(relay.clock, statuses.inspect(key), isLate)) ?? 'pending',
    };
    this.#options = options;
    this.budget = budget;
    this.rounds = [...options.rounds];
    this.watchList = new WatchList(statuses, relay.clock, settleMs, isLate);
    this.executor = new Executor({
      ...options,
      relay: context,
      // The last stall must not be cut short merely because it is long.
      isCancelled: () => isStopped() || (!isReplay && -budget.leftMs > relay.stallMs + GRACE_MS),
      onAttempt: async (attempt) => {
        this.attempts.set(attempt.key, attempt);
        await this.watchList.add(attempt);
      },
    });
    this.serialRuns = new SerialRuns({
      clock: relay.clock,
      perform: async (calls, isSwapped) => {
        const run = ifCovered(await this.executor.runSerially(calls, isSwapped));
        // The second instance may be a standby, and the experiments disturb the calls on the first one.
        return run ?? (isSwapped ? ifCovered(await this.executor.runSerially(calls)) : undefined);
      },
      isStopped: () => this.isOver || !(isReplay || budget.hasEssentialTime()),
    });
    this.#confirmation = new Confirmation(this, { ...options, relay: context }, getWaitMs);
  }

  get isOver(): boolean {
    const hasFailed = this.watchList.findViolation() ?? this.quietSinceNs;
    return !this.executor.canRun || hasFailed !== undefined;
  }

  get activity(): string | undefined {
    return this.#confirmation.activity;
  }

  get gaps(): string[] {
    const { size } = this.#confirmation.interrupted;
    return size === 0 ? [] : [`${plural(size, 'suspect')} that a later kill may have repaired`];
  }

  /** Whether a suspect or a key that has never been observed is left to the later phases. */
  get isCutShort(): boolean {
    const { watchList } = this;
    return (
      this.quietSinceNs === undefined &&
      watchList.unobserved.length + watchList.listSuspects().length > 0
    );
  }

  /** Whether the limit has prevented the replay of a suspect that a kill may have repaired. */
  get omitsReplays(): boolean {
    return this.#confirmation.isCutShort && this.#confirmation.interrupted.size > 0;
  }

  /** When the last fault ended, if a suspect has then had the whole settling time. */
  get quietSinceNs(): number | undefined {
    return this.#confirmation.quietSinceNs;
  }

  describeKey(key: number): Pick<Trace, 'schedule' | 'replays'> {
    const schedule = this.attempts.get(key)?.schedule;
    return given({ schedule, replays: this.#confirmation.replays.get(key) });
  }

  /** The load that follows starts far more calls together than the experiments could. */
  accepts({ schedule }: Task): boolean {
    return schedule.point !== NO_POINT;
  }

  /** A restart may repair a key, so kills wait until each unsettled key has either settled or become a suspect. */
  async awaitTurn(kind: ExperimentKind): Promise<void> {
    if (kind !== 'kill') return;
    const { watchList } = this;
    if (!watchList.isThrottled || watchList.unobserved.length > 0) await this.observe();
    const isDecided = (): boolean | Promise<boolean> =>
      !watchList.hasUndecidedKey() || this.observe().then(() => !watchList.hasUndecidedKey());
    await poll(this.#options.relay.clock, isDecided, {
      intervalMs: POLL_MS,
      timeoutMs: Math.min(KILL_WAIT_MS, this.budget.leftMs),
      isCancelled: () => this.isOver,
    });
  }

  async perform({ schedule }: Task): Promise<Performed | undefined> {
    if (schedule.kind === 'kill')
      for (const pending of this.watchList.listPending())
        this.#confirmation.interrupted.set(...pending);
    return ifCovered(await this.executor.runExperiment(schedule));
  }

  async review(): Promise<void> {
    if (!this.watchList.isThrottled) await this.observe();
    if (this.#confirmation.isDue()) await this.conclude();
  }

  /** Observes the keys that are due, however slow that is, and announces the first suspect of each assertion. */
  async observe(): Promise<void> {
    await this.watchList.review();
    for (const [attempt, assertion] of this.watchList.listSuspects()) {
      if (this.#announced.has(assertion)) continue;
      this.#announced.add(assertion);
      this.#options.onFinding(attempt.key, assertion, true);
    }
  }

  async conclude(): Promise<void> {
    await this.#confirmation.run(() => this.budget.hasTime());
    this.#confirmation.activity = undefined;
    // Further calls could repair a key that has failed to settle.
    if (!this.isOver) await this.executor.confirmRecovery();
  }
}

function ifCovered(performed: Performed): Performed | undefined {
  return performed.isCovered ? performed : undefined;
}
