/**
 * Observes each key once it is retired and no call on it is in flight, a few more times at doubling intervals, and repeatedly after
 * the last fault. The assertions are evaluated on every observation, and their results go into the history.
 */
import { given } from '../../base/given.ts';
import type { Json, Outcome } from '../../base/operation.ts';
import type { RecordedObservation, Settlement } from '../../checkers/assertions/observations.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import { isCountdown, type TimedState } from './countdown.ts';
import { type ActionCall, Evaluator } from './evaluator.ts';
import { ObservationQueue, OBSERVERS } from './observation-queue.ts';
import { decideSettlement, getDeclaredSettleMs, type Round } from './settling.ts';
import type { TestClients } from './test-clients.ts';
import type { ClientSystem } from '../../runner/clients/adapter.ts';
import { hasOwnAssertions } from './test-workload.ts';

interface KeyState {
  readonly key: number;
  readonly calls: Map<number, ActionCall>;
  inFlight: number;
  /** The time until the next observation during the run, and when that is due. */
  intervalNs: number;
  dueNs: number;
  /** The latest observation, with its state as text. */
  latest?: TimedState & {
    readonly calls: number;
    readonly isPending: boolean;
    readonly result: string;
  };
  /** When the latest observation began, even if it showed nothing new. */
  observedNs?: number;
}

const MS = 1e6;
const TICK_NS = 100 * MS;
const FIRST_INTERVAL_NS = 1000 * MS;
/** Older keys wait for the final observation, so that the work grows only with the number of keys. */
const LAST_INTERVAL_NS = 8000 * MS;
const RETRY_NS = 500 * MS;
const MAX_ROUND_GAP_NS = 3000 * MS;

export class TestObserver {
  readonly #run: RunControls;
  readonly #system: ClientSystem;
  readonly #clients: TestClients;
  readonly #evaluator: Evaluator;
  readonly #queue: ObservationQueue;
  readonly #keys = new Map<number, KeyState>();
  /** The keys that will be observed again before the faults end, except those being observed. */
  readonly #scheduled = new Set<KeyState>();
  #phase: 'running' | 'settling' | 'done' = 'running';
  #isSuspended = false;
  #quietSinceNs: number | undefined;
  /** The time before this one counts against no deadline. */
  #extendedNs = 0;
  #observations = 0;
  #isViolated = false;
  #lastChange: { readonly timeNs: number; readonly key: number } | undefined;
  #lastError = 'no client could connect';

  constructor(run: RunControls, system: ClientSystem, clients: TestClients) {
    this.#system = system;
    this.#run = run;
    this.#clients = clients;
    this.#evaluator = new Evaluator(clients.test);
    this.#queue = new ObservationQueue(system);
    this.#tick();
  }

  take(event: HistoryEvent, invocation: HistoryEvent = event): void {
    const key = event.key as number;
    const create = (): KeyState => ({
      key,
      calls: new Map(),
      inFlight: 0,
      intervalNs: FIRST_INTERVAL_NS,
      dueNs: 0,
    });
    const state = this.#keys.getOrInsertComputed(key, create);
    if (state.calls.size === 0) this.#scheduled.add(state);
    const completion = event === invocation ? undefined : event;
    const values = completion && this.#clients.takeValues(invocation.id ?? 0);
    state.calls.set(invocation.index, { invocation, completion, values });
    state.inFlight += completion === undefined ? 1 : -1;
    if (this.#clients.isAbandoned(key)) this.#run.keys.retire(key);
  }

  suspend(): void {
    this.#isSuspended = true;
  }

  pause(): () => void {
    return this.#queue.pause();
  }

  /** With `quietSinceNs`, the settling time counts from then. */
  resume(quietSinceNs: number | undefined): void {
    this.#isSuspended = false;
    this.#quietSinceNs = quietSinceNs;
  }

  /** Resolves with false if the observation failed, or if an action overlapped with it. */
  async inspect(key: number): Promise<boolean> {
    const state = this.#keys.get(key);
    if (state === undefined || !this.#isAtRest(state)) return true;
    const { promise: late, resolve } = Promise.withResolvers<boolean>();
    // No observation is sent while no client can connect.
    this.#after(2 * this.#run.plan.clients.timeoutMs * MS, () => resolve(false));
    return Promise.race([this.#observe(state, true), late]);
  }

  extendDeadline(extraMs: number): void {
    this.#extendedNs = this.#run.nowNs() + extraMs * MS;
  }

  /** Observes the keys until their `eventually` assertions hold. Resolves with the last round if `isOver` ends the wait first. */
  async awaitKeys(isOver: (round: Round) => boolean): Promise<Round | undefined> {
    const fromNs = this.#run.nowNs();
    for (let gapNs = TICK_NS; ; gapNs = Math.min(1.25 * gapNs, MAX_ROUND_GAP_NS)) {
      const waitedMs = (this.#run.nowNs() - fromNs) / MS;
      await this.#inspectUnsettled();
      if (this.#listUnsettled().length === 0) return undefined;
      const round = this.#createRound(fromNs, waitedMs, true);
      if (isOver(round)) return round;
      await this.#sleep(gapNs);
    }
  }

  conclude(done: () => void): void {
    this.#phase = 'settling';
    this.#queue.clear();
    if ((this.#lastChange?.timeNs ?? 0) < (this.#quietSinceNs ?? Infinity))
      this.#lastChange = undefined;
    // The clients have been closed, so a call that is still in flight will never complete.
    for (const state of this.#keys.values()) state.inFlight = 0;
    void this.#settle().then((settlement) => {
      if (this.#phase === 'done') return;
      this.#run.recorder.observe('settle', settlement);
      done();
    });
  }

  close(): void {
    this.#phase = 'done';
    this.#queue.close();
  }

  #tick(): void {
    if (this.#phase !== 'running') return;
    const nowNs = this.#run.nowNs();
    for (const state of this.#isSuspended ? [] : this.#scheduled)
      if (state.dueNs <= nowNs && this.#isAtRest(state) && this.#run.isRetired(state.key)) {
        this.#scheduled.delete(state);
        void this.#observe(state).then((isObserved) => this.#reschedule(state, isObserved));
      }
    this.#after(TICK_NS, () => this.#tick());
  }

  #reschedule(state: KeyState, isObserved: boolean): void {
    // Without `observe`, a second evaluation could not have another result.
    if (isObserved && this.#clients.test.observe === undefined) return;
    if (isObserved && state.intervalNs > LAST_INTERVAL_NS) return;
    this.#scheduled.add(state);
    state.dueNs = this.#run.nowNs() + (isObserved ? state.intervalNs : RETRY_NS);
    if (isObserved) state.intervalNs *= 2;
  }

  /** The timeout of `inspect` includes the time in the queue, so each observer gets one key at a time. */
  async #inspectUnsettled(): Promise<void> {
    const run = this.#run;
    const states = this.#listUnsettled().values();
    let progressNs = run.nowNs();
    const work = async (): Promise<void> => {
      for (const { key } of states) {
        const isFailing = run.nowNs() - progressNs > run.plan.clients.timeoutMs * MS;
        if (isFailing || run.isEndingEarly()) return;
        if (await this.inspect(key)) progressNs = run.nowNs();
      }
    };
    await Promise.all(Array.from({ length: OBSERVERS }, work));
  }

  #listUnsettled(): KeyState[] {
    return [...this.#keys.values()].filter(
      (state) =>
        this.#isAtRest(state) &&
        (state.latest?.calls !== state.calls.size || state.latest.isPending),
    );
  }

  #isAtRest({ key, inFlight }: KeyState): boolean {
    return inFlight === 0 && this.#clients.isPrepared(key);
  }

  /** Resolves with whether the key was observed, and no action on it overlapped with that. */
  #observe(state: KeyState, isUrgent = false): Promise<boolean> {
    return new Promise((resolve) => {
      const calls = state.calls.size;
      const isUndisturbed = (): boolean => this.#phase !== 'done' && state.calls.size === calls;
      let startNs = 0;
      const begin = (): boolean => {
        startNs = this.#run.nowNs();
        if (!isUndisturbed()) resolve(false);
        return isUndisturbed();
      };
      const end = (outcome: Outcome): void => {
        if (outcome.type !== 'ok') this.#lastError = outcome.error;
        else if (isUndisturbed()) this.#evaluate(state, outcome.value as Json, startNs);
        resolve(outcome.type === 'ok' && isUndisturbed());
      };
      if (this.#clients.test.observe !== undefined)
        this.#queue.push({ key: state.key, isUrgent, begin, end });
      else if (begin()) end({ type: 'ok', value: null });
    });
  }

  #evaluate(state: KeyState, observed: Json, startNs: number): void {
    const { key, calls, latest, observedNs: previousNs } = state;
    state.observedNs = startNs;
    const text = JSON.stringify(observed);
    this.#observations += 1;
    if (latest?.text === text && latest.calls === calls.size) return;
    const nowNs = this.#run.nowNs();
    try {
      const evaluation = this.#evaluator.evaluate([...calls.values()], observed, nowNs);
      const { always = {}, eventually = {}, settle } = this.#clients.test;
      const unsatisfied = [...evaluation.violated, ...Object.keys(evaluation.errors ?? {})];
      const current = {
        text,
        startNs,
        endNs: nowNs,
        calls: calls.size,
        result: JSON.stringify(evaluation),
      };
      const isAlike = latest?.calls === calls.size && latest.result === current.result;
      if (isAlike && isCountdown(latest, current, settle !== undefined)) return;
      if (latest !== undefined) this.#lastChange = { timeNs: nowNs, key };
      state.latest = {
        ...current,
        isPending: unsatisfied.some((name) => Object.hasOwn(eventually, name)),
      };
      const recorded: RecordedObservation = {
        name: this.#clients.nameKey(key),
        ...(this.#clients.test.observe && { state: observed }),
        startNs,
        operations: calls.size,
        violated: evaluation.violated,
        ...given({ previousNs, errors: evaluation.errors, needed: evaluation.needed }),
      } as RecordedObservation;
      this.#run.recorder.observe('observe', recorded, key);
      if (!evaluation.violated.some((name) => Object.hasOwn(always, name))) return;
      this.#isViolated = true;
      const invoke = ([...calls.values()].at(-1) as ActionCall).invocation;
      this.#run.reportViolation({ key, invoke });
    } catch (error) {
      this.#run.abort(error as Error);
    }
  }

  async #settle(): Promise<Settlement> {
    const { observe } = this.#clients.test;
    const declaredMs = getDeclaredSettleMs(this.#clients.test);
    const isOnlyCompared =
      this.#run.plan.comparison !== undefined && !hasOwnAssertions(this.#clients.test);
    const needsSettling = observe !== undefined && !isOnlyCompared;
    const fromNs = this.#quietSinceNs ?? this.#run.nowNs();
    const states = [...this.#keys.values()].filter((state) => this.#isAtRest(state));
    for (let gapNs = RETRY_NS; ; gapNs = Math.min(1.25 * gapNs, MAX_ROUND_GAP_NS)) {
      const waitedMs = Math.round((this.#run.nowNs() - fromNs) / MS);
      const missed = await this.#observeAll(states);
      const isPending = states.some(({ latest }) => latest?.isPending);
      const round = this.#createRound(fromNs, waitedMs, isPending);
      const isEndingEarly = this.#isViolated || this.#run.isEndingEarly() || missed.length > 0;
      const waited = isEndingEarly ? 'hurried' : decideSettlement(round, declaredMs);
      const outcome = needsSettling ? waited : 'settled';
      if (outcome !== undefined) return this.#describe(outcome, waitedMs, missed);
      const leftNs = fromNs + (declaredMs ?? 0) * MS - this.#run.nowNs();
      await this.#sleep(leftNs > 0 ? Math.min(gapNs, leftNs + MS) : gapNs);
    }
  }

  #createRound(fromNs: number, waitedMs: number, isPending: boolean): Round {
    const changedMs = Math.max(0, (this.#lastChange?.timeNs ?? 0) - fromNs) / MS;
    const extraMs = Math.max(0, this.#extendedNs - fromNs) / MS;
    return { waitedMs, changedMs, isPending, extraMs };
  }

  #describe(outcome: Settlement['outcome'], waitedMs: number, keys: number[]): Settlement {
    return {
      waitedMs,
      outcome,
      ...(outcome === 'changing' && given({ changing: this.#lastChange?.key })),
      ...(keys.length > 0 && { unobserved: { keys, error: this.#lastError } }),
      observations: this.#observations,
      assertions: this.#evaluator.counts,
    };
  }

  /** Observes every key, and retries for as long as some observation succeeds. Returns the keys that are left. */
  async #observeAll(states: readonly KeyState[]): Promise<number[]> {
    const left = new Set(states);
    let progressNs = this.#run.nowNs();
    const extraMs = Math.max(0, this.#extendedNs - progressNs) / MS;
    const finished = Promise.withResolvers<void>();
    let isOver = false;
    const persist = async (state: KeyState): Promise<void> => {
      while (!(await this.#observe(state))) {
        await this.#sleep(RETRY_NS);
        if (isOver) return;
      }
      progressNs = this.#run.nowNs();
      left.delete(state);
    };
    const watch = (): void => {
      const { clients, final } = this.#run.plan;
      const patienceMs = Math.max(
        clients.timeoutMs,
        this.#run.isEndingEarly() ? 0 : final.timeoutMs + extraMs,
      );
      if (this.#run.nowNs() - progressNs > patienceMs * MS) finished.resolve();
      else if (!isOver) this.#after(RETRY_NS, watch);
    };
    watch();
    await Promise.race([Promise.all(states.map(persist)), finished.promise]);
    isOver = true;
    this.#queue.clear();
    return [...left].map(({ key }) => key);
  }

  #after(ns: number, fn: () => void): void {
    const system = this.#system;
    if (this.#phase !== 'done') system.at(system.nowNs() + ns, fn);
  }

  #sleep(ns: number): Promise<void> {
    return new Promise((resolve) => this.#after(ns, resolve));
  }
}
