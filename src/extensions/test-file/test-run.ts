/** Takes a test through one run: its set-up, its clients, its custom faults, its observations and its teardown. */
import { randomInt } from 'node:crypto';
import { describeError, WorkloadError } from '../../base/client-error.ts';
import { duration } from '../../base/format.ts';
import { describeException, toUserError } from '../../base/modules/user-exception.ts';
import type { NodeName } from '../../base/operation.ts';
import { redact } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { type Fault, type FaultReport, isLongOutage } from '../../nemesis/fault.ts';
import { matchNodes } from '../../cluster/roles/scope.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import type { System, SystemEvent } from '../../cluster/system.ts';
import type { ExitEvent } from '../../cluster/exits/assess-exit.ts';
import type { Target } from '../../cluster/target.ts';
import { getSecret, getSpec, withSpec } from '../../cluster/target/target-spec.ts';
import type { FailedPreflight } from '../../checkers/assertions/observations.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { describeRequestFailure } from './call-errors.ts';
import { withClientFaults } from './client-faults.ts';
import { Preflight, type PreflightWatcher } from './preflight.ts';
import { createExec } from './processes/program.ts';
import type { TestSystem } from './test-system.ts';
import { listUsedActions } from './test-workload.ts';
import { isHttpFailure } from './http-client.ts';
import { CustomFaults } from './custom-faults.ts';
import { Proxies } from './proxies.ts';
import type { Test } from './test.ts';
import { TestClients } from './test-clients.ts';
import { TestMonitor } from './test-monitor.ts';
import {
  isAlreadyRunning,
  isOnKubernetes,
  type PlanRequest,
} from '../../runner/plan/plan-request.ts';
import { describeAddress } from './test-target.ts';
import type { Address, UserClient } from './user-client.ts';
import { catchStrayErrors, isMistake } from './user-code.ts';
import { given } from '../../base/given.ts';
import { retry } from '../../base/timers.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Injector, Roles, RunControls, RunExtension } from '../../runner/run/run-extension.ts';
import { raceAbort } from '../../base/aborted.ts';
import type { Evidence, Requirement } from '../../runner/requirements/requirement.ts';
import { logTails } from '../../runner/run/logs/run-logs.ts';
import { describeDisturbance, Disturbances } from './disturbances.ts';
import { LateUpdates } from './late-updates.ts';
import { OutageCheck } from './outage-check.ts';
import { withWriters } from './persistence.ts';
import { ALL_INSTANCES, EARLIER_RECOVERY, RECOVERY, RecoveryCheck } from './recovery.ts';
import { RecoveryProbe } from './recovery-probe.ts';
import { requireUptime, reportOmission, ServiceMonitor } from './service-monitor.ts';
import { listPorts } from './service-ports.ts';
import { getDeclaredSettleMs, getSettleMs } from './settling.ts';

export interface TestRunOptions {
  readonly test: Test;
  readonly system: TestSystem;
  readonly plan: Plan;
  readonly signal: AbortSignal;
  /** The flags that say how to reach the system. */
  readonly flags: PlanRequest;
  /** All services, including those that no client connects to. */
  readonly services: readonly NodeName[];
  readonly proxies: readonly NodeName[];
  readonly logDir: string;
  readonly restarts: number;
}

const TEARDOWN_TIMEOUT_MS = 60_000;
const CONNECT_RETRY_MS = 250;
/** The preflight's ids lie below this one if the run's start at 1. They fit into a column of 32 bits. */
const PREFLIGHT_ID = 2e9;
/** The ids of the attempts after a fault begin this far below those of the preflight. */
const PROBE_ID_OFFSET = 250_000;

export async function attachTest(options: TestRunOptions): Promise<TestRun> {
  const mayExit = (options.test.mayExit ?? []).flatMap((pattern) =>
    matchNodes('mayExit', String(pattern), options.services),
  );
  return new TestRun(options, await describeAddress(options.flags, options.system.kind), mayExit);
}

export class TestRun implements RunExtension {
  readonly runsUserCode = true;
  readonly firstId: number | undefined;
  readonly disturbances: Disturbances;
  /** It exists once the run has started, and so does `recovery` unless the preflight has failed. */
  services!: ServiceMonitor;
  recovery: RecoveryCheck | undefined;
  /** Another extension may set this before the system starts. */
  preflightWatcher: PreflightWatcher | undefined;
  clientTimeoutMs: number;
  readonly #createdMs = performance.now();
  readonly #options: TestRunOptions;
  readonly #address: Address;
  readonly #proxies: Proxies;
  readonly #lateUpdates = new LateUpdates();
  readonly #stopCatching = catchStrayErrors((error) => this.#takeStrayError(error));
  #system!: System;
  #clients: TestClients | undefined;
  #faults: CustomFaults | undefined;
  #run: RunControls | undefined;
  #monitor: TestMonitor | undefined;
  #outages: OutageCheck | undefined;
  #probe!: RecoveryProbe;
  #failedPreflight: FailedPreflight | undefined;
  /** The exits during the preflight, which the run has not seen. */
  readonly #exits: SystemEvent[] = [];
  #hasStrayError = false;
  #isFinished = false;
  #closed: Promise<string[]> | undefined;

  constructor(options: TestRunOptions, address: Address, mayExit: readonly NodeName[]) {
    this.#options = options;
    this.#address = address;
    this.clientTimeoutMs = options.plan.clients.timeoutMs;
    this.#proxies = new Proxies(options.proxies);
    const { application = [], kubernetes } = options.plan.services ?? {};
    // Kubernetes restarts its containers by itself.
    this.disturbances = new Disturbances(
      kubernetes ? [] : application,
      () => performance.now(),
      mayExit,
    );
    // Processes and libraries may use a database that outlives the run.
    const keepsData = options.system.kind !== 'other' || isAlreadyRunning(options.flags);
    this.firstId = keepsData ? randomInt(1, 2000) * 1e6 + 1 : undefined;
  }

  /** They exist once the system has started. */
  get clients(): TestClients {
    return this.#clients as TestClients;
  }

  /** It exists once the run has started, unless the preflight has failed. */
  get monitor(): TestMonitor | undefined {
    return this.#monitor;
  }

  /** Whether the preflight has failed, or a service has exited during it. */
  get hasFailedStart(): boolean {
    return this.#failedPreflight !== undefined || this.#exits.length > 0;
  }

  /** The ids below this one are not the workload's. */
  get preflightId(): number {
    return this.firstId ?? PREFLIGHT_ID;
  }

  wrapTarget(base: Target): Target {
    // The replicas can be compared only by the keys of the built-in workloads.
    const { peek: _, ...rest } = base;
    const hooks: Pick<Target, 'setup' | 'connect' | 'teardown'> = {
      setup: async (nodes, signal) => {
        await base.setup?.(nodes, signal);
        await this.#setUp(this.#useClients(nodes), signal);
      },
      connect: async (node) => this.clients.connect(node),
      teardown: async (nodes, signal) => base.teardown?.(nodes, signal),
    };
    return withSpec({ ...rest, ...hooks }, getSpec(base), getSecret(base));
  }

  async prepare(system: System): Promise<void> {
    this.#system = system;
    const clients = this.#useClients(system.infos ?? []);
    const { test, plan, signal } = this.#options;
    system.onEvent((event) => {
      if (this.#run === undefined && (event.type === 'exit' || event.type === 'gone'))
        this.#exits.push(event);
    });
    const actions = listUsedActions(test, plan);
    const preflight =
      plan.clients.preflight &&
      new Preflight(clients, {
        actions,
        firstId: this.preflightId,
        timeoutMs: plan.clients.timeoutMs,
        signal,
        watcher: this.preflightWatcher,
      });
    this.#failedPreflight = await preflight?.run();
    if (preflight && this.#failedPreflight === undefined && test.timeout === undefined)
      this.clientTimeoutMs = await preflight.deriveTimeoutMs(plan.clients.count);
    this.#probe = new RecoveryProbe(clients, {
      inputs: preflight?.freshInputs,
      areInstances: plan.nodes.every(
        (node) =>
          plan.services?.application?.includes(node) ?? isAlreadyRunning(this.#options.flags),
      ),
      firstId: this.preflightId - PROBE_ID_OFFSET,
      timeoutMs: this.clientTimeoutMs,
    });
    if (preflight !== undefined) await raceAbort(this.#probe.countInstances(), signal);
  }

  reviseRoles(roles: Roles): { roles: Roles } | undefined {
    return roles.processes && { roles: withWriters(roles, this.clients.nodes[0] as NodeInfo) };
  }

  wrapInjector(injector: Injector): Injector {
    const { clients, disturbances } = this;
    const { system, flags, services: names } = this.#options;
    const monitored: Injector = {
      inject: (fault, done) => this.services.inject(fault, done),
      undo: (id, done) => this.services.undo(id, done),
    };
    const exec = system.kind === 'processes' ? createExec(system, this.#system) : this.#system.exec;
    const erase = isOnKubernetes(flags) ? undefined : this.#system.erase;
    this.#faults = new CustomFaults({
      system: { ...monitored, ...given({ exec, erase }) },
      clients,
      disturbances,
      services: names,
      onMistake: (error) => this.#reportMistake(error),
    });
    const active = new Map<number, Fault>();
    this.services = this.#monitorServices(
      this.#faults.wrap(withClientFaults(injector, clients.network)),
    );
    const inject: Injector['inject'] = (fault, done) => {
      active.set(fault.id, fault);
      this.recovery?.disturb();
      monitored.inject(fault, (report) => {
        if (report.error === undefined) this.#lateUpdates.begin(fault.id, this.#run?.nowNs() ?? 0);
        done(report);
      });
    };
    return {
      inject: (fault, done) => {
        if (this.#outages === undefined || !isLongOutage(fault)) return inject(fault, done);
        void this.#outages
          .whileIdle(() => new Promise<FaultReport>((resolve) => inject(fault, resolve)))
          .then((report) => done(report ?? reportOmission(fault.id)));
      },
      undo: (id, done) => {
        const fault = active.get(id);
        if (fault === undefined) return done(reportOmission(id));
        this.#lateUpdates.end(fault, this.#run?.nowNs() ?? 0);
        monitored.undo(id, (report) => {
          if (fault.healing?.checksRecovery === true && report.left !== true)
            this.#awaitRecovery({ ...fault, nodes: report.nodes });
          done(report);
        });
      },
    };
  }

  start(run: RunControls): void {
    this.#run = run;
    for (const event of this.#exits) run.emit(event);
    if (this.#failedPreflight !== undefined) {
      run.recorder.observe('failed-preflight', this.#failedPreflight);
      return run.stop();
    }
    if (this.clientTimeoutMs > this.#options.plan.clients.timeoutMs) {
      const text = `the calls are slow even alone, so each may take ${duration(this.clientTimeoutMs)} under the load; "timeout" in the test overrides that`;
      run.emit({ type: 'note', text });
    }
    const settleMs = getSettleMs(this.#options.test);
    this.#monitor = new TestMonitor(run, this.#system, this.clients);
    this.recovery = new RecoveryCheck(run, this.#probe, this.services, this.#monitor, settleMs);
    this.#outages = new OutageCheck({
      run,
      monitor: this.#monitor,
      recovery: this.recovery,
      disturbances: this.disturbances,
      declaredMs: getDeclaredSettleMs(this.#options.test),
    });
    this.services.start();
  }

  reviewExit(exit: ExitEvent): ExitEvent {
    return this.services.reviewExit(exit);
  }

  onOperation(event: HistoryEvent, invocation?: HistoryEvent): void {
    this.#monitor?.take(event, invocation);
    this.recovery?.take(event, invocation);
    this.#outages?.take(event);
    if (invocation !== undefined) this.#lateUpdates.take(event, invocation);
  }

  stopLoad(): void {
    this.recovery?.stop();
    this.#outages?.stop();
  }

  get observe(): RunExtension['observe'] {
    if (this.#failedPreflight !== undefined) return (done) => done();
    const observe = this.#monitor?.observe;
    return (
      observe &&
      ((done) => void this.services.settle().then(() => this.#isFinished || observe(done)))
    );
  }

  conclude(done: () => void): void {
    const { recovery } = this;
    if (recovery === undefined) return done();
    for (const text of [...(this.#monitor?.listFailures() ?? []), ...this.#lateUpdates.listNotes()])
      this.#run?.emit({ type: 'note', text });
    void this.services
      .settle()
      .then(() => recovery.conclude())
      .then(() => this.services.conclude())
      .then(done);
  }

  finish(): void {
    this.#isFinished = true;
    this.#monitor?.close();
    this.recovery?.close();
    this.#outages?.stop();
    if (this.#run !== undefined) this.services.close();
  }

  listRequirements(): Requirement[] {
    return [
      RECOVERY,
      EARLIER_RECOVERY,
      ALL_INSTANCES,
      ...this.clients.sharedSession.listRequirements(),
      ...Array.from(listPorts(this.#options, this.clients).keys(), requireUptime),
    ];
  }

  listEvidence(): Evidence[] {
    return this.recovery === undefined
      ? []
      : [...this.recovery.evidence, ...this.services.evidence];
  }

  /** Heals the custom faults, calls `teardown` and closes every connection. Returns whatever remains. */
  close(): Promise<string[]> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<string[]> {
    this.finish();
    const left = [...((await this.#faults?.undoAll()) ?? []), ...(await this.#tearDown())];
    this.#clients?.network.close();
    this.#stopCatching();
    return left;
  }

  #monitorServices(injector: Injector): ServiceMonitor {
    const { plan, logDir } = this.#options;
    const startupMs = Math.round(performance.now() - this.#createdMs);
    return new ServiceMonitor({
      injector: this.#proxies.follow(injector),
      disturbances: this.disturbances,
      ports: listPorts(this.#options, this.clients),
      isOwner: plan.services !== undefined,
      closedLimitMs: Math.max(plan.final.timeoutMs, 2 * startupMs),
      emit: (event) => this.#run?.emit(event),
      readLog: (service) => ({
        log: logTails(logDir)[service] ?? [],
        output: logTails(logDir, Infinity)[service] ?? [],
      }),
      isCancelled: () =>
        this.#isFinished || this.#run?.isEndingEarly() === true || this.#run?.hasCrash() === true,
    });
  }

  /** Postpones the other faults until the system has recovered from this one. */
  #awaitRecovery(fault: Fault): void {
    const resume = this.#run?.suspendFaults();
    const confirmed = isLongOutage(fault)
      ? this.#outages?.confirm(fault)
      : this.recovery?.confirm(describeDisturbance(fault).text);
    void confirmed?.then(resume);
  }

  #useClients(nodes: readonly NodeInfo[]): TestClients {
    return (this.#clients ??= new TestClients(
      { ...this.#address, test: this.#options.test, proxies: this.#proxies },
      nodes,
      this.#options.system.kind === 'processes',
      this.#options.restarts,
    ));
  }

  async #setUp(clients: TestClients, signal: AbortSignal): Promise<void> {
    const user = await connectPatiently(clients, signal);
    try {
      await clients.callSetup(user, signal);
    } catch (error) {
      if (error instanceof UserError) throw error;
      const message = [error, (error as Error | null)?.cause].some(isHttpFailure)
        ? `setup failed: ${describeRequestFailure(error)}`
        : describeException('setup', error);
      const hint =
        this.#options.restarts > 0
          ? 'The system was started again, so "setup" must tolerate its own earlier data, or "teardown" must remove it.'
          : 'Fix the test, or wait in it until the service is ready.';
      throw new UserError(message, hint);
    } finally {
      user.close();
    }
  }

  async #tearDown(): Promise<string[]> {
    const clients = this.#clients;
    const teardown = clients?.test.teardown;
    if (clients === undefined || teardown === undefined) return [];
    const signal = AbortSignal.timeout(TEARDOWN_TIMEOUT_MS);
    try {
      const user = await clients.openUser();
      const options = { subject: 'teardown', signal, extra: { keys: clients.usedKeys } };
      await user.call(teardown, options).finally(() => user.close());
      return [];
    } catch (error) {
      return [`the data of the test: teardown failed (${describeError(error)})`];
    }
  }

  #takeStrayError(error: unknown): void {
    if (isMistake(error)) return this.#reportMistake(toUserError('a callback of the test', error));
    this.#clients?.reportAssert(error, 'a callback');
    const text = `the test's code or one of its clients left an error uncaught: ${describeError(error)}`;
    // One note suffices, because a lost connection makes every client report the same.
    if (!this.#hasStrayError) this.#run?.emit({ type: 'note', text });
    this.#hasStrayError = true;
  }

  #reportMistake({ message, hint }: UserError): void {
    this.#run?.abort(new WorkloadError(redact(message), hint));
  }
}

/** Retries `connect`, because a database may reject logins for a while after it has opened its port. */
function connectPatiently(clients: TestClients, signal: AbortSignal): Promise<UserClient> {
  const isFinal = (error: unknown): boolean => error instanceof UserError;
  return retry(() => clients.openUser(), isFinal, { intervalMs: CONNECT_RETRY_MS, signal });
}
