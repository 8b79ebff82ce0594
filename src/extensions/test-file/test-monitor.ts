/** Records what a test's verdict depends on besides its calls: the observations, the failed asserts and the recovery. */
import type { FailedAssert } from '../../checkers/assertions/observations.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { ClientSystem } from '../../runner/clients/adapter.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import { describeRequestFailure } from './call-errors.ts';
import type { Preflight } from './preflight.ts';
import { RecoveryCheck } from './recovery.ts';
import { getSettleMs } from './settling.ts';
import type { TestClients } from './test-clients.ts';
import { TestObserver } from './test-observer.ts';
import { hasAssertions } from './test-workload.ts';

export class TestMonitor {
  /** Performs the final observations. It is absent if the test has only checkers. */
  readonly observe: ((done: () => void) => void) | undefined;
  readonly #run: RunControls;
  readonly #clients: TestClients;
  readonly #observer: TestObserver | undefined;
  readonly #recovery: RecoveryCheck;
  /** The latest invocation on each key. */
  readonly #invocations = new Map<number, HistoryEvent>();
  /** An `observe` that throws is retried, but each assert is recorded only once for a key. */
  readonly #failedAsserts = new Set<string>();
  /** The violations that have been found during a suspension. */
  #deferred: Parameters<RunControls['reportViolation']>[0][] | undefined;
  #wasDisturbed = false;
  #isClosed = false;

  constructor(
    run: RunControls,
    system: ClientSystem,
    clients: TestClients,
    preflight: Preflight | undefined,
  ) {
    this.#run = {
      ...run,
      reportViolation: (cause) => this.#deferred?.push(cause) ?? run.reportViolation(cause),
    };
    this.#clients = clients;
    this.#recovery = new RecoveryCheck(clients, preflight);
    const observer = hasAssertions(clients.test)
      ? new TestObserver(this.#run, system, clients)
      : undefined;
    this.#observer = observer;
    this.observe = observer?.conclude.bind(observer);
    clients.onFailedAssert = (failure, key) => this.#recordAssert(failure, key);
  }

  take(event: HistoryEvent, invocation: HistoryEvent = event): void {
    if (event === invocation) this.#invocations.set(event.key as number, event);
    this.#recovery.take(event, invocation, !this.#hasFaults());
    this.#observer?.take(event, invocation);
  }

  /**
   * Lets the caller decide when keys are observed, and defers the violations, until the returned function is called. That
   * takes whether the caller has injected faults, and the time since which the system has been left to settle, if it has.
   */
  suspend(): (phase: { hasFaults: boolean; quietSinceNs: number | undefined }) => void {
    const deferred = (this.#deferred = [] as Parameters<RunControls['reportViolation']>[0][]);
    this.#observer?.suspend();
    return ({ hasFaults, quietSinceNs }) => {
      this.#deferred = undefined;
      this.#wasDisturbed = hasFaults;
      this.#observer?.resume(quietSinceNs);
      for (const cause of deferred) this.#run.reportViolation(cause);
    };
  }

  /** Observes a key now. Resolves with false if that has to be repeated. */
  async inspect(key: number): Promise<boolean> {
    return (await this.#observer?.inspect(key)) ?? true;
  }

  checkRecovery(done: () => void): void {
    const run = this.#run;
    for (const text of this.#listFailures()) run.emit({ type: 'note', text });
    // A crash already explains any failure to recover.
    if (!this.#hasFaults() || run.isHurried() || run.hasCrash()) return done();
    run.enter('probing');
    const options = {
      // A short `settle` describes the system's background work, and need not allow for a restart.
      limitMs: Math.max(getSettleMs(this.#clients.test), run.plan.final.timeoutMs),
      timeoutMs: run.plan.clients.timeoutMs,
      isCancelled: () => this.#isClosed || run.isHurried(),
    };
    void this.#recovery.run(options).then((recovery) => {
      if (this.#isClosed) return;
      run.recorder.observe('recovery', recovery);
      done();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#observer?.close();
  }

  /** The history has only the status of a response, which rarely shows a mistake in the test. */
  #listFailures(): string[] {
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

  #hasFaults(): boolean {
    return this.#wasDisturbed || this.#run.recorder.history.nemesis.length > 0;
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
