/**
 * Adapts a running cluster to the `System` interface. Clients connect to the nodes directly, and faults go through the
 * supervisor.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { raceAbort } from '../base/aborted.ts';
import { redactLog } from '../base/secrets.ts';
import { abortAfter, setLongTimeout, withTimeout } from '../base/timers.ts';
import { describeError } from '../base/client-error.ts';
import type { NodeName, NodeStatus } from '../base/operation.ts';
import { SAME_WRITE_MS } from '../nemesis/disk-operations.ts';
import { type Injection, type FaultReport, restoresDefaults } from '../nemesis/fault.ts';
import type { Timing } from './runtime.ts';
import type { Capabilities, Session, System, SystemEvent } from './system.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { Peek, Target } from './target.ts';
import { WrongNode } from './wrong-node.ts';
import {
  type SupervisorClient,
  readLogTail,
  type OwnedSupervisor,
} from './supervisor/supervisor-client.ts';
import { untilRestarted, withStartCheck } from './after-start.ts';
import { awaitRecovery } from './await-recovery.ts';
import { findDataMembers } from './data-members.ts';
import { clientNodes, findNode } from './find-node.ts';
import { type LoginOptions, Logins } from './logins.ts';
import { CLIENT_TIMEOUT_MS, ClusterSession } from './session.ts';
import { listLeaders, resolveLeader } from './resolve-leader.ts';
import { type ProcessEvent, RestartMonitor } from './restart-monitor.ts';
import { untilListens, untilReady, untilSettled } from './until-ready.ts';

const STATUS_TIMEOUT_MS = 300;
const PEEK_TIMEOUT_MS = 1_000;
const WATCH_RETRY_MS = 500;
const MAINTENANCE_TIMEOUT_MS = 10_000;
/** How long a killed node may take to respond again after its restart. */
const RESTART_TIMEOUT_MS = 30_000;
/** How long running pods may take to be ready again after a fault has been healed. */
const RECOVERY_TIMEOUT_MS = 120_000;
const SHUTDOWN_TIMEOUT_MS = 60_000;

export interface ClusterSystemOptions extends Timing, LoginOptions {
  readonly client: Pick<SupervisorClient, 'name' | 'closed' | 'onEvent' | 'call' | 'close'>;
  /**
   * The supervisor that this process started. If it is undefined, the cluster belongs to another process and `stop`
   * leaves it running.
   */
  readonly own: OwnedSupervisor | undefined;
  readonly target: Target;
  readonly infos: readonly NodeInfo[];
  readonly capabilities: Capabilities;
  readonly startupMs?: number | undefined;
  /** Selects the default settings, or those of the start, for the later starts of the nodes. */
  readonly reconfigure?: (usesDefaults: boolean) => Promise<void>;
  /** Removes the run's data from nodes that hermes did not start. Resolves with whatever could not be removed. */
  readonly teardown?: () => Promise<readonly string[]>;
}

export class ClusterSystem implements System {
  readonly nodes: readonly NodeName[];
  readonly infos: readonly NodeInfo[];
  readonly capabilities: Capabilities;
  readonly peek?: NonNullable<System['peek']>;
  readonly listObjects?: NonNullable<System['listObjects']>;
  readonly settled?: NonNullable<System['settled']>;
  readonly leader?: NonNullable<System['leader']>;
  readonly exec?: NonNullable<System['exec']>;
  readonly erase?: NonNullable<System['erase']>;
  readonly restart?: NonNullable<System['restart']>;
  readonly disks?: NonNullable<System['disks']>;
  readonly maintain?: NonNullable<System['maintain']>;
  startupMs: number | undefined;
  servers: System['servers'];
  readonly #options: ClusterSystemOptions;
  readonly #logins: Logins;
  readonly #restarts: RestartMonitor;
  readonly #sessions: ClusterSession[] = [];
  readonly #timers = new Set<() => void>();
  readonly #listeners: ((event: SystemEvent) => void)[] = [];
  /** The notes so far. Each is reported once, also to listeners that subscribe after the start. */
  readonly #notes = new Set<string>();
  /** A restart policy may excuse exits before the run listens, so later listeners receive them too. */
  readonly #excusedExits: SystemEvent[] = [];
  readonly #startedAt = process.hrtime.bigint();
  readonly #finished = Promise.withResolvers<void>();
  readonly #activeFaults = new Map<number, Injection>();
  /** The members outside `--address` that `settled` also checks. */
  #dataMembers: readonly NodeInfo[] = [];
  #stopped: Promise<{ left: readonly string[] }> | undefined;
  /** Cancels the wait for a node that never recovers, which would otherwise keep this process alive. */
  readonly #stopping = new AbortController();
  #detached = false;
  #clientTimeoutMs: number | undefined;
  /** Whether the supervisor exited unexpectedly. If so, any process may now be listening on the nodes' addresses. */
  #supervisorExited = false;
  /** The supervisor's own report of why it exits. */
  #exitReport: SystemEvent | undefined;

  constructor(options: ClusterSystemOptions) {
    // Nodes that hermes did not start have no supervisor.
    const checked =
      options.client.name === '' ? options.target : withStartCheck(options.target, options.client);
    this.#options = { ...options, target: checked };
    this.#restarts = new RestartMonitor(checked, this.#stopping.signal);
    this.#logins = new Logins(options);
    this.infos = options.infos;
    this.nodes = options.infos.map(({ name }) => name);
    this.capabilities = options.capabilities;
    this.startupMs = options.startupMs;
    options.client.onEvent = (event) => this.#receive(event as SystemEvent | ProcessEvent);
    void options.client.closed.then(() => this.#onSupervisorExit());
    if (options.target.peek !== undefined) this.peek = this.#peek;
    if (options.target.listObjects !== undefined) this.listObjects = this.#listObjects;
    if (options.target.settled !== undefined || this.#outlivesRun) this.settled = this.#settled;
    const { target, client } = options;
    if (client.name !== '') {
      this.exec = (node, argv) => client.call('execInside', { node, argv });
      this.erase = (node) => client.call('erase', { node });
      this.restart = (node) => void client.call('restartWhenFree', { node }).catch(() => {});
    }
    if (client.name !== '' && !this.#outlivesRun) {
      this.disks = {
        request: (node, request) => client.call('disk', { node, request }),
        serves: (node) => client.call('serves', { node }),
      };
      this.maintain = this.#maintain;
    }
    if (target.leader !== undefined && target.status === undefined)
      this.leader = async () =>
        this.#stopped === undefined ? target.leader?.(this.infos) : undefined;
  }

  get #outlivesRun(): boolean {
    return this.infos[0]?.service?.existing === true;
  }

  async isLeaderless(): Promise<boolean> {
    return (await this.#options.target.isLeaderless?.(this.infos)) === true;
  }

  listLeaders(): Promise<NodeName[]> {
    return listLeaders(this.#options.target, this.infos, this.#options.client);
  }

  async includeDataMembers(ms: number): Promise<void> {
    const { target, client } = this.#options;
    const { signal } = this.#stopping;
    const { reached, skipped } = await findDataMembers(target, this.infos, client, ms, signal);
    this.#dataMembers = reached;
    if (skipped.length === 0) return;
    const text = `handovers do not wait for ${skipped.join(', ')}, which the client could not query`;
    this.#emit({ type: 'note', text });
  }

  nowNs(): number {
    return Number(process.hrtime.bigint() - this.#startedAt);
  }

  at(ns: number, fn: () => void): () => void {
    let timer: NodeJS.Timeout | undefined;
    const cancel = (): void => {
      clearTimeout(timer);
      this.#timers.delete(cancel);
    };
    const poll = (): void => {
      const remainingNs = ns - this.nowNs();
      if (remainingNs > 0) {
        timer = setLongTimeout(poll, Math.ceil(remainingNs / 1e6));
        return;
      }
      this.#timers.delete(cancel);
      fn();
    };
    this.#timers.add(cancel);
    timer = setLongTimeout(poll, Math.max(0, Math.ceil((ns - this.nowNs()) / 1e6)));
    return cancel;
  }

  setClientTimeout(ms: number): void {
    this.#clientTimeoutMs = ms;
  }

  session(node: NodeName): Session {
    const timeoutMs = this.#clientTimeoutMs ?? this.#options.clientTimeoutMs ?? CLIENT_TIMEOUT_MS;
    const session = new ClusterSession(
      this.#options.target,
      findNode(this.infos, node),
      timeoutMs,
      (hook, error) => {
        if (error instanceof WrongNode) this.#reportWrongNode(error.message);
        else this.#emit({ type: 'client-error', node, hook, error });
      },
      this.#logins,
    );
    if (this.#supervisorExited) session.retire();
    this.#sessions.push(session);
    return session;
  }

  inject(fault: Injection, done: (report: FaultReport) => void): void {
    this.#activeFaults.set(fault.id, fault);
    this.#inject(fault).then(done, (error: Error) => done(failedReport(fault.id, error)));
  }

  undo(id: number, done: (report: FaultReport) => void): void {
    this.#undo(id).then(done, (error: Error) => done(failedReport(id, error)));
  }

  status(node: NodeName, done: (status: NodeStatus | undefined) => void): void {
    const { target } = this.#options;
    if (target.status === undefined) queueMicrotask(() => done(undefined));
    else
      target
        .status(findNode(this.infos, node), AbortSignal.timeout(STATUS_TIMEOUT_MS))
        .then(done, () => done(undefined));
  }

  async awaitReady(nodes: readonly NodeName[], ms: number): Promise<NodeName[]> {
    const deadline = AbortSignal.any([abortAfter(ms), this.#stopping.signal]);
    const results = await Promise.allSettled(
      nodes.map((node) => untilReady(this.#options.target, findNode(this.infos, node), deadline)),
    );
    return nodes.filter((_, i) => results[i]?.status === 'rejected');
  }

  describeUnready(): string | undefined {
    return this.#restarts.describeUnready();
  }

  /** A plan relies on this only in the runtimes of `seesDiskWrites`. */
  onDiskWrite(node: NodeName, fn: () => void): () => void {
    let isWatching = true;
    const watch = async (): Promise<void> => {
      while (isWatching) {
        // The next call reopens a channel that has failed.
        const hasWritten = await this.#options.client
          .call('awaitWrite', { node })
          .catch(() => sleep(WATCH_RETRY_MS, false));
        if (hasWritten && isWatching) fn();
        if (hasWritten) await sleep(SAME_WRITE_MS);
      }
    };
    const cancel = (): void => void (isWatching = false);
    this.#timers.add(cancel);
    void watch();
    return cancel;
  }

  onEvent(fn: (event: SystemEvent) => void): void {
    this.#listeners.push(fn);
    for (const text of this.#notes) fn({ type: 'note', text });
    for (const exit of this.#excusedExits) fn(exit);
    const { client, own } = this.#options;
    if (own === undefined && client.name !== '')
      client.call('repeatManualFaults', {}).catch(() => {});
  }

  run(): Promise<void> {
    return this.#finished.promise;
  }

  finish(): void {
    this.#finished.resolve();
  }

  /** Detaches the cluster, so that it outlives this process and `stop` leaves it running. */
  async keep(): Promise<void> {
    if (this.#options.own !== undefined || this.#options.teardown === undefined)
      await this.#options.client.call('keep', {});
    this.#options.own?.release();
    this.#detached = true;
  }

  stop(): Promise<{ left: readonly string[] }> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  /** Handles the exit of the supervisor, which also terminates the nodes. */
  #onSupervisorExit(): void {
    if (this.#stopped !== undefined) return;
    this.#supervisorExited = true;
    for (const session of this.#sessions) session.retire();
    const { client, own } = this.#options;
    const report = (status: string): void => {
      const text = `the cluster's supervisor exited${status}`;
      this.#emit(this.#exitReport ?? { type: 'gone', text, log: readLogTail(client.name) });
      // No node can become ready any more.
      this.#stopping.abort();
    };
    if (own === undefined) report('');
    else void own.gone.then(report);
  }

  /** Reports that another process is listening on a node's address. */
  #reportWrongNode(text: string): void {
    if (this.#supervisorExited) return;
    this.#emit({ type: 'note', text: `${text}; clients will not use it` });
  }

  async #stop(): Promise<{ left: readonly string[] }> {
    this.finish();
    this.#stopping.abort();
    for (const cancel of [...this.#timers]) cancel();
    for (const session of this.#sessions) session.close();
    const { client, own, teardown } = this.#options;
    if (own === undefined || this.#detached) {
      client.close();
      return { left: this.#detached ? [] : ((await teardown?.()) ?? []) };
    }
    const data = (await teardown?.()) ?? [];
    const shutdown = client.call('down', {}).catch(() => ({ left: [] }));
    const deadline = {
      left: [`the supervisor did not exit within ${SHUTDOWN_TIMEOUT_MS / 1000} s`],
    };
    const timedOut = sleep(SHUTDOWN_TIMEOUT_MS, deadline, { ref: false });
    const result = await Promise.race([shutdown, timedOut]);
    client.close();
    own.end();
    await Promise.race([own.gone, timedOut]);
    return { left: [...data, ...result.left] };
  }

  async #inject(fault: Injection): Promise<FaultReport> {
    const { client, target, reconfigure } = this.#options;
    if (fault.restartsWith !== undefined) await reconfigure?.(restoresDefaults(fault));
    return client.call('inject', { fault: await resolveLeader(fault, target, this.infos, client) });
  }

  /**
   * Heals a fault. After a kill, waits until the nodes respond again, though they may not be serving yet. After an
   * upgrade, waits until the system has recovered, as an operator does before the next node.
   */
  async #undo(id: number): Promise<FaultReport> {
    const { kind, healing = {} } = this.#activeFaults.get(id) ?? {};
    const { awaitsRestart = true, awaitsServices } = healing;
    const { client, target, timeScale = 1 } = this.#options;
    const report = await client.call('undo', { id });
    if (report.left === true) return report;
    this.#activeFaults.delete(id);
    if (this.#outlivesRun) return this.#confirmRecovery(report);
    if (!awaitsRestart) return report;
    const restarts = awaitsServices || kind === 'kill' || kind === 'restart' || kind === 'upgrade';
    if (!restarts || report.error !== undefined) return report;
    // Another active fault may still keep a node down, or have removed it.
    const { nodes, layout, faults, absent } = await client.call('describe', {});
    // `ready` may need a quorum, which the remaining members may lack until the network is healed.
    const isChanging = absent.length > 0 && faults.some((fault) => fault.kind === 'member');
    if (isChanging && target.status === undefined) return report;
    const running = nodes.filter(
      ({ name, state }) =>
        report.nodes.includes(name) && state !== 'down' && !absent.includes(name),
    );
    const probed = layout?.processes ? running : clientNodes(running);
    const stores = running.filter(
      (node) => awaitsServices && layout?.data?.includes(node.name) && !probed.includes(node),
    );
    const timeout = AbortSignal.timeout(Math.round(RESTART_TIMEOUT_MS * Math.max(1, timeScale)));
    try {
      const deadline = AbortSignal.any([timeout, this.#stopping.signal]);
      await Promise.all(probed.map((node) => untilRestarted(target, client, node, deadline)));
      await Promise.all(stores.map(({ name }) => untilListens(client, name, deadline)));
      if (kind === 'upgrade') await untilSettled(target, this.infos, deadline);
      return report;
    } catch (error) {
      return { ...report, error: (error as Error).message };
    }
  }

  async #confirmRecovery(report: FaultReport): Promise<FaultReport> {
    const problem = await this.#awaitRecovery(RECOVERY_TIMEOUT_MS);
    if (problem === undefined) return report;
    const error = `the pods did not recover within ${RECOVERY_TIMEOUT_MS / 1000} s: ${problem}`;
    this.#emit({ type: 'note', text: `no further fault was injected, because ${error}` });
    return { ...report, error, unrecovered: true };
  }

  async #awaitRecovery(ms: number): Promise<string | undefined> {
    const { target, client } = this.#options;
    if (!this.#outlivesRun) return undefined;
    return awaitRecovery(target, this.infos, client, ms, this.#stopping.signal);
  }

  readonly #peek: NonNullable<System['peek']> = (node, key, done) => {
    const { target, clientTimeoutMs = 0 } = this.#options;
    const ms = Math.max(PEEK_TIMEOUT_MS, clientTimeoutMs);
    const peek = async (): Promise<Pick<Peek, 'value'> | undefined> =>
      target.peek?.(findNode(this.infos, node), key, AbortSignal.timeout(ms));
    withTimeout(ms, peek(), () => new Error('timeout')).then(
      (copy) => done({ ts: null, state: '', value: null, ...copy }),
      (error: unknown) => done({ error: describeError(error) }),
    );
  };

  readonly #listObjects: NonNullable<System['listObjects']> = async (node) => {
    const { target, clientTimeoutMs = 0 } = this.#options;
    const timeout = abortAfter(Math.max(PEEK_TIMEOUT_MS, clientTimeoutMs));
    const signal = AbortSignal.any([timeout, this.#stopping.signal]);
    const objects = target.listObjects?.(findNode(this.infos, node), signal);
    return raceAbort(Promise.resolve(objects ?? []), signal);
  };

  readonly #maintain: NonNullable<System['maintain']> = async (node, operation) => {
    // Once the nodes have exited, any process may be listening on their addresses.
    if (this.#supervisorExited || this.#stopped !== undefined)
      throw new Error('the cluster is down');
    const { name, maintenance } = this.#options.target;
    const perform = maintenance?.[operation];
    if (perform === undefined) throw new Error(`${name} has no such operation`);
    const signal = AbortSignal.any([abortAfter(MAINTENANCE_TIMEOUT_MS), this.#stopping.signal]);
    // A service behind a proxy can be reached only through it.
    const info = this.infos.find((each) => each.name === node) ?? (this.infos[0] as NodeInfo);
    await raceAbort(perform(info, signal), signal);
  };

  readonly #settled: NonNullable<System['settled']> = (ms, done) => {
    // The run may have ended before the last fault's wait for recovery did.
    const recovery = this.#awaitRecovery(ms);
    const signal = AbortSignal.any([abortAfter(ms), this.#stopping.signal]);
    untilSettled(this.#options.target, [...this.infos, ...this.#dataMembers], signal).then(
      async () => done(await recovery),
      (error: Error) => done(error.message),
    );
  };

  #receive(event: SystemEvent | ProcessEvent): void {
    if (event.type === 'gone') {
      this.#exitReport = event;
      return;
    }
    if (event.type !== 'process') return this.#emit(event);
    const node = this.infos.find(({ name }) => name === event.node);
    // If several runs share a cluster, the one that started it polls for all.
    if (node !== undefined && !this.#options.queuesLogins)
      void this.#restarts.observe(node, event.isUp);
  }

  #emit(event: SystemEvent): void {
    if (event.type === 'note') {
      if (this.#notes.has(event.text)) return;
      this.#notes.add(event.text);
    }
    let masked = 'log' in event ? { ...event, log: event.log.map(redactLog) } : event;
    if ('output' in masked) masked = { ...masked, output: masked.output.map(redactLog) };
    if (masked.type === 'excused-exit') this.#excusedExits.push(masked);
    for (const fn of this.#listeners) fn(masked);
  }
}

function failedReport(id: number, error: Error): FaultReport {
  return { id, links: [], nodes: [], counters: {}, bitten: false, error: error.message };
}
