/** Kills and restarts the services of an application for the schedules. */
import type { NodeName } from '../../base/operation.ts';
import { waitUntil } from '../../base/timers.ts';
import type { Fault, FaultReport } from '../../nemesis/fault.ts';
import type { Injector } from '../../runner/run/run-extension.ts';
import type { Tracer } from './tracer.ts';

/** The kills get ids that neither a planned nor a custom fault has. */
const FIRST_ID = 2_000_000;
/** A worker is ready when it has connected again. A service that connects only on demand never does. */
const RECONNECT_MS = 5000;
/** A service may exit this long after its connection was disturbed. */
const EXIT_GRACE_MS = 2000;

export class Services {
  /** The services that have exited because of a schedule, and have not been restarted yet. */
  readonly #exited = new Set<NodeName>();
  readonly #injector: Injector;
  readonly #tracer: Tracer;
  readonly #endpoints: readonly NodeName[];
  #nextId = FIRST_ID;
  #disturbedUntilMs = 0;

  constructor(injector: Injector, tracer: Tracer, endpoints: readonly NodeName[]) {
    this.#injector = injector;
    this.#tracer = tracer;
    this.#endpoints = endpoints;
  }

  /** Runs work during which an exit is no failure. Many services exit by design when they lose a connection. */
  async disturb<T>(work: () => Promise<T>): Promise<T> {
    this.#disturbedUntilMs = Infinity;
    return work().finally(() => (this.#disturbedUntilMs = performance.now() + EXIT_GRACE_MS));
  }

  /** Returns whether a schedule explains the exit, in which case `revive` restarts the service. */
  takeExit(service: NodeName): boolean {
    const isExplained = performance.now() < this.#disturbedUntilMs;
    if (isExplained) this.#exited.add(service);
    return isExplained;
  }

  /** Restarts the services that have exited. With `isLast`, it first waits until no further exit would be excused. */
  async revive(isLast = false): Promise<void> {
    if (isLast)
      await waitUntil(() => performance.now() > this.#disturbedUntilMs, { intervalMs: 50 });
    for (const service of this.#exited) {
      this.#exited.delete(service);
      await this.restart(service);
    }
  }

  /** Kills a service, calls `whileDown`, and starts it again. Returns whether it was running. */
  async restart(service: NodeName, whileDown?: () => void): Promise<boolean> {
    const id = this.#nextId++;
    const fault: Fault = {
      id,
      kind: 'kill',
      shape: 'one',
      nodes: [service],
      links: [],
      params: {},
      atNs: 0,
      forNs: 0,
    };
    const listLinks = (): unknown[] => this.#tracer.listLinks(({ from }) => from === service);
    const old = listLinks();
    const report = await new Promise<FaultReport>((done) => this.#injector.inject(fault, done));
    whileDown?.();
    await new Promise((done) => this.#injector.undo(id, done));
    if (!this.#endpoints.includes(service))
      await waitUntil(() => listLinks().some((link) => !old.includes(link)), {
        intervalMs: 20,
        timeoutMs: RECONNECT_MS,
      });
    return report.bitten;
  }
}
