/** Performs serial runs and experiments on fresh keys, one after another, and requires the application to recover from them. */
import type { Random } from '../../../base/random.ts';
import { NO_POINT } from '../../../checkers/serial/serial-events.ts';
import type { PlannedCall, Experiment } from '../../../checkers/steps/step-events.ts';
import { Attempt, type AttemptContext, type LoadCall } from './attempt.ts';
import { DirectAttempt, type DirectContext } from './direct-attempt.ts';
import type { Performed } from './performed.ts';

export interface ExecutorOptions {
  readonly direct: DirectContext;
  /** It is undefined if no connection is relayed. */
  readonly relay: AttemptContext | undefined;
  readonly random: Random;
  isStopped(): boolean;
  /** Returns whether the attempt that is running must be abandoned. The default is `isStopped`. */
  isCancelled?(): boolean;
  /** Receives each attempt before any further call is made. */
  onAttempt?(performed: Performed): Promise<void>;
}

/** A short call has to start late in order to meet the end of a long one. */
const DELAY_SHARES = [0, 0, 0, 0, 0.2, 0.4, 0.6, 0.8];
/** Once the checks of all actions have taken this long, only the disturbed action is tried after each fault. */
const CHECKS_MS = 10_000;
/** This many calls exhaust a pool of 20 connections. */
const LOAD_CALLS = 21;

export class Executor {
  /** The key of the latest attempt that may have caused a crash, and that of the latest one with a fault. */
  lastKey: number | undefined;
  lastFaultKey = -1;
  /** The key of the experiment after which the actions kept failing, if they did. */
  unrecoveredKey: number | undefined;
  readonly #options: ExecutorOptions;
  #lastDisturbed: Performed | undefined;
  /** The actions that have yet to show their recovery: all of them, or all except the disturbed one. */
  #unproven: 'all' | 'others' | undefined;
  #checksMs = 0;

  constructor(options: ExecutorOptions) {
    this.#options = options;
  }

  get canRun(): boolean {
    return !this.#options.isStopped() && this.unrecoveredKey === undefined;
  }

  /**
   * `isSwapped` exchanges the instances that get the calls, which shows what depends on the instance. Calls that come from an
   * experiment keep the order of their ids.
   */
  async runSerially(
    calls: readonly (PlannedCall & { readonly id?: number })[],
    isSwapped = false,
    endsAtFailure = false,
  ): Promise<Performed> {
    const { direct, relay, isStopped, isCancelled = isStopped } = this.#options;
    const first = calls.at(-1);
    await this.recover();
    direct.callers.swapNodes(isSwapped);
    direct.callers.orderIdsLike(calls.flatMap(({ id }) => id ?? []));
    return this.#take(
      relay === undefined || first === undefined
        ? await new DirectAttempt(direct).runSerially(calls, endsAtFailure)
        : await new Attempt(relay, isCancelled).run(
            { before: calls.slice(0, -1), first },
            endsAtFailure,
          ),
    );
  }

  async runExperiment(schedule: Experiment): Promise<Performed> {
    const { direct, relay, random, isStopped, isCancelled = isStopped } = this.#options;
    // A restart would hide that an action has not recovered from another kind of fault.
    const hidesOutage = schedule.kind === 'kill' && this.#lastDisturbed?.schedule?.kind !== 'kill';
    await (hidesOutage ? this.confirmRecovery() : this.recover());
    direct.callers.swapNodes(false);
    direct.callers.orderIdsLike([]);
    if (relay === undefined || schedule.point === NO_POINT)
      return this.#take(
        await new DirectAttempt(direct, schedule).race(schedule, random.pick(DELAY_SHARES)),
      );
    const load = schedule.exhaustsPool ? await this.#prepareLoad(relay, schedule) : [];
    const attempt = new Attempt(relay, isCancelled, schedule, load);
    if (this.canRun) this.lastKey = attempt.key;
    return this.#take(await attempt.run(schedule));
  }

  /** Waits until the disturbed action works again. Trying every action each time could take longer than the faults. */
  async recover(): Promise<void> {
    if (this.#unproven !== 'all' || !this.canRun) return;
    if (this.#checksMs < CHECKS_MS) return this.confirmRecovery();
    this.#unproven = 'others';
    const { before, first } = (this.#lastDisturbed as Performed).schedule as Experiment;
    const { calls } = await this.runSerially([...before, first]);
    if (calls[before.length]?.outcome?.type !== 'ok') await this.confirmRecovery();
  }

  /** Waits until every action works again after the experiments so far. If one does not, this stops the run. */
  async confirmRecovery(): Promise<void> {
    const { relay } = this.#options;
    if (relay === undefined || this.#unproven === undefined || !this.canRun) return;
    const { services, clock, lateWork } = relay;
    const { key, schedule } = this.#lastDisturbed as Performed;
    const startMs = clock.nowMs() - services.restartMs;
    this.#unproven = undefined;
    if (!(await services.confirmRecovery(`the ${schedule?.kind} in the experiment on key ${key}`)))
      this.unrecoveredKey = key;
    // The background work of those calls would delay that of the next experiment.
    await clock.sleep(Math.max(0, ...Array.from(lateWork.values(), ({ gapMs }) => gapMs)));
    this.#checksMs += clock.nowMs() - services.restartMs - startMs;
  }

  /** The slots 0 and 1 are those of the experiment's own calls. */
  async #prepareLoad(
    { tracer, services }: AttemptContext,
    schedule: Experiment,
  ): Promise<LoadCall[]> {
    await services.revive();
    const prepared = Array.from({ length: LOAD_CALLS }, (_, i) =>
      new DirectAttempt(this.#options.direct, schedule, tracer).prepareLoad(schedule, i + 2),
    );
    return (await Promise.all(prepared)).flat();
  }

  async #take(performed: Performed): Promise<Performed> {
    const { key, schedule, isReached, hasResponses, calls } = performed;
    for (const each of [performed, ...(performed.load ?? [])])
      await this.#options.onAttempt?.(each);
    // A call without a response has more likely met a crash than caused it.
    if (hasResponses && calls.length > 0) this.lastKey = key;
    if (isReached) this.#lastDisturbed = performed;
    const isFault = isReached && schedule?.kind !== 'race';
    if (isFault) this.lastFaultKey = key;
    if (isFault || (!hasResponses && this.#lastDisturbed !== undefined)) this.#unproven = 'all';
    if (!hasResponses) await this.confirmRecovery();
    return performed;
  }
}
