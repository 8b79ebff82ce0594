/**
 * A cluster of built-in replicas in virtual time. It implements `System`, so clients and faults treat it like a real
 * cluster. It is single-threaded and fully determined by its seed.
 */
import { NO_CLIENT_RESETS } from '../../nemesis/kinds/disconnect.ts';
import { nodeId, nodeName } from '../../base/node-name.ts';
import { Writer } from '../../base/bytes.ts';
import type { NodeId, NodeName, NodeStatus, Op, Outcome } from '../../base/operation.ts';
import { random, type Random } from '../../base/random.ts';
import { fromKeys } from '../../base/from-keys.ts';
import { decodeValue, encodeKey, type ValueEncoding } from '../codec/translate.ts';
import { FaultEngine, rejectionReport } from '../../nemesis/engine.ts';
import { FAULT_KINDS, type FaultReport, type Injection } from '../../nemesis/fault.ts';
import type { MessageTrigger } from '../../nemesis/timing.ts';
import { runWork } from '../../nemesis/work.ts';
import type { TraceEvent } from '../../base/trace-event.ts';
import type { Requirement } from '../../nemesis/kind.ts';
import { KINDS, listLeaderShapes } from '../../nemesis/kinds.ts';
import { type Protocol, scaledTiming } from '../protocols/protocol.ts';
import type { Capabilities, Session, System, SystemEvent } from '../../cluster/system.ts';
import type { Peek } from '../../cluster/target.ts';
import { drawSpan } from './conditions.ts';
import type { SimConditions } from '../../runner/plan/sim-conditions.ts';
import type { Regions } from '../../cluster/regions/regions.ts';
import { Driver } from './driver.ts';
import { FaultyNetwork } from './faulty-network.ts';
import { LivelockDetector } from './livelock.ts';
import { MessageTriggers } from './message-triggers.ts';
import { SimulatedMembers } from './simulated-members.ts';
import { SimulatedNodes } from './simulated-nodes.ts';
import { SimulatedFaultSite } from './simulated-fault-site.ts';
import { type SessionTransport, SimulatedSession } from './simulated-session.ts';
import { NO_DEADLINE } from './step.ts';
import type { Failure } from './watcher.ts';
import { World } from './world.ts';
import type { WorldConfig } from './world-config.ts';
import { WorldTrace } from './world-trace.ts';

export interface SimOptions {
  readonly protocol: Protocol;
  readonly nodes: readonly NodeName[];
  readonly seed: number;
  readonly conditions: SimConditions;
  /** The round-trip times that are added to the latency of the links. */
  readonly regions?: Regions | undefined;
  readonly options: Readonly<Record<string, boolean | number>>;
  /** The name of the mode. The default is the protocol's first. */
  readonly mode?: string;
  readonly bugs: readonly string[];
  /** The scale factor of all timers. */
  readonly timeScale: number;
  readonly clientTimeoutMs: number;
  /** The value encoding. Keys use the simulator's own prefix. */
  readonly encoding: Omit<ValueEncoding, 'keyPrefix'>;
  /** The number of steps between invariant checks, or 0 to disable them. */
  readonly invariants: number;
  /** Whether to record the simulation's steps, so that they can be replayed and shrunk. */
  readonly record: boolean;
  /** Receives the trace events of replicas and clients. Without it, no trace is built. */
  readonly trace?: ((event: TraceEvent) => void) | undefined;
  /** Called once when the system is stopped. */
  readonly onStop?: (() => Promise<void>) | undefined;
  /** The number of steps between calls to `yieldToEventLoop`. The default is 20,000. */
  readonly stepsPerSlice?: number;
  /** Lets other work in this thread run. Without it, the simulation blocks the thread until it ends. */
  readonly yieldToEventLoop?: () => Promise<void>;
}

/** The timeout of a request at a replica, in µs. It exceeds any network delay but is below the client's timeout. */
const OP_TIMEOUT_US = 1_000_000;
const STEPS_PER_SLICE = 20_000;
/** The virtual time in µs within which all nodes must start serving. */
const READY_TIMEOUT_US = 10_000_000;
/** The initial wall clock time of all nodes (2026-01-01), in Unix milliseconds. */
const WALL_MS = 1_767_225_600_000;
/** The timeout for a status request, in µs. */
const STATUS_TIMEOUT_US = 300_000;

/** The interval at which pending requests are polled after all faults were healed, in µs. */
const POLL_US = 100_000;
/** The time in µs that they get even if the nodes were slow to recover. */
const MIN_RESPONSE_WAIT_US = 10_000_000;

const NO_FILES = 'simulated nodes have no files; use disk:lose-unsynced, or a real runtime';

/** Returns the faults that a simulated cluster supports. */
export function simCapabilities({ name, members, hasLeader, repairsLogs }: Protocol): Capabilities {
  const lacking: Partial<Record<Requirement, string>> = {
    mountedDisks: NO_FILES,
    ...(repairsLogs !== true && { dataFiles: NO_FILES }),
    shutdown: 'a simulated node has no graceful shutdown',
    upgrades: 'the simulator runs only one build',
    controllers: 'the simulator has no pods',
    ...(members === undefined && { members: `${name} does not support membership changes` }),
  };
  const kinds = fromKeys(FAULT_KINDS, (kind) => lacking[KINDS[kind].needs] ?? true);
  const simulated = FAULT_KINDS.filter((kind) => kinds[kind] === true);
  return {
    ...kinds,
    'disconnect:clients': NO_CLIENT_RESETS,
    'corrupt:bitflip': NO_FILES,
    'corrupt:wipe': NO_FILES,
    ...(!hasLeader && fromKeys(listLeaderShapes(simulated), () => `${name} has no leader`)),
  };
}

export class SimSystem implements System {
  readonly capabilities: Capabilities;
  readonly world: World;
  /**
   * Reads a replica's local state for the divergence check. It is undefined for protocols whose replicas need not
   * converge.
   */
  readonly peek?: NonNullable<System['peek']>;
  /** Checks that every request gets a response. It is defined only if requests have no deadlines. */
  readonly settled?: NonNullable<System['settled']>;
  readonly #options: SimOptions;
  readonly #triggers: MessageTriggers;
  readonly #driver: Driver<FaultyNetwork>;
  readonly #nodes: SimulatedNodes;
  readonly #members: SimulatedMembers;
  readonly #faults: FaultEngine;
  readonly #livelock: LivelockDetector;
  readonly #random: Random;
  readonly #encoding: ValueEncoding;
  readonly #listeners: ((event: SystemEvent) => void)[] = [];
  readonly #sessions = new Set<SimulatedSession>();
  readonly #responseHandlers = new Map<number, (outcome: Outcome) => void>();
  #clients = 0;
  #readyUs = Infinity;
  #failure: Failure | undefined;
  /** The evidence of a livelock, once one is detected. */
  #livelocked: string | undefined;
  #finished = false;
  #running: Promise<void> | undefined;
  #stopped: Promise<{ readonly left: readonly string[] }> | undefined;

  constructor(options: SimOptions) {
    this.#options = options;
    this.capabilities = simCapabilities(options.protocol);
    if (options.protocol.converges)
      this.peek = (node, key, done): void => this.#peek(node, key, done);
    if (options.conditions.deadlines === false)
      this.settled = (ms, done): void => this.#awaitResponses(ms, done);
    const rootRandom = random(options.seed).split('simulation');
    this.#random = rootRandom.split('clients');
    this.#encoding = { ...options.encoding, keyPrefix: 'k' };
    const { invariants: checkEvery, record } = options;
    const trace =
      options.trace &&
      new WorldTrace(options.protocol, (): number => this.#sinceUs(), options.trace);
    this.world = new World(
      options.protocol,
      buildWorldConfig(options, rootRandom, this.#encoding),
      {
        checkEvery,
        record,
        history: false,
        ...(trace && { observer: trace }),
      },
    );
    const { world } = this;
    this.#livelock = new LivelockDetector(world, options.timeScale);
    const sizeWriter = new Writer(1024);
    const network = new FaultyNetwork({
      conditions: options.conditions,
      regions: options.regions,
      random: rootRandom.split('network'),
      scale: options.timeScale,
      sizeOf: (message) => {
        sizeWriter.reset();
        options.protocol.messages.encode(message, sizeWriter);
        return FRAME_BYTES + sizeWriter.length;
      },
      nowUs: () => world.atUs,
    });
    this.#driver = new Driver(world, network);
    this.#driver.responded = (request, outcome) => {
      this.#responseHandlers.get(request)?.(outcome);
      this.#responseHandlers.delete(request);
    };
    this.#triggers = new MessageTriggers(options.nodes);
    this.#driver.received = (envelope) => this.#triggers.onDelivered(envelope);
    this.#driver.event = (node, event) => {
      const line = options.protocol.notice?.(event);
      if (line !== undefined) this.#nodes.appendLog(node, line);
    };
    this.#nodes = new SimulatedNodes({
      driver: this.#driver,
      conditions: options.conditions,
      random: rootRandom.split('nodes'),
      scale: options.timeScale,
      onExit: (exit) => this.#emit({ type: 'exit', ...exit }),
      onDown: (node) => this.#disconnectSessions(node),
    });
    this.#members = new SimulatedMembers(this.#driver, this.#nodes);
    this.#faults = new FaultEngine(
      new SimulatedFaultSite(this.#driver, this.#nodes, this.#members),
    );
  }

  get nodes(): readonly NodeName[] {
    return this.#options.nodes;
  }

  /** A hash of everything that has happened so far, which is equal for equal runs. */
  get traceHash(): string {
    return this.world.fingerprint.text;
  }

  /** The number of messages delivered so far. */
  get messages(): number {
    return this.#driver.delivered;
  }

  /** Runs the simulation until all nodes are serving. Returns false if they do not start serving in time. */
  ready(): boolean {
    const { world } = this;
    const allServing = (): boolean =>
      this.nodes.every((node) => this.#nodes.status(node)?.state === 'serving');
    const hasFailed = (): boolean => world.failure !== undefined || this.#livelocked !== undefined;
    const timeoutUs = this.#scaleForRegions(READY_TIMEOUT_US);
    while (!allServing() && world.atUs < timeoutUs && !hasFailed())
      this.#driver.run(world.atUs + 10_000, () => this.#detectLivelock());
    this.#readyUs = world.atUs;
    return allServing();
  }

  /** Scales a timeout that must outlast several round trips. Without regions, round trips are too short to matter. */
  #scaleForRegions(us: number): number {
    const { regions, timeScale } = this.#options;
    return regions === undefined ? us : Math.round(us * timeScale);
  }

  nowNs(): number {
    return this.world.atUs * 1000;
  }

  /** Returns the time in µs since all nodes started serving, or 0 before that and during construction. */
  #sinceUs(): number {
    const world = this.world as World | undefined;
    return Math.max(0, (world?.atUs ?? 0) - this.#readyUs);
  }

  at(ns: number, fn: () => void): () => void {
    let cancelled = false;
    this.#driver.at(Math.max(this.world.atUs, Math.ceil(ns / 1000)), () => {
      if (!cancelled) fn();
    });
    return () => void (cancelled = true);
  }

  session(node: NodeName): Session {
    const id = toNodeId(node);
    const client = this.#clients++;
    this.#livelock.addClient();
    const { world } = this;
    const transport: SessionTransport = {
      nowUs: () => world.atUs,
      at: (us, callback) => this.#driver.at(us, callback),
      delayUs: () => drawSpan(this.#random, this.#options.conditions.clientUs),
      process: () => (this.#nodes.isUp(node) ? this.#nodes.getGeneration(node) : undefined),
      isPaused: () => this.#nodes.isPaused(node),
      ask: (op, onResponse, onAccepted) =>
        this.#sendRequest(id, client, op, onResponse, onAccepted),
      leave: (request) => {
        this.#responseHandlers.delete(request);
        if (this.#options.conditions.deadlines !== false)
          this.#driver.whenRunning(id, () => void world.gone(request));
      },
    };
    const session = new SimulatedSession(node, transport, this.#options.clientTimeoutMs * 1000);
    this.#sessions.add(session);
    return session;
  }

  inject(fault: Injection, done: (report: FaultReport) => void): void {
    const support = this.capabilities[fault.kind];
    // A power loss would kill its nodes before it finds that they have no files.
    if (support !== true) this.#defer(() => done(rejectionReport(fault, support)));
    else this.#defer(() => runWork(this.#faults.inject(fault), done, fail));
  }

  undo(id: number, done: (report: FaultReport) => void): void {
    this.#defer(() => runWork(this.#faults.undo(id), done, fail));
  }

  onMessage(trigger: MessageTrigger, fn: (target: NodeName) => void): () => void {
    return this.#triggers.add(trigger, fn);
  }

  onDiskWrite(node: NodeName, fn: () => void): () => void {
    return this.#nodes.onWrite(node, () => this.#defer(fn));
  }

  rejoinEvicted(): void {
    this.#members.rejoinEvicted(this.nodes);
  }

  /**
   * Waits for the pending requests while no client is active, so that no later request unblocks them by accident. A
   * node that is not serving is reported by the runner instead.
   */
  #awaitResponses(ms: number, done: (why: string | undefined) => void): void {
    const { world } = this;
    const endUs = world.atUs + Math.max(ms * 1000, MIN_RESPONSE_WAIT_US * this.#options.timeScale);
    const poll = (): void => {
      const isServing = (node: NodeName): boolean => this.#nodes.status(node)?.state === 'serving';
      const [pending] = world.ledger.open.values();
      if (pending === undefined || !this.nodes.every(isServing)) return done(undefined);
      if (world.atUs < endUs) return this.#driver.at(world.atUs + POLL_US, poll);
      const { op, node } = pending;
      const text = `${nodeName(node)} never responded to a ${op.f} of key ${op.key}`;
      this.#emit({ type: 'broken', name: 'progress', kind: 'progress', text });
    };
    this.#defer(poll);
  }

  status(node: NodeName, done: (status: NodeStatus | undefined) => void): void {
    const isPaused = this.#nodes.isUp(node) && this.#nodes.isPaused(node);
    const us = isPaused ? STATUS_TIMEOUT_US : this.#options.conditions.clientUs[0];
    this.#driver.at(this.world.atUs + us, () => done(this.#nodes.status(node)));
  }

  #peek(
    node: NodeName,
    key: number,
    done: (peek: Peek | { readonly error: string }) => void,
  ): void {
    this.#defer(() => {
      if (!this.#nodes.isResponsive(node)) return done({ error: `${node} is not responding` });
      const { protocol } = this.#options;
      const state = this.world.hosts[toNodeId(node)]?.state;
      const { value, ts, state: name } = protocol.peek(state, encodeKey(key, this.#encoding));
      done({ value: decodeValue(value, this.#encoding), ts, state: name });
    });
  }

  onEvent(fn: (event: SystemEvent) => void): void {
    this.#listeners.push(fn);
  }

  /** Runs the cluster until `finish()`. */
  run(): Promise<void> {
    this.#running ??= this.#run();
    return this.#running;
  }

  finish(): void {
    this.#finished = true;
  }

  stop(): Promise<{ readonly left: readonly string[] }> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<{ readonly left: readonly string[] }> {
    this.#finished = true;
    for (const node of this.#nodes.names) this.#nodes.remove(node);
    await this.#options.onStop?.();
    return { left: [] };
  }

  /** Terminates a node's process with an unplanned crash. */
  crash(node: NodeName): void {
    this.#nodes.crash(node, null, 'SIGKILL', 'killed');
  }

  /** The running nodes, including those that were added later. */
  get running(): readonly NodeName[] {
    return this.#nodes.names.filter((node) => this.#nodes.isUp(node));
  }

  /** All nodes that have ever run. */
  get allNodes(): readonly NodeName[] {
    return this.world.hosts.map(({ id }) => nodeName(id));
  }

  /** Returns the most recent lines of a node's log. */
  getLog(node: NodeName): readonly string[] {
    return this.#nodes.getLog(node);
  }

  async #run(): Promise<void> {
    const { stepsPerSlice = STEPS_PER_SLICE, yieldToEventLoop } = this.#options;
    while (!this.#finished) {
      for (let left = stepsPerSlice; left > 0 && !this.#finished; left--) this.#step();
      if (yieldToEventLoop !== undefined && !this.#finished) await yieldToEventLoop();
    }
  }

  #step(): void {
    const { world } = this;
    if (this.#detectLivelock()) {
      const text = this.#livelocked as string;
      this.#emit({ type: 'broken', name: 'livelock', kind: 'livelock', text });
      return this.finish();
    }
    // If the queue is empty, time does not advance until a client or a fault schedules something.
    if (!this.#driver.step()) return;
    if (world.failure === undefined || this.#failure !== undefined) return;
    this.#failure = world.failure;
    const { kind, name, message, thrown } = world.failure;
    const stack = thrown instanceof Error ? thrown.stack : undefined;
    const explanation =
      kind === 'invariant' ? this.#options.protocol.explainViolation?.(name, message) : undefined;
    this.#emit({ type: 'broken', name, kind, text: stack ?? message, means: explanation });
  }

  /** Counts the next event, and returns whether a livelock has been detected. */
  #detectLivelock(): boolean {
    const { next } = this.#driver;
    if (next !== undefined) this.#livelocked ??= this.#livelock.observe(next);
    return this.#livelocked !== undefined;
  }

  /** Schedules a callback to run after the caller has returned. */
  #defer(callback: () => void): void {
    this.#driver.at(this.world.atUs, callback);
  }

  #sendRequest(
    node: NodeId,
    client: number,
    op: Op,
    onResponse: (outcome: Outcome) => void,
    onAccepted: (request: number | undefined) => void,
  ): void {
    const { world } = this;
    const withinUs =
      this.#options.conditions.deadlines === false
        ? NO_DEADLINE
        : this.#scaleForRegions(OP_TIMEOUT_US);
    this.#driver.whenRunning(node, () => {
      const request = world.stepId + 1;
      this.#livelock.addRequest();
      this.#responseHandlers.set(request, onResponse);
      try {
        if (world.request(node, client, op, withinUs)) onAccepted(request);
        else this.#responseHandlers.delete(request);
      } catch (error) {
        // A request that cannot be encoded definitely had no effect.
        if (!(error instanceof TypeError)) throw error;
        this.#responseHandlers.delete(request);
        onResponse({ type: 'fail', error: error.message });
      }
    });
  }

  #disconnectSessions(node: NodeName): void {
    for (const session of this.#sessions) if (session.node === node) session.broken();
  }

  #emit(event: SystemEvent): void {
    for (const fn of this.#listeners) fn(event);
  }
}

/** The size of a frame header, which holds the length and the kind. */
const FRAME_BYTES = 5;

function buildWorldConfig(
  options: SimOptions,
  rootRandom: Random,
  encoding: ValueEncoding,
): WorldConfig {
  return {
    nodes: options.nodes.length,
    timing: scaledTiming(options.protocol, options.timeScale),
    options: options.options,
    ...(options.mode !== undefined && { mode: options.mode }),
    bugs: options.bugs,
    seed: rootRandom.split('machines').below(1_000_000),
    keys: [],
    wire: encoding,
    clocks: options.conditions.clocks,
    wallMs: WALL_MS,
  };
}

/** Rethrows an unexpected error from the fault engine, which normally returns its errors in the fault report. */
function fail(error: unknown): never {
  throw error;
}

function toNodeId(name: NodeName): NodeId {
  const id = nodeId(name);
  if (id === undefined) throw new Error(`Unknown node ${name}`);
  return id;
}
