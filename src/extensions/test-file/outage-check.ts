/**
 * Steers the load around the long outage of a dependency, and checks the recovery from it. A client that waits for work
 * reconnects by other code than one whose request has failed, so the outage begins while the application is idle.
 */
import { waitUntil } from '../../base/timers.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import { describeDisturbance, type Disturbances } from './disturbances.ts';
import type { RecoveryCheck } from './recovery.ts';
import { decideSettlement, type Round } from './settling.ts';
import type { TestMonitor } from './test-monitor.ts';

export interface OutageCheckOptions {
  readonly run: RunControls;
  readonly monitor: TestMonitor;
  readonly recovery: RecoveryCheck;
  readonly disturbances: Disturbances;
  /** The test's `settle`, if it has one. */
  readonly declaredMs: number | undefined;
}

/** A job that an earlier kill has interrupted may stay pending for long, although its worker is idle. */
const UNCHANGED_MS = 2000;
/** A worker gets this long to work off the backlog of the earlier faults. */
const MAX_DRAIN_MS = 30_000;
/** This covers the requests that follow a job's last visible effect, such as its acknowledgement. */
const QUIET_MS = 300;
const IDLE_MS = 2000;
/** Only calls after the outage can show that the background work has resumed, so each action gets this long to succeed. */
const LOADED_MS = 1000;
const ANNOUNCE_MS = 5000;
const POLL_MS = 20;

export class OutageCheck {
  readonly #options: OutageCheckOptions;
  /** For each action that has succeeded, whether it has done so since the latest outage ended. */
  readonly #hasSucceeded = new Map<string, boolean>();
  #inFlight = 0;
  #isStopped = false;

  constructor(options: OutageCheckOptions) {
    this.#options = options;
  }

  take({ type, f }: HistoryEvent): void {
    if (type === 'ok') this.#hasSucceeded.set(f, true);
    this.#inFlight += type === 'invoke' ? 1 : -1;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Calls `inject` once the application is idle, unless the run stops first. The load and the observations resume a little later. */
  async whileIdle<T>(inject: () => Promise<T>): Promise<T | undefined> {
    const { run, monitor } = this.#options;
    const resumers = [run.load.pause()];
    await this.#awaitCalls();
    await monitor.awaitKeys(
      ({ waitedMs, changedMs }) =>
        this.#isStopped || waitedMs - changedMs >= UNCHANGED_MS || waitedMs >= MAX_DRAIN_MS,
    );
    resumers.push(monitor.pause());
    await this.#sleep(QUIET_MS);
    const result = this.#isStopped ? undefined : await inject();
    void this.#sleep(IDLE_MS).then(() => {
      for (const resume of resumers) resume();
    });
    return result;
  }

  /**
   * Waits until the actions and the background work have recovered, because a later fault might restart a worker that is
   * stuck. A client that doubles its delays may retry only after as long again as the outage, so each deadline is longer by that.
   */
  async confirm(fault: Fault): Promise<void> {
    const { run, monitor, recovery, disturbances } = this.#options;
    const { text } = describeDisturbance(fault);
    const outageMs = fault.forNs / 1e6;
    // For a service, the outage lasts until it has reconnected, and it may give up until then.
    const disconnected = run.plan.services?.application ?? [];
    const end = disturbances.begin({ text, targets: [], disconnected, isDelay: false });
    monitor.extendDeadline(outageMs);
    for (const action of this.#hasSucceeded.keys()) this.#hasSucceeded.set(action, false);
    const isServing = await recovery.confirm(text, outageMs);
    if (isServing && monitor.seesBackgroundWork) await this.#confirmBackgroundWork(text);
    // Otherwise, the final checks continue the wait.
    if (!this.#isStopped) end();
  }

  async #confirmBackgroundWork(fault: string): Promise<void> {
    const { run, monitor, declaredMs } = this.#options;
    await this.#sleep(LOADED_MS, () => [...this.#hasSucceeded.values()].every(Boolean));
    const resume = run.load.pause();
    const line = `waiting for the keys to settle after ${fault}`;
    const timer = setTimeout(() => run.announce([line]), ANNOUNCE_MS).unref();
    await this.#awaitCalls();
    const quietSinceNs = run.nowNs();
    const decide = (round: Round): string | undefined => decideSettlement(round, declaredMs);
    const last = await monitor.awaitKeys((round) => this.#isStopped || decide(round) !== undefined);
    clearTimeout(timer);
    // A worker that is still working off a backlog has recovered.
    if (last === undefined || decide(last) !== 'settled') return resume();
    // The final observations need not wait for the settling time again.
    monitor.suspend()(quietSinceNs);
    const text = `the faults ended early, because the keys did not settle after ${fault}`;
    run.emit({ type: 'note', text });
    run.stop();
  }

  async #awaitCalls(): Promise<void> {
    await waitUntil(() => this.#inFlight === 0 || this.#isStopped, { intervalMs: POLL_MS });
  }

  async #sleep(timeoutMs: number, isOver = (): boolean => false): Promise<void> {
    await waitUntil(() => this.#isStopped || isOver(), { intervalMs: POLL_MS, timeoutMs });
  }
}
