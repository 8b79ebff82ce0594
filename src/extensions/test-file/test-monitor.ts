/** Records what a test's verdict depends on besides its calls: the observations and the failed asserts. */
import type { FailedAssert } from '../../checkers/assertions/observations.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { ClientSystem } from '../../runner/clients/adapter.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import { describeRequestFailure } from './call-errors.ts';
import type { Round } from './settling.ts';
import type { TestClients } from './test-clients.ts';
import { TestObserver } from './test-observer.ts';
import { hasAssertions, hasOwnAssertions, hasOwnChecks } from './test-workload.ts';

export class TestMonitor {
  /** Performs the final observations. It is absent if the test has only checkers. */
  readonly observe: ((done: () => void) => void) | undefined;
  readonly #run: RunControls;
  readonly #clients: TestClients;
  readonly #observer: TestObserver | undefined;
  /** The latest invocation on each key. */
  readonly #invocations = new Map<number, HistoryEvent>();
  /** An `observe` that throws is retried, but each assert is recorded only once for a key. */
  readonly #failedAsserts = new Set<string>();
  /** The violations that have been found during a suspension. */
  #deferred: Parameters<RunControls['reportViolation']>[0][] | undefined;
  #isClosed = false;

  constructor(run: RunControls, system: ClientSystem, clients: TestClients) {
    this.#run = {
      ...run,
      reportViolation: (cause) => this.#deferred?.push(cause) ?? run.reportViolation(cause),
    };
    this.#clients = clients;
    const observer = hasAssertions(clients.test)
      ? new TestObserver(this.#run, system, clients)
      : undefined;
    this.#observer = observer;
    this.observe = observer?.conclude.bind(observer);
    clients.onFailedAssert = (failure, key) => this.#recordAssert(failure, key);
  }

  /** If the keys depend on each other, an observation before the end could affect the verdict. */
  get seesBackgroundWork(): boolean {
    const { observe, eventually = {} } = this.#clients.test;
    const isObservable = observe !== undefined && this.#run.plan.clients.preflight === true;
    return isObservable && Object.keys(eventually).length > 0;
  }

  take(event: HistoryEvent, invocation: HistoryEvent = event): void {
    if (event === invocation) this.#invocations.set(event.key as number, event);
    // The comparison with serial runs observes its own keys.
    const isCompared = this.#run.plan.comparison !== undefined && this.#deferred !== undefined;
    const { test } = this.#clients;
    if (!isCompared || hasOwnAssertions(test) || hasOwnChecks(test))
      this.#observer?.take(event, invocation);
  }

  /**
   * Lets the caller decide when keys are observed, and defers the violations, until the returned function is called. That
   * takes the time since which the system has been left to settle, if it has.
   */
  suspend(): (quietSinceNs: number | undefined) => void {
    const deferred = (this.#deferred = [] as Parameters<RunControls['reportViolation']>[0][]);
    this.#observer?.suspend();
    return (quietSinceNs) => {
      this.#deferred = undefined;
      this.#observer?.resume(quietSinceNs);
      for (const cause of deferred) this.#run.reportViolation(cause);
    };
  }

  /** Sends no observation, not even one that `inspect` asks for, until the returned function is called. */
  pause(): () => void {
    return this.#observer?.pause() ?? (() => {});
  }

  /** Observes a key now. Resolves with false if that has to be repeated. */
  async inspect(key: number): Promise<boolean> {
    return (await this.#observer?.inspect(key)) ?? true;
  }

  /** Gives the observations and the `eventually` assertions more time, if they need it now. */
  extendDeadline(extraMs: number): void {
    this.#observer?.extendDeadline(extraMs);
  }

  /** Waits for the background work while the load is paused. Resolves with the last round if `isOver` ends the wait first. */
  async awaitKeys(isOver: (round: Round) => boolean): Promise<Round | undefined> {
    return this.seesBackgroundWork ? this.#observer?.awaitKeys(isOver) : undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#observer?.close();
  }

  /** The history has only the status of a response, which rarely shows a mistake in the test. */
  listFailures(): string[] {
    const { failures, missing } = this.#clients;
    const notes = Object.entries(failures.describe()).map(
      ([subject, error]) => `the last error of ${subject} was ${error}`,
    );
    if (!missing) return notes;
    const error = describeRequestFailure(missing);
    return [
      ...notes,
      `every observation received a 404, which yields null; check its path (${error})`,
    ];
  }

  #recordAssert(failure: FailedAssert, key: number | undefined): void {
    const name = `${failure.place} ${key}`;
    if (this.#isClosed || this.#failedAsserts.has(name)) return;
    this.#failedAsserts.add(name);
    this.#run.recorder.observe('failed-assert', failure, key);
    const invoke = key === undefined ? undefined : this.#invocations.get(key);
    this.#run.reportViolation(invoke && { key: key as number, invoke });
  }
}
