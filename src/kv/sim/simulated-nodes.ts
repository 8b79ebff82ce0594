/**
 * The simulated nodes as processes on machines. They can be started, killed and paused, suffer disk and clock faults,
 * and write a log.
 */
import { nodeStatus } from '../protocols/status.ts';
import { nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeName, NodeStatus } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type {
  ClockEffect,
  DiskEffect,
  ProgramEffect,
} from '../../harness/nemesis/program-effects.ts';
import { drawSpan } from './conditions.ts';
import type { SimConditions } from '../../harness/plan/sim-conditions.ts';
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
  /** Incremented on every start and exit, so that work begun by one process is not completed by the next. */
  life: number;
  starting: boolean;
  /** The faults that currently pause the node, and the time at which the pause began. */
  readonly pausedBy: Set<number>;
  pausedUs: number;
  readonly log: string[];
  /** The active disk faults, by fault id. */
  readonly disks: Map<number, DiskEffect>;
  readonly diskCounters: Record<string, number>;
  /** The clock jumps to revert, in µs by fault id. */
  readonly jumped: Map<number, number>;
}

/** The maximum number of log lines to keep. */
const LOG_LINES = 200;
/** The number of final log lines that an exit reports. */
const LAST_LINES = 20;
/** Peers close their links to a node that has been silent for this many µs. */
const SILENCE_US = 400_000;
/** The interval in µs at which a disk fault is polled for its effect. */
const LOOK_US = 10_000;
/** The time in µs to write a group of records, before its fsync. */
const WRITE_US = 1;
/** The exit code of a replica whose disk has failed. */
const DISK_FAILED = 255;

export class SimulatedNodes {
  readonly #o: NodesOptions;
  readonly #nodes: Node[] = [];

  constructor(options: NodesOptions) {
    this.#o = options;
    for (const host of options.driver.world.hosts) this.#nodes.push(newNode(host.id));
    options.driver.syncing = (node) => this.#sync(node);
  }

  get names(): readonly NodeName[] {
    return this.#nodes.filter(({ removed }) => !removed).map(({ name }) => name);
  }

  isUp(name: NodeName): boolean {
    const node = this.#of(name);
    return this.#o.driver.world.hosts[node.id]?.up === true;
  }

  isPaused(name: NodeName): boolean {
    return this.#of(name).pausedBy.size > 0;
  }

  /** Reports whether the node is running and not paused. */
  answers(name: NodeName): boolean {
    return this.isUp(name) && !this.isPaused(name);
  }

  /** Returns a number that changes whenever the node starts or exits. */
  lifeOf(name: NodeName): number {
    return this.#of(name).life;
  }

  logOf(name: NodeName): readonly string[] {
    return this.#of(name).log;
  }

  /** Appends a line to the node's log. */
  say(node: NodeId, text: string): void {
    const { log } = this.#nodes[node] as Node;
    log.push(`${(this.#o.driver.world.atUs / 1e6).toFixed(6)} ${text}`);
    if (log.length > LOG_LINES) log.shift();
  }

  /** Returns the node's current status, or undefined if it is not responding. */
  status(name: NodeName): NodeStatus | undefined {
    if (!this.answers(name)) return undefined;
    const { world } = this.#o.driver;
    const { id } = this.#of(name);
    return nodeStatus(world.protocol.machine.status(world.hosts[id]?.state, world.nowUs(id)));
  }

  /** Returns the status of every responsive node. */
  statuses(): NodeStatus[] {
    return this.names.flatMap((name) => this.status(name) ?? []);
  }

  /** Kills the process. Returns false if it was not running. */
  kill(name: NodeName): boolean {
    const node = this.#of(name);
    if (!this.isUp(name) && !node.starting) return false;
    this.#end(node);
    return true;
  }

  /** Terminates the process with an unplanned crash. */
  crash(name: NodeName, code: number | null, signal: string | null, last: string): void {
    if (!this.isUp(name)) return;
    const node = this.#of(name);
    this.say(node.id, last);
    this.#end(node);
    this.#o.onExit({ node: name, code, signal, log: node.log.slice(-LAST_LINES) });
  }

  /**
   * Restarts the process with its old disk. `done` receives false if it was already running or was killed while
   * starting.
   */
  start(name: NodeName, done: (started: boolean) => void): void {
    const node = this.#of(name);
    if (this.isUp(name) || node.starting || node.removed) return done(false);
    const { driver, random, conditions } = this.#o;
    node.starting = true;
    const life = ++node.life;
    driver.at(driver.world.atUs + 1000 * drawSpan(random, conditions.startMs), () => {
      if (node.life !== life) return done(false);
      node.starting = false;
      const started = driver.world.restart(node.id);
      this.say(node.id, `started, incarnation ${driver.world.hosts[node.id]?.incarnation}`);
      done(started);
    });
  }

  /** Starts a new node. Returns undefined if the cluster has reached its maximum size. */
  add(): NodeName | undefined {
    const { world } = this.#o.driver;
    const node = newNode(world.hosts.length);
    this.#nodes.push(node);
    if (world.add()) return node.name;
    this.#nodes.pop();
    return undefined;
  }

  /** Removes a node permanently. */
  remove(name: NodeName): void {
    this.kill(name);
    this.#of(name).removed = true;
  }

  /** Pauses the node until every fault that pauses it has ended. Returns false if it was not running. */
  pause(name: NodeName, fault: number): boolean {
    const node = this.#of(name);
    if (!this.isUp(name)) return false;
    node.pausedBy.add(fault);
    if (node.pausedBy.size > 1) return true;
    const { driver } = this.#o;
    driver.stall(node.id, Infinity);
    const since = (node.pausedUs = driver.world.atUs);
    driver.at(since + SILENCE_US * this.#o.scale, () => {
      if (node.pausedBy.size > 0 && node.pausedUs === since)
        driver.network.silence(name, this.names);
    });
    return true;
  }

  resume(name: NodeName, fault: number): void {
    const node = this.#of(name);
    if (!node.pausedBy.delete(fault) || node.pausedBy.size > 0) return;
    this.#goOn(node);
  }

  #goOn(node: Node): void {
    const { driver } = this.#o;
    if (driver.world.atUs - node.pausedUs >= SILENCE_US * this.#o.scale)
      driver.network.redial(node.name, this.names);
    driver.goOn(node.id);
  }

  /** Injects a disk or clock fault, which lasts until it is healed. */
  disturb(name: NodeName, fault: number, effect: ProgramEffect): void {
    const node = this.#of(name);
    if ('clock' in effect) return this.#disturbClock(node, fault, effect);
    node.disks.set(fault, effect);
    if ('atOnce' in effect && effect.atOnce) this.#probe(node);
  }

  /** Returns the effect counters of the node's disk faults. */
  diskCounters(name: NodeName): Readonly<Record<string, number>> {
    return this.#of(name).diskCounters;
  }

  mend(name: NodeName, fault: number, effect: ProgramEffect): void {
    const node = this.#of(name);
    if ('clock' in effect) this.#mendClock(node, fault, effect);
    else node.disks.delete(fault);
  }

  /** Writes and syncs a group, even an empty one. */
  #probe(node: Node): void {
    if (this.#o.driver.world.hosts[node.id]?.up === true) this.#group(node, () => {});
  }

  /**
   * Forces a write to trigger a disk fault that has had no effect yet. `done` is called when it completes or the node
   * exits.
   */
  feel(name: NodeName, done: () => void): void {
    const node = this.#of(name);
    if (!this.answers(name)) return done();
    const { life } = node;
    let felt = false;
    this.#group(node, () => (felt = true));
    const { driver } = this.#o;
    const look = (): void => {
      if (felt || node.life !== life || !this.answers(name)) done();
      else driver.at(driver.world.atUs + LOOK_US, look);
    };
    look();
  }

  #sync(id: NodeId): void {
    const node = this.#nodes[id];
    // The initial nodes are still being constructed, and their writes become durable before the run starts.
    if (node === undefined) return void this.#o.driver.world.durable(id);
    this.#group(node, () => this.#o.driver.world.durable(id));
  }

  /** Writes and syncs one group. */
  #group(node: Node, done: () => void): void {
    const { driver, random, conditions } = this.#o;
    const { life } = node;
    const after = (us: number, what: () => void): void =>
      driver.at(driver.world.atUs + us, () =>
        driver.reach(node.id, () => {
          if (node.life === life && driver.world.hosts[node.id]?.up === true) what();
        }),
      );
    const suffers = (what: (effect: DiskEffect) => boolean): boolean =>
      [...node.disks.values()].some(what);
    const sync = (): void => {
      if (suffers(({ disk }) => disk === 'lose-unsynced' || disk === 'torn')) {
        bump(node.diskCounters, 'died');
        this.crash(node.name, null, 'SIGKILL', `the machine crashed before its disk was synced`);
      } else if (suffers((effect) => effect.disk === 'eio' && effect.onSync))
        this.#diskFails(node, 'eio', 'syncsFailed');
      else done();
    };
    after(WRITE_US, () => {
      if (suffers(({ disk }) => disk === 'full'))
        return this.#diskFails(node, 'full', 'writesFailed');
      if (suffers((effect) => effect.disk === 'eio' && !effect.onSync))
        return this.#diskFails(node, 'eio', 'writesFailed');
      const slow = [...node.disks.values()].find((effect) => effect.disk === 'slow');
      after(drawSpan(random, conditions.fsyncUs) + (slow?.delayMs ?? 0) * 1000, () => {
        if (slow !== undefined) bump(node.diskCounters, 'syncsDelayed');
        sync();
      });
    });
  }

  #diskFails(node: Node, how: 'full' | 'eio', counter: string): void {
    bump(node.diskCounters, counter);
    const code = how === 'full' ? 'ENOSPC: no space left on device' : 'EIO: i/o error';
    this.crash(node.name, DISK_FAILED, null, `disk failed: ${code}`);
  }

  #end(node: Node): void {
    const { driver, random } = this.#o;
    node.life++;
    node.starting = false;
    // A group in progress may or may not have reached the disk, but never if the disk is faulty.
    driver.world.crash(node.id, random.chance(1, 2) && node.disks.size === 0);
    if (node.pausedBy.size > 0) {
      node.pausedBy.clear();
      this.#goOn(node);
    }
    this.#o.onDown(node.name);
  }

  #disturbClock(node: Node, fault: number, effect: ClockEffect): void {
    const { world } = this.#o.driver;
    switch (effect.clock) {
      case 'skew':
        world.clock(node.id, 'skew', effect.offsetMs);
        break;
      case 'drift':
        world.clock(node.id, 'rate', this.#ownPpm(node) + effect.ratePpm);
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
    const { driver } = this.#o;
    this.#jump(node, fault, us);
    const swing = (by: number): void => {
      driver.at(driver.world.atUs + everyUs, () => {
        if (!node.jumped.has(fault)) return;
        this.#jump(node, fault, by);
        swing(-by);
      });
    };
    swing(-us);
  }

  #jump(node: Node, fault: number, us: number): void {
    node.jumped.set(fault, (node.jumped.get(fault) ?? 0) + us);
    this.#o.driver.world.clock(node.id, 'bump', us);
  }

  #mendClock(node: Node, fault: number, { clock }: ClockEffect): void {
    const { world } = this.#o.driver;
    const jumped = node.jumped.get(fault) ?? 0;
    node.jumped.delete(fault);
    if (clock === 'skew') world.clock(node.id, 'skew', 0);
    else if (clock === 'drift') world.clock(node.id, 'rate', this.#ownPpm(node));
    else if (jumped !== 0) world.clock(node.id, 'bump', -jumped);
  }

  #ownPpm({ id }: Node): number {
    return this.#o.conditions.clocks[id]?.ppm ?? 0;
  }

  #of(name: NodeName): Node {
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
    life: 0,
    starting: false,
    pausedBy: new Set(),
    pausedUs: 0,
    log: [],
    disks: new Map(),
    diskCounters: {},
    jumped: new Map(),
  };
}

function bump(counters: Record<string, number>, name: string): void {
  counters[name] = (counters[name] ?? 0) + 1;
}
