/**
 * Checks that the system recovers from each fault by itself. Any later fault might repair it, so the faults end with the
 * first one from which it has not recovered.
 */
import { duration } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import { waitUntil } from '../../base/timers.ts';
import type { ActionRecovery } from '../../checkers/assertions/observations.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Evidence, Requirement } from '../../runner/requirements/requirement.ts';
import type { RunControls } from '../../runner/run/run-extension.ts';
import { RecoveryLoad } from './recovery-load.ts';
import type { Deadline, RecoveryProbe } from './recovery-probe.ts';
import type { ServiceMonitor } from './service-monitor.ts';
import type { TestMonitor } from './test-monitor.ts';

export const RECOVERY: Requirement = {
  name: 'recovery',
  level: 'requested',
  reason: 'not-recovered',
  problem: 'The run ended before the system was seen to recover from its last fault',
  remedy: 'let the run finish',
};

export const EARLIER_RECOVERY: Requirement = {
  name: 'recovery between faults',
  level: 'default',
  reason: 'not-recovered',
  problem: 'no call showed the recovery from one fault before the next began',
  remedy: 'keep the load running until the last fault',
};

/** An instance that did not serve before the faults may be a standby, but it may also have been slow to start, or broken. */
export const ALL_INSTANCES: Requirement = {
  name: 'recovery of every instance',
  level: 'default',
  reason: 'not-recovered',
  problem: 'not every instance served before the faults',
  remedy:
    'check the logs and the readiness checks of the others; if they are standbys, set "address" to a proxy that routes to the active instance',
};

/** A system that has not recovered from a fault gets this long again after the final observations. */
const LAST_CHECK_MS = 3000;
/** The load continues for this long after a fault, because its calls may find bugs in the recovery. */
const LOADED_MS = 5000;
const POLL_MS = 50;

export class RecoveryCheck {
  readonly #run: RunControls;
  readonly #probe: RecoveryProbe;
  readonly #services: Pick<ServiceMonitor, 'settle' | 'awaitStarts' | 'restarts'>;
  readonly #observers: Pick<TestMonitor, 'pause'>;
  /** The functions that resume what the current wait has paused. */
  readonly #resumers: (() => void)[] = [];
  readonly #usualLimitMs: number;
  readonly #load: RecoveryLoad;
  readonly #awaitsFirstCalls: boolean;
  /** For each instance that has had a call, the function that resumes the faults, until one of its calls has completed. */
  readonly #firstCalls = new Map<unknown, (() => void) | undefined>();
  /** The time that the system has to recover from the latest fault. */
  #limitMs: number;
  #wasDisturbed = false;
  #isConfirmed = true;
  /** The fault that the system is recovering from, if it had recovered from all earlier ones. */
  #fault: string | undefined;
  /** The attempts after that fault, if they failed until the time was up. */
  #failure: readonly ActionRecovery[] | undefined;
  /** Whether the load ended without showing the latest recovery, and whether another fault has followed that. */
  #isUnseen = false;
  #hasGap = false;
  #isStopped = false;
  #isClosed = false;

  constructor(
    run: RunControls,
    probe: RecoveryProbe,
    services: Pick<ServiceMonitor, 'settle' | 'awaitStarts' | 'restarts'>,
    observers: Pick<TestMonitor, 'pause'>,
    settleMs: number,
  ) {
    this.#run = run;
    this.#probe = probe;
    this.#services = services;
    this.#observers = observers;
    this.#load = new RecoveryLoad(run.plan.operations?.length ?? run.plan.ops);
    // A short `settle` describes the system's background work, and need not allow for a restart.
    this.#usualLimitMs = this.#limitMs = Math.max(settleMs, run.plan.final.timeoutMs);
    // A schedule that does not wait for recoveries times its faults itself, and a wait would end their overlaps.
    this.#awaitsFirstCalls =
      run.plan.clients.preflight !== true &&
      probe.addressed > 1 &&
      run.plan.faults.some(({ healing }) => healing?.checksRecovery);
  }

  get evidence(): Evidence[] {
    const { instances, addressed } = this.#probe;
    return [
      this.#describeLast(),
      { name: EARLIER_RECOVERY.name, isMet: !this.#hasGap },
      {
        name: ALL_INSTANCES.name,
        isMet: !this.#wasDisturbed || instances >= addressed,
        problem: `only ${instances} of ${addressed} instances had to recover, because no more served before the faults`,
      },
    ];
  }

  #describeLast(): Evidence {
    if (this.#failure === undefined) return { name: RECOVERY.name, isMet: this.#isConfirmed };
    return {
      name: RECOVERY.name,
      isMet: false,
      problem: `After ${this.#fault}, the system did not recover within ${duration(this.#limitMs)}`,
      remedy: 'raise "settle" if it is allowed to take longer',
    };
  }

  take(event: HistoryEvent, invocation: HistoryEvent = event): void {
    this.#probe.take(event, invocation, !this.#wasDisturbed);
    this.#load.take(event, invocation);
    if (this.#awaitsFirstCalls) this.#awaitFirstCall(invocation.node, event !== invocation);
  }

  /** Must be called when a fault begins. */
  disturb(): void {
    this.#hasGap ||= this.#isUnseen;
    this.#wasDisturbed = true;
    this.#isConfirmed = false;
  }

  /** Waits for the recovery from a fault that has been healed. If there is none, this stops the run and returns false. */
  async confirm(fault: string, extraMs = 0): Promise<boolean> {
    this.disturb();
    this.#limitMs = this.#usualLimitMs + extraMs;
    this.#fault = fault;
    if (this.#isStopped) return true;
    this.#resumers.push(this.#observers.pause());
    const timer = setTimeout(() => this.#waitWithoutLoad(fault), LOADED_MS);
    const deadline = { timeoutMs: this.#limitMs, isCancelled: () => this.#isStopped };
    const failure = await this.#awaitRecovery(deadline).finally(() => {
      clearTimeout(timer);
      this.#resume();
    });
    // No fault follows a stop, so the final check continues a wait that it has cut short.
    if (this.#isStopped) return true;
    this.#failure = failure;
    this.#isConfirmed = failure === undefined;
    if (this.#isConfirmed) this.#fault = undefined;
    else this.#run.stop();
    return this.#isConfirmed;
  }

  stop(): void {
    this.#isStopped = true;
    this.#resume();
  }

  /** Records the attempts that decide the recovery. They follow the final observations, which they might affect. */
  async conclude(): Promise<void> {
    const run = this.#run;
    // A crash already explains any failure to recover.
    if (
      !this.#wasDisturbed ||
      run.hasCrash() ||
      (run.isEndingEarly() && this.#isConfirmed && !this.#isUnseen)
    )
      return;
    run.enter('probing');
    const earlier = this.#failure?.filter(hasFailed) ?? [];
    const last = await this.#probe.run({
      timeoutMs: earlier.length > 0 ? LAST_CHECK_MS : this.#limitMs,
      isCancelled: () => this.#isClosed || run.isEndingEarly(),
    });
    if (this.#isClosed) return;
    const actions = earlier.length === 0 ? last : last.map((each) => combine(earlier, each));
    this.#isConfirmed = !actions.some(hasFailed);
    run.recorder.observe('recovery', { actions, ...given({ fault: this.#fault }) });
  }

  close(): void {
    this.#isStopped = this.#isClosed = true;
  }

  /** Without a preflight, only the load shows which instances serve, so the first fault waits for a response from each. */
  #awaitFirstCall(node: unknown, isCompleted: boolean): void {
    if (isCompleted) {
      const resume = this.#firstCalls.get(node);
      this.#firstCalls.set(node, undefined);
      resume?.();
    } else if (!this.#wasDisturbed && !this.#firstCalls.has(node))
      this.#firstCalls.set(node, this.#run.suspendFaults());
  }

  /** The load itself may keep a slow system from recovering. Only a test without attempts needs it as evidence. */
  #waitWithoutLoad(fault: string): void {
    const { plan, load } = this.#run;
    if (this.#isStopped) return;
    if (plan.clients.preflight === true) this.#resumers.push(load.pause());
    this.#run.announce([
      `waiting for the system to recover from ${fault}; each action gets ${duration(this.#limitMs)} from its first attempt`,
    ]);
  }

  #resume(): void {
    for (const resume of this.#resumers.splice(0)) resume();
  }

  /** Returns the attempts if the system has not recovered. A service that had to be restarted gets the whole time again. */
  async #awaitRecovery(deadline: Deadline): Promise<readonly ActionRecovery[] | undefined> {
    await this.#services.settle();
    await this.#services.awaitStarts();
    const { restarts } = this.#services;
    const failure = await this.#test(deadline);
    await this.#services.settle();
    const wasRestarted = this.#services.restarts > restarts && !this.#isStopped;
    return failure !== undefined && wasRestarted ? this.#test(deadline) : failure;
  }

  async #test(deadline: Deadline): Promise<readonly ActionRecovery[] | undefined> {
    const { plan } = this.#run;
    if (plan.clients.preflight === true) {
      const actions = await this.#probe.run(deadline);
      return actions.some(hasFailed) ? actions : undefined;
    }
    // A call outside the history could affect the verdict of this test, so the load has to show the recovery.
    const healedNs = this.#run.nowNs();
    const isServing = (): boolean => this.#load.countServing(healedNs) >= this.#probe.instances;
    const isOver = (): boolean => isServing() || this.#load.hasEnded(this.#run.nowNs());
    if (!(await waitUntil(isOver, { intervalMs: POLL_MS, ...deadline }))) return [];
    this.#isUnseen = !isServing();
    return undefined;
  }
}

function hasFailed({ outcome }: ActionRecovery): boolean {
  return outcome !== 'recovered';
}

/** The short last wait proves an outage only together with the long one before it. */
function combine(earlier: readonly ActionRecovery[], last: ActionRecovery): ActionRecovery {
  if (last.outcome !== 'unavailable') return last;
  return (
    earlier.find(({ action }) => action === last.action) ?? { ...last, outcome: 'interrupted' }
  );
}
