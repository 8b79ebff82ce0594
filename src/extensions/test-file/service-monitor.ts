/**
 * Keeps the services of an application running as a supervisor would, and notices those that are down for no reason.
 *
 * Many services exit by design when they lose a dependency, and are then restarted. A file watcher outlives its server, so a port
 * that stays closed counts as an exit.
 */
import type { NodeName } from '../../base/operation.ts';
import { waitUntil } from '../../base/timers.ts';
import type { Exit, ExitEvent } from '../../cluster/exits/assess-exit.ts';
import type { SystemEvent } from '../../cluster/system.ts';
import type { Fault, FaultReport } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import type { Evidence, Requirement } from '../../runner/requirements/requirement.ts';
import type { Injector } from '../../runner/run/run-extension.ts';
import { describeDisturbance, type Disturbances, EXIT_GRACE_MS } from './disturbances.ts';

export interface ServiceMonitorOptions {
  readonly injector: Injector;
  readonly disturbances: Disturbances;
  /** For each service that listens, a function that resolves with whether its port refuses connections. */
  readonly ports: ReadonlyMap<NodeName, () => Promise<boolean>>;
  /** Whether hermes started the services. Otherwise, a closed port may also be that of a tunnel, and proves no crash. */
  readonly isOwner: boolean;
  /** How long a port may stay closed, as it does while a file watcher restarts its server. */
  readonly closedLimitMs: number;
  emit(event: SystemEvent): void;
  readLog(service: NodeName): Pick<Exit, 'log' | 'output'>;
  isCancelled(): boolean;
}

/** The kills get ids that neither a planned nor a custom fault has. */
const FIRST_ID = 2_000_000;
const WATCH_MS = 1000;
const POLL_MS = 50;
/** A dependency may reject connections for a while after it has opened its port, so a restart can fail for this long. */
const RESTART_MS = 30_000;
/** A worker shows no sign of readiness, so its restart has succeeded only if it keeps running for this long. */
const WORKER_START_MS = 3000;
/** A service that exits again while it is restarted has probably found its dependency unavailable. */
const RESTART = { text: 'a restart', isDelay: false } as const;
const RESTART_POLLING = { intervalMs: 500, maxIntervalMs: 2000 };

export function requireUptime(service: NodeName): Requirement {
  return {
    name: `uptime of ${service}`,
    level: 'requested',
    reason: 'not-recovered',
    problem: `${service} was not accepting connections at the end of the run`,
    remedy: 'check in its log whether it has crashed',
  };
}

export class ServiceMonitor implements Injector {
  restarts = 0;
  readonly #options: ServiceMonitorOptions;
  readonly #faults = new Map<number, { readonly fault: Fault; end(): void }>();
  readonly #omitted = new Set<number>();
  readonly #checks = new Map<NodeName, Promise<void>>();
  /** The pending restarts, and for those in progress, the functions that report another exit. */
  readonly #restarting = new Map<NodeName, Promise<void>>();
  readonly #onExit = new Map<NodeName, () => void>();
  /** The services whose port has not been seen open since a fault restarted them. */
  readonly #starting = new Set<NodeName>();
  /** The latest exit of each service since its last restart. */
  readonly #exits = new Map<NodeName, Exit>();
  readonly #down = new Set<NodeName>();
  #timer: NodeJS.Timeout | undefined;
  #lastRefusalMs = -Infinity;
  #isClosed = false;
  #nextId = FIRST_ID;

  constructor(options: ServiceMonitorOptions) {
    this.#options = options;
  }

  get evidence(): Evidence[] {
    return Array.from(this.#options.ports.keys(), (service) => ({
      name: requireUptime(service).name,
      isMet: !this.#down.has(service),
    }));
  }

  start(): void {
    this.#timer = setInterval(() => void this.#checkPorts(), WATCH_MS);
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
  }

  /** A fault could revive a service that has just crashed, or excuse its crash, so the ports are checked first. */
  inject(fault: Fault, done: (report: FaultReport) => void): void {
    const startMs = performance.now();
    void this.#checkPorts().then(() => {
      // After a wait for a closed port, the fault's time has passed, and it would be healed at once.
      if (!this.#isClosed && this.#lastRefusalMs < startMs) return this.#inject(fault, done);
      this.#omitted.add(fault.id);
      done(reportOmission(fault.id));
    });
  }

  undo(id: number, done: (report: FaultReport) => void): void {
    if (this.#omitted.has(id)) return done(reportOmission(id));
    this.#options.injector.undo(id, (report) => {
      const active = this.#faults.get(id);
      if (active?.fault.healing?.awaitsRestart === false || report.error !== undefined)
        for (const node of report.nodes) this.#starting.add(node);
      this.#end(id);
      done(report);
    });
  }

  /** Adds the disturbance to the circumstances of an exit, and restarts the service if only that excuses it. */
  reviewExit(exit: ExitEvent): ExitEvent {
    const { node: service } = exit;
    const { disturbances } = this.#options;
    const cause = disturbances.explain(service);
    if (exit.type === 'excused-exit') return disturbances.assess(exit, cause);
    this.#exits.set(service, exit);
    if (this.#down.has(service)) return exit;
    this.#onExit.get(service)?.();
    if (this.#restarting.has(service)) return disturbances.assess(exit, RESTART);
    const assessed = disturbances.assess(exit, cause);
    if (assessed.type === 'excused-exit') this.#scheduleRestart(service);
    return assessed;
  }

  /** Resolves once the services that have exited run again. */
  async awaitRestarts(): Promise<void> {
    await Promise.all(this.#restarting.values());
  }

  /** Resolves once every service either runs or is known to be down. No fault may be active. */
  async settle(): Promise<void> {
    await this.#checkPorts();
    await this.awaitRestarts();
  }

  /** Requires every port to be open, including those that prove no crash, such as that of a service which is still starting. */
  conclude(): Promise<void> {
    return this.#requireOpen(() => true);
  }

  /** Requires the services that a fault has restarted to listen, before another fault can restart them again. */
  awaitStarts(): Promise<void> {
    return this.#requireOpen((service) => this.#starting.has(service));
  }

  async #requireOpen(isSelected: (service: NodeName) => boolean): Promise<void> {
    const { ports, closedLimitMs: timeoutMs, isCancelled } = this.#options;
    const polling = { intervalMs: 4 * POLL_MS, timeoutMs, isCancelled };
    const checks = Array.from(ports, async ([service, isClosed]) => {
      if (!isSelected(service)) return;
      if (!(await waitUntil(async () => !(await isClosed()), polling))) this.#down.add(service);
    });
    await Promise.all(checks);
  }

  /** Kills a service, calls `whileDown`, and starts it again. Returns whether it was running. */
  async restart(service: NodeName, whileDown?: () => void): Promise<boolean> {
    const id = this.#nextId++;
    const fault: Fault = {
      ...ON_SCHEDULE,
      id,
      kind: 'kill',
      shape: 'one',
      nodes: [service],
      links: [],
      params: {},
      atNs: 0,
      forNs: 0,
    };
    const report = await new Promise<FaultReport>((done) => this.#inject(fault, done));
    whileDown?.();
    const exited = new Promise<void>((resolve) => this.#onExit.set(service, resolve));
    await Promise.race([exited, new Promise((done) => this.undo(id, done))]);
    this.#end(id);
    return report.bitten;
  }

  #inject(fault: Fault, done: (report: FaultReport) => void): void {
    const end = this.#options.disturbances.begin(describeDisturbance(fault));
    this.#faults.set(fault.id, { fault, end });
    this.#options.injector.inject(fault, done);
  }

  #end(id: number): void {
    this.#faults.get(id)?.end();
    this.#faults.delete(id);
  }

  #scheduleRestart(service: NodeName): void {
    this.restarts += 1;
    this.#restarting.set(
      service,
      this.#revive(service).finally(() => this.#restarting.delete(service)),
    );
  }

  async #revive(service: NodeName): Promise<void> {
    const { disturbances, ports, isCancelled } = this.#options;
    let deadlineMs = performance.now() + RESTART_MS;
    const isOver = (): boolean => isCancelled() || performance.now() >= deadlineMs;
    const staysUp = async (): Promise<boolean> => {
      const startMs = performance.now();
      const isFree = (): boolean => !disturbances.isBlocked(service);
      if (!(await waitUntil(isFree, { intervalMs: POLL_MS, isCancelled }))) return false;
      // A long fault must not use up the time that the service has to start.
      deadlineMs += performance.now() - startMs;
      await this.restart(service, () => this.#exits.delete(service));
      const hasExited = (): boolean => this.#exits.has(service);
      const timeoutMs = ports.has(service) ? 0 : WORKER_START_MS;
      return !(await waitUntil(hasExited, { intervalMs: POLL_MS, timeoutMs, isCancelled }));
    };
    if (await waitUntil(staysUp, { ...RESTART_POLLING, isCancelled: isOver })) return;
    this.#markDown(service, this.#exits.get(service));
  }

  async #checkPorts(): Promise<void> {
    if (!this.#options.isOwner) return;
    const checks = Array.from(this.#options.ports, ([service, isClosed]) =>
      this.#checks.getOrInsertComputed(service, () =>
        this.#checkPort(service, isClosed).finally(() => this.#checks.delete(service)),
      ),
    );
    await Promise.all(checks);
  }

  async #checkPort(service: NodeName, isClosed: () => Promise<boolean>): Promise<void> {
    const { disturbances, closedLimitMs, readLog, isCancelled } = this.#options;
    const isExempt = (): boolean =>
      disturbances.isTarget(service) ||
      this.#hasCustomFault() ||
      this.#restarting.has(service) ||
      this.#down.has(service);
    if (isExempt()) return;
    if (!(await isClosed())) return void this.#starting.delete(service);
    if (this.#starting.has(service)) return;
    const cause = disturbances.explain(service);
    const timeoutMs = cause === undefined ? closedLimitMs : EXIT_GRACE_MS;
    const isOver = async (): Promise<boolean> => {
      this.#lastRefusalMs = performance.now();
      return !(await isClosed()) || isExempt();
    };
    if (await waitUntil(isOver, { intervalMs: 4 * POLL_MS, timeoutMs, isCancelled })) return;
    const status = { code: null, signal: null, ...readLog(service) };
    const exit = disturbances.assess({ node: service, ...status, closedMs: timeoutMs }, cause);
    if (exit.type === 'exit') return this.#markDown(service, exit);
    this.#options.emit(exit);
    this.#scheduleRestart(service);
  }

  /** A custom fault may close any port by its own means, such as a request that drains a server. */
  #hasCustomFault(): boolean {
    return [...this.#faults.values()].some(({ fault }) => fault.kind === 'custom');
  }

  /** A wait that was cut short proves no crash. */
  #markDown(service: NodeName, exit: Exit | undefined): void {
    const { isCancelled, emit } = this.#options;
    this.#down.add(service);
    if (exit !== undefined && !isCancelled()) emit({ ...exit, type: 'exit' });
  }
}

export function reportOmission(id: number): FaultReport {
  return { id, nodes: [], links: [], counters: {}, bitten: false };
}
