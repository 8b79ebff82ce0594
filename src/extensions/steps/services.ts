/** Kills and restarts the services of an application for the schedules. */
import type { NodeName } from '../../base/operation.ts';
import { waitUntil } from '../../base/timers.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { TestRun } from '../test-file/test-run.ts';
import type { Tracer } from './tracer.ts';
import { EXIT_GRACE_MS } from '../test-file/disturbances.ts';

/** A worker is ready when it has connected again. A service that connects only on demand never does. */
const RECONNECT_MS = 5000;

export class Services {
  readonly #test: TestRun;
  readonly #tracer: Tracer;
  readonly #plan: Plan;

  constructor(test: TestRun, tracer: Tracer, plan: Plan) {
    this.#test = test;
    this.#tracer = tracer;
    this.#plan = plan;
  }

  /** Runs work during which an exit is no failure. Many services exit by design when they lose a connection. */
  async disturb<T>(work: () => Promise<T>): Promise<T> {
    const { services, disturbances, recovery } = this.#test;
    await services.settle();
    recovery?.disturb();
    const text = 'a schedule that disturbed its connection';
    const disconnected = this.#plan.services?.application ?? [];
    const end = disturbances.begin({ text, targets: [], disconnected });
    return work().finally(end);
  }

  /** Resolves once the services that have exited run again. */
  revive(): Promise<void> {
    return this.#test.services.awaitRestarts();
  }

  /** Waits until the schedules explain no further exit, so that they do not excuse a crash under the load. */
  async conclude(isCancelled: () => boolean): Promise<void> {
    const { application = [] } = this.#plan.services ?? {};
    const isOver = (): boolean =>
      !application.some((each) => this.#test.disturbances.explain(each));
    await waitUntil(isOver, { intervalMs: 50, timeoutMs: EXIT_GRACE_MS, isCancelled });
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
    const wasRunning = await this.#test.services.restart(service, whileDown);
    if (!this.#plan.nodes.includes(service))
      await waitUntil(() => listLinks().some((link) => !old.includes(link)), {
        intervalMs: 20,
        timeoutMs: RECONNECT_MS,
        isCancelled,
      });
    return wasRunning;
  }
}
