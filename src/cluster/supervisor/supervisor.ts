/**
 * The supervisor of a cluster: a detached process that owns all of the cluster's resources and serves commands on a
 * control socket. When it exits, nothing of the cluster remains, except the data of one with a record.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { given } from '../../base/given.ts';
import type { NodeName } from '../../base/operation.ts';
import { sleep, waitUntil } from '../../base/timers.ts';
import { UserError } from '../../base/user-error.ts';
import { FaultEngine } from '../../nemesis/engine.ts';
import type { FaultSite } from '../../nemesis/fault-site.ts';
import { requireDisks } from '../../nemesis/node-disks.ts';
import { toPromise } from '../../nemesis/work.ts';
import { describeError } from '../../base/client-error.ts';
import { locateException } from '../../base/modules/user-exception.ts';
import { redactLog } from '../../base/secrets.ts';
import type { NodeInfo } from '../target/node-info.ts';
import type { SystemEvent } from '../system.ts';
import type { Target } from '../target.ts';
import { nameOfSpec, restoreTarget } from '../target/restore-target.ts';
import { isReplica, type TargetSecret, type TargetSpec } from '../target/target-spec.ts';
import { createHandler, createObjectHandler, type Methods, Rpc } from '../control/rpc.ts';
import type { Driver, DriverEvent } from '../driver.ts';
import { namesUnsupportedError } from '../disk/unsupported-calls.ts';
import { findExitError } from '../exits/classify-exit.ts';
import { matchDeclared } from '../exits/declared-exits.ts';
import { type ExitEvent, assessExit } from '../exits/assess-exit.ts';
import { clientNodes } from '../find-node.ts';
import type { ProcessEvent } from '../restart-monitor.ts';
import { hasRecord, markStopped, writeRecord } from '../state/cluster-record.ts';
import { removeClusterDirectory } from '../state/data-directory.ts';
import { FILES } from '../state/state-directory.ts';
import { killGroups } from '../watchdog.ts';
import { ActiveFaults } from './active-faults.ts';
import { Cluster } from './cluster.ts';
import { createClusterFaultSite } from './cluster-fault-site.ts';
import { ClusterMembers } from './cluster-members.ts';
import { serveProgram } from './serve-program.ts';
import { ProgramFaults } from './program-faults.ts';
import { StartHooks } from './start-hooks.ts';
import type { ClusterDescription, ControlCalls, SupervisorConfig } from './supervisor-config.ts';

const RESTART_DELAY_MS = 500;

export class Supervisor {
  /** Whether the cluster outlives the process that started it. */
  kept = false;
  readonly #config: SupervisorConfig;
  readonly #startedAt = Date.now();
  readonly #connections = new Set<Rpc>();
  readonly #listeners = new Set<Rpc>();
  readonly #stopping = new AbortController();
  readonly #cluster: Cluster;
  readonly #programFaults: ProgramFaults;
  readonly #members: ClusterMembers;
  readonly #hooks: StartHooks;
  readonly #site: FaultSite;
  readonly #engine: FaultEngine;
  readonly #faults: ActiveFaults;
  #spec: TargetSpec;
  #programs = 0;
  #startupMs: number | undefined;
  #server: Server | undefined;
  #target: Promise<Target> | undefined;
  #stopped: Promise<readonly string[]> | undefined;

  constructor(config: SupervisorConfig, driver: Driver) {
    const { signal } = this.#stopping;
    const cluster = new Cluster(config, driver, signal);
    const target = (): Promise<Target> => this.#getTarget();
    const programs = new ProgramFaults({
      target,
      signal,
      infos: () => cluster.infos,
      down: async (node) => cluster.isDown(node),
      setClocks: async (node, errors) => driver.setClocks?.(node, errors) ?? {},
      keptDown: (node) => engine.keepsDown(node),
      restart: (node) => cluster.restart(node),
    });
    const members = new ClusterMembers({
      cluster,
      target,
      signal,
      keptDown: (node) => engine.keepsDown(node),
      emit: (event) => this.#emit(event),
    });
    const timeScale = Math.max(1, config.timeScale ?? 1);
    const hooks = new StartHooks({
      target,
      signal,
      timeScale,
      listNodes: () => (config.hasStartHook ? clientNodes(cluster.infos) : []),
      emit: (event) => this.#emit(event),
    });
    this.#site = createClusterFaultSite({ cluster, programs, members, hooks, config, target });
    const engine = new FaultEngine(this.#site);
    cluster.onStart = (node, isRestart) => this.#onStart(node, isRestart);
    cluster.onDown = (node) => {
      hooks.onDown(node);
      this.#emitProcess(node, false);
    };
    cluster.onTargetState = () => {
      for (const rpc of this.#connections) this.#sendTargetState(rpc);
    };
    cluster.onExit = (exit) => this.handleEvent({ type: 'exit', ...exit });
    cluster.onChange = () => {
      if (this.kept && hasRecord(config.dir)) this.#writeRecord();
    };
    this.#config = config;
    this.#spec = config.target;
    this.#cluster = cluster;
    this.#programFaults = programs;
    this.#members = members;
    this.#hooks = hooks;
    this.#engine = engine;
    this.#faults = new ActiveFaults(engine, FILES.faults(config.dir), signal);
    this.#faults.onManualFault = (change) => this.#emit({ type: 'manual-fault', ...change });
  }

  handleEvent(event: DriverEvent): void {
    this.#cluster.handleEvent(event);
    if (this.#stopping.signal.aborted) return;
    if (event.type === 'exit' || event.type === 'excused-exit')
      return void this.#reportExit(this.#reviewExit(event));
    if (event.type === 'lost') {
      process.stderr.write(`${event.reason}\n`);
      // The log is removed with the cluster's directory, so the run needs its own copy of the reason.
      this.#emit({ type: 'note', text: event.reason });
      void this.stop().then(() => process.exit(1));
    } else if (event.type === 'network') void this.#changeNetwork(event);
    else if (event.type !== 'state') this.#emit(event);
  }

  /** Tells the runs why the supervisor is about to exit, because its log is removed with the cluster. */
  reportUncaught(error: unknown): void {
    const place = locateException(error);
    const cause = `${redactLog(describeError(error))}${place === undefined ? '' : `, at ${place}`}`;
    this.#emit({
      type: 'gone',
      text: `the cluster's supervisor exited on an uncaught error (${cause})`,
      log: [],
      hint: "The supervisor runs the target's hooks, so check that they await every promise.",
    });
  }

  /** Every start passes through here, because the driver also reports those that hermes did not ask for. */
  #onStart(node: NodeName, isRestart: boolean): void {
    void this.#hooks.onStart(node, isRestart);
    if (!isRestart) return;
    this.#programFaults.restarted(node).catch(() => {});
    this.#emitProcess(node, true);
  }

  /** An application is spared further probes, which would count among its requests. The built-in store reports its status. */
  #emitProcess(node: NodeName, isUp: boolean): void {
    const { layout, target, hasStartHook } = this.#config;
    if (hasStartHook || (layout === undefined && !isReplica(target)))
      this.#emit({ type: 'process', node, isUp });
  }

  #sendTargetState(rpc: Rpc): void {
    rpc.call('replaceState', this.#cluster.targetState.entries()).catch(() => {});
  }

  /** Whether the target has stored values, which may be secrets. */
  get hasTargetState(): boolean {
    return this.#cluster.targetState.entries().length > 0;
  }

  /** Adds the circumstances that only the supervisor knows. */
  #reviewExit(exit: ExitEvent): ExitEvent {
    const { node } = exit;
    // A node that exits before the cluster is up has failed to start, whatever the target declares.
    const declared = this.#startupMs === undefined ? {} : matchDeclared(exit, this.#config.mayExit);
    if (exit.type === 'excused-exit') return assessExit(exit, declared);
    const isDesigned = assessExit(exit, declared).type === 'excused-exit';
    const isOverdue = this.#programFaults.exited(node);
    const disk = isOverdue && 'before its disk fault could be healed';
    const assessed = assessExit(exit, { ...declared, disk });
    if (isOverdue && assessed.type === 'excused-exit') return assessed;
    const reviewed = this.#members.reviewExit(assessed);
    if (isDesigned && !reviewed.circumstances?.membership) this.#restart(node).catch(() => {});
    return reviewed;
  }

  /** Only an exit that the mount may have caused waits for a query of the disk. */
  async #reportExit(exit: ExitEvent): Promise<void> {
    const log = [findExitError(exit) ?? '', ...exit.log];
    if (this.#config.disks !== 'mounted' || !namesUnsupportedError(log)) return this.#emit(exit);
    const query = this.#cluster.driver.disk?.(exit.node, { op: 'unsupported', log });
    const result = await query?.catch(() => undefined);
    this.#emit({ ...exit, ...given({ unsupportedCall: result?.detail }) });
  }

  /** Restarts a node as a process manager would, once no fault keeps it down. */
  async #restart(node: NodeName): Promise<void> {
    const { signal } = this.#stopping;
    await sleep(RESTART_DELAY_MS);
    const isFree = (): boolean => !this.#engine.keepsDown(node);
    await waitUntil(isFree, { intervalMs: RESTART_DELAY_MS, signal });
    if (!signal.aborted) await this.#cluster.restart(node);
  }

  async #changeNetwork({
    node,
    addresses,
    isReset,
  }: Extract<DriverEvent, { type: 'network' }>): Promise<void> {
    const text = await this.#cluster.changeNetwork(node, addresses).then(
      (isFaulted) =>
        isFaulted &&
        isReset &&
        `${node} was briefly outside a network fault, which now applies to it again`,
      ({ message }: Error) => `${node} escaped a network fault: ${message}`,
    );
    if (text !== false) this.#emit({ type: 'reaction', node, kind: 'escape', text });
  }

  /** Opens the control socket. */
  async listen(): Promise<void> {
    this.#server = createServer((socket) => {
      const rpc: Rpc = new Rpc(socket, socket, (op, args) => {
        if (this.#stopping.signal.aborted && op !== 'describe' && op !== 'down')
          throw new Error(`cluster ${this.#config.name} is not up`);
        return handle(op, args);
      });
      const handle = createHandler('the supervisor', this.#methods(rpc));
      this.#connections.add(rpc);
      if (this.hasTargetState) this.#sendTargetState(rpc);
      void rpc.closed.then(() => {
        this.#connections.delete(rpc);
        this.#listeners.delete(rpc);
        this.#faults.healFaultsOfRun(rpc).catch(() => {});
      });
    });
    await once(this.#server.listen(FILES.control(this.#config.dir)), 'listening');
  }

  get isStopping(): boolean {
    return this.#stopping.signal.aborted;
  }

  /** Stops the cluster, and returns whatever could not be removed. This is idempotent. */
  stop(): Promise<readonly string[]> {
    return (this.#stopped ??= this.#stop());
  }

  async #stop(): Promise<readonly string[]> {
    this.#stopping.abort();
    const { dir } = this.#config;
    const keepsData = hasRecord(dir);
    if (!keepsData) this.#cluster.driver.discardData?.();
    const leftovers = [...(await this.#cluster.destroy())];
    await killGroups();
    this.#server?.close();
    try {
      if (keepsData) markStopped(dir);
      else removeClusterDirectory(dir);
    } catch (error) {
      leftovers.push(`${dir}: ${(error as Error).message}`);
    }
    return leftovers;
  }

  #writeRecord(): void {
    const { dir, record, layout } = this.#config;
    if (record === undefined) return;
    // The password of a Compose project is the user's own, so it is not stored.
    const password = layout === undefined ? this.#config.password : undefined;
    writeRecord(dir, {
      ...record,
      state: { ...this.#cluster.state, target: this.#spec, password },
    });
  }

  #methods(caller: Rpc): Methods<ControlCalls> {
    const cluster = this.#cluster;
    const forEachNode = async (action: (info: NodeInfo) => unknown): Promise<void> => {
      await Promise.all(cluster.infos.map(action));
    };
    return {
      describe: () => this.#describe(),
      prepare: () => cluster.prepare(),
      start: ({ nodes, programs, upgrades }) =>
        forEachNode(
          ({ name }) =>
            nodes?.includes(name) !== false && cluster.start(name, programs[name], upgrades[name]),
        ),
      reconfigure: async ({ programs, target }) => {
        this.#spec = target;
        this.#target = undefined;
        for (const [node, each] of Object.entries(programs)) cluster.setPrograms(node, each);
      },
      recordStartup: ({ ms }) => void (this.#startupMs = ms),
      flush: () => forEachNode(({ name }) => cluster.driver.disk?.(name, { op: 'flush' })),
      disk: ({ node, request }) => toPromise(requireDisks(this.#site).request(node, request)),
      awaitWrite: ({ node }) => cluster.awaitWrite(node),
      serves: ({ node }) => toPromise(this.#site.serves(node)),
      checkStart: ({ node }) => this.#hooks.check(node),
      setState: ({ name, value }) => cluster.targetState.set(name, value),
      // A target that cannot be loaded is reported by the first fault that needs it.
      loadTarget: () =>
        this.#getTarget().then(
          () => {},
          () => {},
        ),
      resume: async () =>
        cluster.startResumed(this.#config.layout ? undefined : await this.#getTarget()),
      keep: () => {
        this.#writeRecord();
        this.kept = true;
      },
      exec: ({ node, argv }) => cluster.driver.exec(node, argv),
      execInside: ({ node, argv }) => cluster.execInside(node, argv),
      spawn: ({ node, argv, group }) =>
        serveProgram(FILES.program(this.#config.dir, ++this.#programs), () =>
          cluster.driver.spawn?.(node, argv, group),
        ),
      companion: ({ method, args }) =>
        createObjectHandler(cluster.driver.companion ?? {})(method, args),
      fetchData: () =>
        forEachNode(async ({ name }) => {
          await cluster.driver.signal(name, 'shutdown');
          await cluster.driver.fetchData?.(name, FILES.data(this.#config.dir, name));
        }),
      erase: ({ node }) => cluster.erase([node]),
      inject: ({ fault }) => this.#faults.inject(fault, caller),
      undo: ({ id }) => this.#faults.undo(id),
      awaitReadiness: ({ ms }) => cluster.driver.awaitReadiness?.(ms),
      restart: ({ node }) => cluster.restart(node),
      restartWhenFree: ({ node }) => this.#restart(node),
      repeatManualFaults: () => {
        for (const change of this.#faults.manual) caller.emit({ type: 'manual-fault', ...change });
      },
      add: async () => cluster.add(await this.#getTarget()),
      remove: ({ node }) => cluster.remove(node),
      retire: ({ node }) => cluster.retire(node),
      wipe: ({ node }) => cluster.wipe(node),
      refound: async () => {
        // The target is loaded without the old secret, so that leftovers of the old cluster cannot join the new one.
        const target = await this.#loadTarget();
        return cluster.refound(target, () => (this.#target = Promise.resolve(target)));
      },
      events: () => void this.#listeners.add(caller),
      down: async () => {
        const left = await this.stop();
        // The exit is delayed so that the response is sent first.
        setTimeout(() => process.exit(0), 20);
        return { left };
      },
    };
  }

  #getTarget(): Promise<Target> {
    return (this.#target ??= this.#loadTarget(this.#config.secret));
  }

  /** Loads the cluster's target. The secret is needed to start more nodes of the same cluster. */
  async #loadTarget(secret?: TargetSecret): Promise<Target> {
    const target = await restoreTarget(this.#spec, secret);
    if (target !== undefined) return target;
    throw new UserError(
      `the cluster's supervisor cannot reload the target ${nameOfSpec(this.#config.target)}.`,
      'Define the target in its own file and pass that file (--target ./target.ts).',
    );
  }

  #describe(): ClusterDescription {
    const { name, runtime, location, links, capabilities, dir, logDir, layout } = this.#config;
    const { basePort, founders, left } = this.#cluster;
    return {
      name,
      runtime,
      location,
      links,
      target: this.#spec,
      capabilities,
      dir,
      logDir,
      ...given({ layout, timeScale: this.#config.timeScale, startupMs: this.#startupMs }),
      pid: process.pid,
      startedAt: this.#startedAt,
      kept: this.kept,
      basePort,
      nodes: this.#cluster.describe(),
      founders,
      left: [...left],
      absent: this.#members.absent,
      faults: this.#faults.list,
    };
  }

  #emit(event: SystemEvent | ProcessEvent): void {
    for (const rpc of this.#listeners) rpc.emit(event);
  }
}
