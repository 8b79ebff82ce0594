/** Kills and restarts the services of an application for experiments and triggers, and measures the time that this takes. */
import type { NodeName } from '../../base/operation.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { EXIT_GRACE_MS } from '../test-file/disturbances.ts';
import type { TestRun } from '../test-file/test-run.ts';
import { type Clock, poll } from './clock.ts';
import type { Tracer } from './tracer.ts';

/** A worker is ready when it has connected again. A service that connects only on demand never does. */
const RECONNECT_MS = 5000;
const POLL_MS = 20;

export class Services {
  /** The time that has been spent waiting for services to start again. */
  restartMs = 0;
  readonly #test: TestRun;
  readonly #tracer: Tracer;
  readonly #plan: Plan;
  readonly #clock: Clock;
  #hasKilled = false;

  constructor(test: TestRun, tracer: Tracer, plan: Plan, clock: Clock) {
    this.#test = test;
    this.#tracer = tracer;
    this.#plan = plan;
    this.#clock = clock;
  }

  /** How often a service has exited because of a disturbance. */
  get exits(): number {
    return this.#test.services.restarts;
  }

  /** Runs work during which an exit is no crash. Many services exit by design when they lose a connection. */
  async disturb<T>(work: () => Promise<T>, effect: 'close' | 'delay' = 'close'): Promise<T> {
    const { services, disturbances, recovery } = this.#test;
    await this.#measure(services.settle());
    recovery?.disturb();
    const isDelay = effect === 'delay';
    const text = isDelay ? 'a stall at a step' : 'a fault at a step';
    const disconnected = this.#plan.services?.application ?? [];
    const end = disturbances.begin({ text, targets: [], disconnected, isDelay });
    return work().finally(end);
  }

  /** Runs a race. Its hold may outlast a lease, which explains an exit only of the services that `mayExit` lists. */
  race<T>(work: () => Promise<T>): Promise<T> {
    const { disturbances } = this.#test;
    const disconnected = disturbances.mayExit;
    const end = disturbances.begin({ text: 'a race', targets: [], disconnected, isDelay: true });
    return work().finally(end);
  }

  /** Resolves once the services that have exited run again. */
  revive(): Promise<void> {
    return this.#measure(this.#test.services.awaitRestarts());
  }

  /** Resolves with false, and stops the run, if the application does not recover from a fault. */
  async confirmRecovery(fault: string): Promise<boolean> {
    const { services, recovery } = this.#test;
    await this.#measure(services.settle());
    const confirmed = recovery?.confirm(fault) ?? Promise.resolve(true);
    // A service may open its port long before it serves.
    const isStarting = this.#hasKilled;
    this.#hasKilled = false;
    return isStarting ? this.#measure(confirmed) : confirmed;
  }

  /** Waits until the experiments explain no further exit, so that they do not excuse a crash under the load. */
  async conclude(isCancelled: () => boolean): Promise<void> {
    const { application = [] } = this.#plan.services ?? {};
    const isOver = (): boolean =>
      !application.some((each) => this.#test.disturbances.explain(each));
    await poll(this.#clock, isOver, { intervalMs: POLL_MS, timeoutMs: EXIT_GRACE_MS, isCancelled });
    await this.revive();
  }

  /** Kills a service, calls `whileDown`, and starts it again. Returns whether it was running. */
  async restart(
    service: NodeName,
    whileDown: () => void,
    isCancelled: () => boolean,
  ): Promise<boolean> {
    const listLinks = (): unknown[] => this.#tracer.listLinks(({ from }) => from === service);
    const old = listLinks();
    const isConnected = (): boolean => listLinks().some((link) => !old.includes(link));
    const polling = { intervalMs: POLL_MS, timeoutMs: RECONNECT_MS, isCancelled };
    this.#hasKilled = true;
    const wasRunning = await this.#measure(this.#test.services.restart(service, whileDown));
    if (!this.#plan.nodes.includes(service))
      await this.#measure(poll(this.#clock, isConnected, polling));
    return wasRunning;
  }

  #measure<T>(work: Promise<T>): Promise<T> {
    const startMs = this.#clock.nowMs();
    return work.finally(() => (this.restartMs += this.#clock.nowMs() - startMs));
  }
}
