/** Replays the schedule of a violation or a suspect, and gives a suspect the whole settling time. */
import { duration } from '../../../base/format.ts';
import type { Trace } from '../../../checkers/steps/step-events.ts';
import { poll } from '../clock.ts';
import type { Executor } from '../schedules/executor.ts';
import { REPLAYS } from '../schedules/explorer.ts';
import type { Performed } from '../schedules/performed.ts';
import type { KeyStatuses } from '../key-statuses.ts';
import type { AttemptContext } from '../schedules/attempt.ts';
import { SUSPECT_MS, type WatchList } from './watch-list.ts';

export interface ConfirmationOptions {
  readonly relay: AttemptContext;
  readonly statuses: KeyStatuses;
  readonly settleMs: number;
  isStopped(): boolean;
  /** Called as soon as an assertion is false, before the replays. */
  onFinding(key: number, assertion: string, isSuspect: boolean): void;
}

/** The attempts of the oracle so far. */
interface Attempts {
  readonly executor: Executor;
  readonly watchList: WatchList;
  readonly attempts: ReadonlyMap<number, Performed>;
  readonly isOver: boolean;
  review(): Promise<void>;
}

/** How long a replay may take to show a violation in background work. */
const LATE_VIOLATION_MS = 20_000;
const POLL_MS = 200;

export class Confirmation {
  readonly replays = new Map<number, NonNullable<Trace['replays']>>();
  /** The suspects that a later kill may have repaired, with their assertions. */
  readonly interrupted = new Map<Performed, string>();
  activity: string | undefined;
  /** When the last fault ended, if a suspect has then had the whole settling time. */
  quietSinceNs: number | undefined;
  readonly #oracle: Attempts;
  readonly #options: ConfirmationOptions;

  constructor(oracle: Attempts, options: ConfirmationOptions) {
    this.#oracle = oracle;
    this.#options = options;
  }

  /** The keys that are merely open are left to the observations of the later phases. */
  async run(hasTime: () => boolean): Promise<void> {
    const { watchList } = this.#oracle;
    const mayFail = (): boolean =>
      !this.#oracle.isOver &&
      watchList.listSuspects().length === 0 &&
      watchList.attempts.some((each) => watchList.isOpen(each));
    await this.#waitWhile(mayFail, SUSPECT_MS + POLL_MS);
    const violation = watchList.findViolation();
    if (violation !== undefined) return this.#confirmViolation(violation);
    const suspects = new Map([...watchList.listSuspects().slice(0, 1), ...this.interrupted]);
    for (const [attempt, assertion] of suspects) {
      if (this.#oracle.isOver) return;
      await this.#confirmSuspect(attempt, assertion);
      this.interrupted.delete(attempt);
      if (this.quietSinceNs !== undefined) return this.interrupted.clear();
      if (!hasTime()) return;
    }
  }

  async #confirmViolation(original: Performed): Promise<void> {
    const { statuses, onFinding } = this.#options;
    const assertion = statuses.get(original.key).violated;
    const fails = ({ key, load = [] }: Performed): boolean =>
      statuses.get(key).violated === assertion || load.some(fails);
    const mayFailLater = (each: Performed): boolean =>
      !fails(each) && this.#oracle.watchList.isOpen(each) && each.hasLateWork;
    onFinding(original.key, assertion ?? '', false);
    const replays = await this.#replay(original, REPLAYS, fails);
    await this.#waitWhile(() => replays.some(mayFailLater), LATE_VIOLATION_MS);
    this.#countReplays(original, replays, fails);
  }

  /** A suspect that has settled in the meantime is replayed only once, because the next replay would repair it again. */
  async #confirmSuspect(original: Performed, assertion: string): Promise<void> {
    const { statuses, settleMs, isStopped, relay } = this.#options;
    const fails = ({ key, load = [] }: Performed): boolean =>
      statuses.get(key).pending === assertion || load.some(fails);
    const replays = await this.#replay(original, fails(original) ? REPLAYS : 1, fails);
    const findStuck = (): Performed | undefined =>
      this.#oracle.watchList.findViolation() ? undefined : [original, ...replays].find(fails);
    this.activity = `waiting up to ${duration(settleMs)} for key ${findStuck()?.key} to settle`;
    const quietSinceNs = relay.tracer.nowNs();
    await this.#waitWhile(() => findStuck() !== undefined, settleMs);
    // The verdict also needs a time without any change, which a worker that restarts slowly has shortened.
    const isChanging = ({ key }: Performed): boolean =>
      statuses.measureUnchangedMs(key) < settleMs / 2;
    await this.#waitWhile(
      () => findStuck() !== undefined && [...this.#oracle.attempts.values()].some(isChanging),
      settleMs / 2,
    );
    const stuck = findStuck();
    if (stuck !== undefined && !isStopped()) this.quietSinceNs = quietSinceNs;
    this.#countReplays(stuck ?? original, replays, fails);
  }

  /** Returns the runs of an attempt's schedule that were covered or failed. */
  async #replay(
    { schedule, key }: Performed,
    times: number,
    fails: (attempt: Performed) => boolean,
  ): Promise<Performed[]> {
    const replays: Performed[] = [];
    this.activity = `replaying the schedule of key ${key}`;
    for (let tries = 0; tries < 2 * times && replays.length < times; tries++) {
      if (schedule === undefined || !this.#oracle.executor.canRun) break;
      const attempt = await this.#oracle.executor.runSchedule(schedule);
      if (attempt.isCovered || fails(attempt)) replays.push(attempt);
    }
    return replays;
  }

  #countReplays(
    { key }: Performed,
    replays: Performed[],
    fails: (attempt: Performed) => boolean,
  ): void {
    if (replays.length > 0)
      this.replays.set(key, { runs: replays.length, failures: replays.filter(fails).length });
  }

  async #waitWhile(mustWait: () => boolean, timeoutMs: number): Promise<void> {
    const { relay, isStopped } = this.#options;
    const isDone = async (): Promise<boolean> => {
      await relay.services.revive();
      await this.#oracle.review();
      return !mustWait();
    };
    await poll(relay.clock, isDone, { intervalMs: POLL_MS, timeoutMs, isCancelled: isStopped });
  }
}
