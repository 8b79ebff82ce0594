/**
 * The simulated nodes as processes on machines. They can be started, killed and paused, suffer disk and clock faults,
 * and write a log.
 */
import { nodeStatus } from '../protocols/status.ts';
import { nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeName, NodeStatus } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { ClockEffect, DiskEffect, ProgramEffect } from '../../nemesis/program-effects.ts';
import { drawSpan } from './conditions.ts';
import type { SimConditions } from '../../runner/plan/sim-conditions.ts';
import type { Driver } from './driver.ts';
import type { FaultyNetwork } from './faulty-network.ts';

/** A process that exited without being killed by a fault. */
export interface Exit {
  readonly node: NodeName;
  readonly code: number | null;
  readonly signal: string | null;
  readonly log: readonly string[];
}

export interface NodesOptions {
  readonly driver: Driver<FaultyNetwork>;
  readonly conditions: SimConditions;
  readonly random: Random;
  /** The scale factor of the link timers. */
  readonly scale: number;
  readonly onExit: (exit: Exit) => void;
  /** Called when a node's client connections are lost. */
  readonly onDown: (node: NodeName) => void;
}

interface Node {
  readonly id: NodeId;
  readonly name: NodeName;
  /** Whether the node has been removed permanently. */
  removed: boolean;
  /**
   * A counter that is incremented on every start and exit, so that work begun by one process is not completed by the
   * next.
   */
  generation: number;
  starting: boolean;
  /** The ids of the faults that currently pause the node. */
  readonly pausedBy: Set<number>;
  pausedUs: number;
  readonly log: string[];
  /** The active disk faults, by fault id. */
  readonly disks: Map<number, DiskEffect>;
  readonly diskCounters: Record<string, number>;
  /** The clock jumps to revert, in µs by fault id. */
  readonly jumped: Map<number, number>;
  readonly writeListeners: Set<() => void>;
}

/** The maximum number of log lines to keep. */
const LOG_LINES = 200;
/** The number of final log lines that an exit reports. */
const LAST_LINES = 20;
/** Peers close their links to a node that has been silent for this many µs. */
const SILENCE_US = 400_000;
/** The interval in µs at which a disk fault is polled for its effect. */
const POLL_US = 10_000;
/** The time in µs that a simulated log write takes, excluding its fsync. */
const WRITE_US = 1;
/** The exit code of a replica whose disk has failed. */
const DISK_FAILURE_EXIT_CODE = 255;

export class SimulatedNodes {
  readonly #options: NodesOptions;
  readonly #nodes: Node[] = [];

  constructor(options: NodesOptions) {
    this.#options = options;
    for (const host of options.driver.world.hosts) this.#nodes.push(newNode(host.id));
    for (const [id, us] of options.conditions.bootUs.entries())
      options.driver.stall(id, Math.round(us * options.scale));
    options.driver.syncing = (node) => this.#sync(node);
  }

  get names(): readonly NodeName[] {
    return this.#nodes.filter(({ removed }) => !removed).map(({ name }) => name);
  }

  isUp(name: NodeName): boolean {
    const node = this.#getNode(name);
    return this.#options.driver.world.hosts[node.id]?.up === true;
  }

  isPaused(name: NodeName): boolean {
    return this.#getNode(name).pausedBy.size > 0;
  }

  /** Reports whether the node is running and not paused. */
  isResponsive(name: NodeName): boolean {
    return this.isUp(name) && !this.isPaused(name);
  }

  /** Returns a number that changes whenever the node starts or exits. */
  getGeneration(name: NodeName): number {
    return this.#getNode(name).generation;
  }

  getLog(name: NodeName): readonly string[] {
    return this.#getNode(name).log;
  }

  /** Appends a line to the node's log. */
  appendLog(node: NodeId, text: string): void {
    const { log } = this.#nodes[node] as Node;
    log.push(`${(this.#options.driver.world.atUs / 1e6).toFixed(6)} ${text}`);
    if (log.length > LOG_LINES) log.shift();
  }

  /** Returns the node's current status, or undefined if it is not responding. */
  status(name: NodeName): NodeStatus | undefined {
    if (!this.isResponsive(name)) return undefined;
    const { world } = this.#options.driver;
    const { id } = this.#getNode(name);
    return nodeStatus(world.protocol.machine.status(world.hosts[id]?.state, world.nowUs(id)));
  }

  /** Returns the status of every responsive node. */
  statuses(): NodeStatus[] {
    return this.names.flatMap((name) => this.status(name) ?? []);
  }

  /** Kills the process. Returns false if it was not running. */
  kill(name: NodeName): boolean {
    const node = this.#getNode(name);
    if (!this.isUp(name) && !node.starting) return false;
    this.#terminate(node);
    return true;
  }

  /** Terminates the process with an unplanned crash. */
  crash(name: NodeName, code: number | null, signal: string | null, last: string): void {
    if (!this.isUp(name)) return;
    const node = this.#getNode(name);
    this.appendLog(node.id, last);
    this.#terminate(node);
    this.#options.onExit({ node: name, code, signal, log: node.log.slice(-LAST_LINES) });
  }

  /**
   * Restarts the process with its old disk. `done` receives false if it was already running or was killed while
   * starting.
   */
  start(name: NodeName, done: (started: boolean) => void): void {
    const node = this.#getNode(name);
    if (this.isUp(name) || node.starting || node.removed) return done(false);
    const { driver, random, conditions } = this.#options;
    node.starting = true;
    const generation = ++node.generation;
    driver.at(driver.world.atUs + 1000 * drawSpan(random, conditions.startMs), () => {
      if (node.generation !== generation) return done(false);
      node.starting = false;
      // The node dials the lower ids at once, but the higher ones reach it only with their next attempt.
      const diallers = this.#nodes.slice(node.id + 1).filter((other) => other.pausedBy.size === 0);
      driver.network.redial(
        name,
        diallers.map((other) => other.name),
      );
      const started = driver.world.restart(node.id);
      this.appendLog(node.id, `started, incarnation ${driver.world.hosts[node.id]?.incarnation}`);
      done(started);
    });
  }

  /** Starts a new node. Returns undefined if the cluster has reached its maximum size. */
  add(): NodeName | undefined {
    const { world } = this.#options.driver;
    const node = newNode(world.hosts.length);
    this.#nodes.push(node);
    if (world.add()) return node.name;
    this.#nodes.pop();
    return undefined;
  }

  /** Removes a node permanently. */
  remove(name: NodeName): void {
    this.kill(name);
    this.#getNode(name).removed = true;
  }

  /** Pauses the node until every fault that pauses it has ended. Returns false if it was not running. */
  pause(name: NodeName, fault: number): boolean {
    const node = this.#getNode(name);
    if (!this.isUp(name)) return false;
    node.pausedBy.add(fault);
    if (node.pausedBy.size > 1) return true;
    const { driver } = this.#options;
    driver.stall(node.id, Infinity);
    const pausedAtUs = (node.pausedUs = driver.world.atUs);
    driver.at(pausedAtUs + SILENCE_US * this.#options.scale, () => {
      if (node.pausedBy.size > 0 && node.pausedUs === pausedAtUs)
        driver.network.silence(name, this.names);
    });
    return true;
  }

  resume(name: NodeName, fault: number): void {
    const node = this.#getNode(name);
    if (!node.pausedBy.delete(fault) || node.pausedBy.size > 0) return;
    this.#unpause(node);
  }

  #unpause(node: Node): void {
    const { driver } = this.#options;
    if (driver.world.atUs - node.pausedUs >= SILENCE_US * this.#options.scale)
      driver.network.redial(node.name, this.names);
    driver.resume(node.id);
  }

  /** Injects a disk or clock fault, which lasts until it is healed. */
  injectFault(name: NodeName, fault: number, effect: ProgramEffect): void {
    const node = this.#getNode(name);
    if ('clock' in effect) return this.#injectClockFault(node, fault, effect);
    node.disks.set(fault, effect);
    if ('atOnce' in effect && effect.atOnce) this.#probe(node);
  }

  /** Calls `fn` for each log write, before its fsync, until the returned function is called. */
  onWrite(name: NodeName, fn: () => void): () => void {
    const { writeListeners } = this.#getNode(name);
    writeListeners.add(fn);
    return () => void writeListeners.delete(fn);
  }

  /** Returns the effect counters of the node's disk faults. */
  diskCounters(name: NodeName): Readonly<Record<string, number>> {
    return this.#getNode(name).diskCounters;
  }

  heal(name: NodeName, fault: number, effect: ProgramEffect): void {
    const node = this.#getNode(name);
    if ('clock' in effect) this.#healClockFault(node, fault, effect);
    else node.disks.delete(fault);
  }

  /** Forces an empty log write and sync, so that a disk fault takes effect immediately. */
  #probe(node: Node): void {
    if (this.#options.driver.world.hosts[node.id]?.up === true) this.#writeGroup(node, () => {});
  }

  /**
   * Forces a write to trigger a disk fault that has had no effect yet. `done` is called when it completes or the node
   * exits.
   */
  triggerDiskFault(name: NodeName, done: () => void): void {
    const node = this.#getNode(name);
    if (!this.isResponsive(name)) return done();
    const { generation } = node;
    let completed = false;
    this.#writeGroup(node, () => (completed = true));
    const { driver } = this.#options;
    const poll = (): void => {
      if (completed || node.generation !== generation || !this.isResponsive(name)) done();
      else driver.at(driver.world.atUs + POLL_US, poll);
    };
    poll();
  }

  #sync(id: NodeId): void {
    const node = this.#nodes[id];
    // The initial nodes are still being constructed, and their writes become durable before the run starts.
    if (node === undefined) return void this.#options.driver.world.durable(id);
    this.#writeGroup(node, () => this.#options.driver.world.durable(id));
  }

  /** Simulates one log write and its fsync, applying any active disk faults. */
  #writeGroup(node: Node, done: () => void): void {
    const { driver, random, conditions } = this.#options;
    const { generation } = node;
    const scheduleAfter = (us: number, callback: () => void): void =>
      driver.at(driver.world.atUs + us, () =>
        driver.whenRunning(node.id, () => {
          if (node.generation === generation && driver.world.hosts[node.id]?.up === true)
            callback();
        }),
      );
    const hasFault = (callback: (effect: DiskEffect) => boolean): boolean =>
      [...node.disks.values()].some(callback);
    // A fault with a delay crashes the node only in an fsync that it has stalled, not in one that began earlier.
    const crashes = (effect: DiskEffect, isStalled: boolean): boolean =>
      (effect.disk === 'lose-unsynced' || effect.disk === 'torn') &&
      (effect.delayMs === undefined || isStalled);
    const sync = (isStalled: boolean): void => {
      if (hasFault((effect) => crashes(effect, isStalled))) {
        increment(node.diskCounters, 'died');
        this.crash(node.name, null, 'SIGKILL', `the machine crashed before its disk was synced`);
      } else if (hasFault((effect) => effect.disk === 'eio' && effect.onSync))
        this.#diskFails(node, 'eio', 'syncsFailed');
      else done();
    };
    scheduleAfter(WRITE_US, () => {
      if (hasFault(({ disk }) => disk === 'full'))
        return this.#diskFails(node, 'full', 'writesFailed');
      if (hasFault((effect) => effect.disk === 'eio' && !effect.onSync))
        return this.#diskFails(node, 'eio', 'writesFailed');
      for (const listener of node.writeListeners) listener();
      const stall = [...node.disks.values()].find((effect) => 'delayMs' in effect);
      const delayMs = stall !== undefined && 'delayMs' in stall ? (stall.delayMs ?? 0) : 0;
      scheduleAfter(drawSpan(random, conditions.fsyncUs) + delayMs * 1000, () => {
        if (stall?.disk === 'slow') increment(node.diskCounters, 'syncsDelayed');
        sync(stall !== undefined);
      });
    });
  }

  #diskFails(node: Node, how: 'full' | 'eio', counter: string): void {
    increment(node.diskCounters, counter);
    const code = how === 'full' ? 'ENOSPC: no space left on device' : 'EIO: i/o error';
    this.crash(node.name, DISK_FAILURE_EXIT_CODE, null, `disk failed: ${code}`);
  }

  #terminate(node: Node): void {
    const { driver, random } = this.#options;
    node.generation++;
    node.starting = false;
    // A log write in progress has an even chance of having reached the disk, unless a disk fault is active, in which
    // case it is lost.
    driver.world.crash(node.id, random.chance(1, 2) && node.disks.size === 0);
    if (node.pausedBy.size > 0) {
      node.pausedBy.clear();
      this.#unpause(node);
    }
    this.#options.onDown(node.name);
  }

  #injectClockFault(node: Node, fault: number, effect: ClockEffect): void {
    const { world } = this.#options.driver;
    switch (effect.clock) {
      case 'skew':
        world.clock(node.id, 'skew', effect.offsetMs);
        break;
      case 'drift':
        world.clock(node.id, 'rate', this.#baselinePpm(node) + effect.ratePpm);
        break;
      case 'jump':
        this.#jump(node, fault, effect.offsetMs * 1000);
        break;
      case 'strobe':
        this.#strobe(node, fault, effect.offsetMs * 1000, effect.periodMs * 500);
        break;
    }
  }

  #strobe(node: Node, fault: number, us: number, everyUs: number): void {
    const { driver } = this.#options;
    this.#jump(node, fault, us);
    const toggle = (by: number): void => {
      driver.at(driver.world.atUs + everyUs, () => {
        if (!node.jumped.has(fault)) return;
        this.#jump(node, fault, by);
        toggle(-by);
      });
    };
    toggle(-us);
  }

  #jump(node: Node, fault: number, us: number): void {
    node.jumped.set(fault, (node.jumped.get(fault) ?? 0) + us);
    this.#options.driver.world.clock(node.id, 'bump', us);
  }

  #healClockFault(node: Node, fault: number, { clock }: ClockEffect): void {
    const { world } = this.#options.driver;
    const jumpedUs = node.jumped.get(fault) ?? 0;
    node.jumped.delete(fault);
    if (clock === 'skew') world.clock(node.id, 'skew', 0);
    else if (clock === 'drift') world.clock(node.id, 'rate', this.#baselinePpm(node));
    else if (jumpedUs !== 0) world.clock(node.id, 'bump', -jumpedUs);
  }

  #baselinePpm({ id }: Node): number {
    return this.#options.conditions.clocks[id]?.ppm ?? 0;
  }

  #getNode(name: NodeName): Node {
    const node = this.#nodes[nodeId(name) ?? -1];
    if (node === undefined) throw new Error(`Unknown node ${name}`);
    return node;
  }
}

function newNode(id: NodeId): Node {
  return {
    id,
    name: nodeName(id),
    removed: false,
    generation: 0,
    starting: false,
    pausedBy: new Set(),
    pausedUs: 0,
    log: [],
    disks: new Map(),
    diskCounters: {},
    jumped: new Map(),
    writeListeners: new Set(),
  };
}

function increment(counters: Record<string, number>, name: string): void {
  counters[name] = (counters[name] ?? 0) + 1;
}
