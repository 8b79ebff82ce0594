/** Replays the experiment of a violation or a suspect, and gives a suspect the whole settling time. */
import { duration } from '../../../base/format.ts';
import type { Trace } from '../../../checkers/steps/step-events.ts';
import { GRACE_MS } from '../budget.ts';
import { poll } from '../clock.ts';
import type { Executor } from '../experiments/executor.ts';
import { REPLAYS } from '../experiments/explorer.ts';
import type { Performed } from '../experiments/performed.ts';
import type { KeyStatuses } from '../key-statuses.ts';
import type { AttemptContext } from '../experiments/attempt.ts';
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
  observe(): Promise<void>;
}

/** How long a replay may take to show a violation in background work. */
const LATE_VIOLATION_MS = 20_000;
/** The time for the replays of a suspect, before its settling time. */
const SPARE_MS = 30_000;
const POLL_MS = 200;

export class Confirmation {
  readonly replays = new Map<number, NonNullable<Trace['replays']>>();
  /** The suspects that a later kill may have repaired, with their assertions. */
  readonly interrupted = new Map<Performed, string>();
  activity: string | undefined;
  /** Whether the latest wait for suspects has ended without a result. */
  isCutShort = false;
  /** When the last fault ended, if a suspect has then had the whole settling time. */
  quietSinceNs: number | undefined;
  readonly #oracle: Attempts;
  readonly #options: ConfirmationOptions;
  readonly #getWaitMs: () => number;

  /** `getWaitMs` returns the time that the phase has left for waits and replays. */
  constructor(oracle: Attempts, options: ConfirmationOptions, getWaitMs: () => number) {
    this.#getWaitMs = getWaitMs;
    this.#oracle = oracle;
    this.#options = options;
  }

  /** Returns whether the experiments must stop for an old suspect, which would otherwise not get its time before the limit. */
  isDue(): boolean {
    const { statuses, settleMs } = this.#options;
    const spareMs = this.#getWaitMs() - settleMs;
    const isOld = ([{ key }]: [Performed, string]): boolean =>
      statuses.measureUnchangedMs(key) > settleMs / 2;
    return spareMs > 0 && spareMs < SPARE_MS && this.#oracle.watchList.listSuspects().some(isOld);
  }

  /** The keys that are merely open are left to the observations of the later phases. */
  async run(hasTime: () => boolean): Promise<void> {
    const { watchList } = this.#oracle;
    const mayFail = (): boolean =>
      !this.#oracle.isOver &&
      watchList.listSuspects().length === 0 &&
      watchList.attempts.some((each) => watchList.isOpen(each));
    await this.#oracle.observe();
    await this.#waitWhile(mayFail, 1.5 * SUSPECT_MS);
    const violation = watchList.findViolation();
    if (violation !== undefined) return this.#confirmViolation(violation);
    const suspects = new Map([...watchList.listSuspects().slice(0, 1), ...this.interrupted]);
    const { kills = [], others = [] } = Object.groupBy(suspects, ([{ schedule }]) =>
      schedule?.kind === 'kill' ? 'kills' : 'others',
    );
    // Only a kill can repair the replays before it, so all other suspects share one wait with the first kill.
    for (const group of [
      [...kills.slice(0, 1), ...others],
      ...kills.slice(1).map((each) => [each]),
    ]) {
      if (this.#oracle.isOver) return;
      this.isCutShort = !(await this.#confirmSuspects(group));
      if (this.isCutShort) return;
      for (const [attempt] of group) this.interrupted.delete(attempt);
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

  /**
   * A suspect that has settled in the meantime is replayed only once, because the next replay would repair it again. Returns
   * false if the wait was cut short, which proves nothing.
   */
  async #confirmSuspects(suspects: readonly [Performed, string][]): Promise<boolean> {
    const { statuses, settleMs, isStopped, relay } = this.#options;
    const { watchList, attempts } = this.#oracle;
    const trials: { runs: Performed[]; fails(attempt: Performed): boolean }[] = [];
    for (const [original, assertion] of suspects) {
      const fails = ({ key, load = [] }: Performed): boolean =>
        statuses.get(key).pending === assertion || load.some(fails);
      // After a quick restart, the latest observation may still be one from before the kill.
      if (trials.length === 0 && this.interrupted.has(original))
        await relay.inspect?.(original.key);
      const times = fails(original) && trials.length === 0 ? REPLAYS : 1;
      trials.push({
        runs: [original, ...(await this.#replay(original, times, fails, settleMs + GRACE_MS))],
        fails,
      });
    }
    // If only a key of a run's load is stuck, the wait is for that key.
    const listFailing = ({ runs, fails }: (typeof trials)[number]): Performed[] =>
      runs.filter(fails).map((run) => run.load?.find(fails) ?? run);
    const listStuck = (): Performed[] =>
      watchList.findViolation() ? [] : trials.flatMap(listFailing);
    const quietSinceNs = relay.tracer.nowNs();
    const dueMs = relay.clock.nowMs() + settleMs;
    const isOverdue = (): boolean =>
      listStuck().some((each) => watchList.getObservedMs(each) >= dueMs);
    // The verdict also needs a time without any change, which a worker that restarts slowly has shortened.
    const isChanging = ({ key }: Performed): boolean =>
      statuses.measureUnchangedMs(key) < settleMs / 2;
    const mustWait = (): boolean =>
      listStuck().length > 0 && (!isOverdue() || [...attempts.values()].some(isChanging));
    const waitMs = Math.min(1.5 * settleMs + GRACE_MS, this.#getWaitMs());
    this.activity = `waiting up to ${duration(waitMs)} for key ${listStuck()[0]?.key} to settle`;
    await this.#waitWhile(mustWait, waitMs);
    if (isOverdue() && !isStopped()) this.quietSinceNs = quietSinceNs;
    for (const { runs, fails } of trials)
      this.#countReplays(runs.find(fails) ?? (runs[0] as Performed), runs.slice(1), fails);
    return isOverdue() || (listStuck().length === 0 && this.#getWaitMs() > 0);
  }

  /** Returns the runs of an attempt's experiment that were covered or failed. All but the first leave `reservedMs` of the phase. */
  async #replay(
    { schedule, key }: Performed,
    times: number,
    fails: (attempt: Performed) => boolean,
    reservedMs = 0,
  ): Promise<Performed[]> {
    const replays: Performed[] = [];
    this.activity = `replaying the experiment on key ${key}`;
    for (let tries = 0; tries < 2 * times && replays.length < times; tries++) {
      const hasTime = this.#getWaitMs() > (replays.length > 0 ? reservedMs : 0);
      if (schedule === undefined || !this.#oracle.executor.canRun || !hasTime) break;
      const attempt = await this.#oracle.executor.runExperiment(schedule);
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
      await this.#oracle.observe();
      return !mustWait();
    };
    const isCancelled = (): boolean => isStopped() || this.#getWaitMs() === 0;
    await poll(relay.clock, isDone, { intervalMs: POLL_MS, timeoutMs, isCancelled });
  }
}
