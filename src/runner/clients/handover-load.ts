/**
 * The load of a run with handovers. It spends the run's operations where a lost or stale value is most likely to show:
 *
 * - Right after a handover, each connected node reads the last acknowledged update, and retries until it serves again.
 * - Once they acknowledge an update, the nodes that are cut off read it.
 * - Half of the handovers retire the keys in use, so that nothing overwrites a lost update, and later majorities read them again.
 * - The remaining operations go to bursts, in which many clients contend for a few keys.
 */
import type { NodeName, Op, Outcome } from '../../base/operation.ts';
import { isResponse } from '../../base/outcomes.ts';
import type { Random } from '../../base/random.ts';
import type { System } from '../../cluster/system.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { Takeover } from '../../nemesis/timing.ts';
import { findHandover, findWait } from '../../nemesis/timing-access.ts';
import type { KeyPool } from './key-pool.ts';
import { FOLLOWER_INTERVAL_NS, type LeaderSearch } from './leader-search.ts';
import type { FaultPhase, Pacer } from './pacers.ts';
import type { Estimate } from './pacing.ts';
import type { Classify } from './updates.ts';
import type { Worker } from './worker.ts';

export interface HandoverLoadOptions {
  readonly system: Pick<System, 'nodes' | 'nowNs' | 'at'>;
  readonly workers: readonly Worker[];
  readonly keys: KeyPool;
  readonly random: Random;
  readonly classify: Classify;
  /** It is set if only the leader serves. */
  readonly search: LeaderSearch | undefined;
  readonly ops: number;
  /** If set, the load has this mean rate instead of spreading its operations. */
  readonly opsPerSecond?: number | undefined;
  /** The time over which the operations are spread. */
  readonly lengthNs: number;
  /** If set, the load follows this estimate instead of that time. */
  readonly estimate?: Estimate | undefined;
  /** Whether nearly all operations must be spent during the faults, as reads if the bursts are too slow. */
  readonly catchesUp?: boolean;
  readonly timeoutNs: number;
  readonly countRemaining: () => number;
  /** Returns the operation that the workload chooses. */
  readonly generate: (worker: Worker, key: number) => Op | 'wait' | 'done';
}

/** The clients of one node. Some only read, because a client that also writes is blocked during most of an outage. */
interface NodeClients {
  readonly node: NodeName;
  readonly readers: readonly Worker[];
  readonly writers: readonly Worker[];
  /** The key that the node must read, however often it fails. */
  awaitedKey: number | undefined;
  /** The keys that it reads once, if a reader is free. */
  keys: number[];
  retryNs: number;
}

const MS = 1e6;
const TICK_NS = 10 * MS;
const MIN_RETRY_NS = 25 * MS;
const BURST_NS = 200 * MS;
/** The shares of the run's operations that a burst needs to start, and that reads may take ahead of their time. */
const BURST_SHARE = 0.03;
const RESERVE_SHARE = 0.05;
/** A load that catches up may be behind by this share of its remaining operations, which later bursts can still use. */
const SAVED_SHARE = 0.3;
/** The operations are spent earlier than evenly, because outages leave few chances to spend them. */
const PACE_EXPONENT = 0.45;
/** With a rate, the shares are those of this many seconds, and an outage is made up for only up to a part of them. */
const RATE_WINDOW_S = 10;
const MAX_RATE_CREDIT = 0.3;
/** A lost message blocks its key until it is retransmitted, so further keys give further chances in the same time. */
const MAX_HOT_KEYS = 10;
/** An outage gets few updates, because a new leader may append all of them to its log. */
const PROBES_PER_TIMEOUT = 3;
const MAX_DRAWS = 20;

export class HandoverLoad implements Pacer {
  /** The load decides itself when a node is asked again. */
  readonly skipsBackoff = true;
  readonly #options: HandoverLoadOptions;
  readonly #nodes: readonly NodeClients[];
  #startNs = 0;
  /** The operations of the rate that an outage has cost for good. */
  #forfeited = 0;
  /** The keys with acknowledged updates, the newest last. */
  #written: number[] = [];
  /** The clients that have invoked their operation since the last handover, and whether it is an awaited read. */
  readonly #recent = new Map<Worker, boolean>();
  #burst = new Set<Worker>();
  #hotSlots: readonly number[] = [];
  #cutOff: readonly NodeName[] = [];
  #takeover: Takeover | undefined;
  #floods = false;
  #awaitsUpdate = false;
  #hasBlockedAllWriters = false;
  #isFinishing = false;
  #nextUpdateNs = 0;
  #nextBurstNs = 0;
  #cancelTick: (() => void) | undefined;

  constructor(options: HandoverLoadOptions) {
    const { workers, system } = options;
    this.#options = options;
    this.#nodes = system.nodes.map((node) => {
      const own = workers.filter((worker) => worker.node === node);
      // A third of the clients only read, so that reads continue while updates are blocked.
      const readers = own.slice(0, Math.max(1, Math.floor(own.length / 3)));
      const writers = own.length > 1 ? own.slice(readers.length) : own;
      return { node, readers, writers, awaitedKey: undefined, keys: [], retryNs: 0 };
    });
  }

  start(): void {
    const { system } = this.#options;
    this.#startNs = system.nowNs();
    this.#pickHotSlots();
    this.#cancelTick = system.at(this.#startNs, () => this.#tick());
  }

  stop(): void {
    this.#cancelTick?.();
    this.#cancelTick = undefined;
  }

  /** Spends the remaining operations, because the faults have ended. */
  onFaultsDone(): void {
    if (this.#cancelTick === undefined) return;
    this.#isFinishing = true;
    this.#cutOff = [];
    this.#takeover = undefined;
    this.#floods = false;
    this.#awaitsUpdate = false;
  }

  onFault(fault: Fault, nodes: readonly NodeName[], phase: FaultPhase): void {
    const { end } = fault;
    if (end.type !== 'takeover' || this.#cancelTick === undefined) return;
    if (phase === 'start') return this.#handOver(nodes, end, findHandover(fault)?.floods === true);
    // If only the leader serves and no other node has replaced it, the load must return to it after its partition. With a
    // dynamic quorum, the network stays healed for a while, and the nodes that were cut off may have the only clients.
    const returns = this.#options.search !== undefined || findWait(fault, 'settled') !== undefined;
    if (returns && end === this.#takeover) this.#cutOff = [];
  }

  #handOver(cutOff: readonly NodeName[], takeover: Takeover, floods: boolean): void {
    const { keys, random, search } = this.#options;
    // Blocked updates lengthen the log of a deposed leader, but also that of the next one when they are retried.
    const blocksAllWriters = this.#isQuiet && takeover.updates === 1 && !this.#hasBlockedAllWriters;
    const isBrief = takeover.maxNs !== undefined;
    this.#hasBlockedAllWriters = blocksAllWriters;
    this.#cutOff = cutOff;
    this.#takeover = takeover;
    this.#floods = floods;
    this.#awaitsUpdate = true;
    this.#nextUpdateNs = 0;
    this.#burst.clear();
    this.#recent.clear();
    // During a brief handover, nothing may overwrite what the two sides disagree about.
    if (random.chance(1, 2) || isBrief) for (const slot of this.#hotSlots) keys.renew(slot);
    const earlier = [4, 16].flatMap((count) =>
      random.shuffle(this.#written.slice(-count)).slice(0, 1),
    );
    for (const clients of this.#nodes) {
      const isCutOff = cutOff.includes(clients.node);
      clients.awaitedKey = isCutOff ? undefined : this.#written.at(-1);
      // A read may also lengthen the log.
      clients.keys = isCutOff || floods ? [] : [...earlier];
      if (search !== undefined) clients.retryNs = 0;
      // One reader stays free for the read of the next acknowledged update.
      const senders = [...clients.writers, ...(floods ? clients.readers.slice(1) : [])];
      const idle = isCutOff ? senders.filter((worker) => worker.idle) : [];
      for (const worker of blocksAllWriters || floods ? idle : idle.slice(0, 1))
        this.#update(worker);
      // A leader may acknowledge its own client's update before any other node serves.
      const writer = clients.writers.find((worker) => worker.idle);
      if (isBrief && takeover.updates > 0 && !isCutOff && writer !== undefined)
        this.#update(writer);
    }
    this.#dispatch();
  }

  onOutcome(worker: Worker, invocation: HistoryEvent, outcome: Outcome): void {
    if (this.#cancelTick === undefined) return;
    const key = invocation.key as number;
    const clients = this.#nodes.find(({ node }) => node === worker.node) as NodeClients;
    const retryNs = this.#options.system.nowNs() + this.#retryNs;
    const isAwaitedRead = this.#recent.get(worker);
    const isRecent = this.#recent.delete(worker);
    if (!isResponse(invocation.f, outcome)) {
      if (isAwaitedRead) clients.awaitedKey ??= key;
      // Once a leader has taken over, the followers are asked only in case one of them also believes that it leads.
      const isIdle = !this.#awaitsUpdate && this.#isFollower(worker.node);
      clients.retryNs = retryNs + (isIdle ? FOLLOWER_INTERVAL_NS : 0);
      this.#burst.delete(worker);
    }
    const mayUpdate = this.#options.classify(invocation) !== 'read';
    if (mayUpdate && outcome.type === 'ok') this.#takeUpdate(worker, key, isRecent);
    if (mayUpdate && outcome.type !== 'ok' && isRecent)
      this.#nextUpdateNs = Math.min(this.#nextUpdateNs, retryNs);
    this.#dispatch();
  }

  /** The delay before a retry. With an estimate, the retries of all nodes leave half of the remaining operations for bursts. */
  get #retryNs(): number {
    const { system, ops, lengthNs, estimate, countRemaining, opsPerSecond } = this.#options;
    if (opsPerSecond !== undefined)
      return Math.max(MIN_RETRY_NS, (system.nodes.length * 1e9) / opsPerSecond);
    const [spanNs, budget] = estimate ? [estimate().leftNs, countRemaining() / 2] : [lengthNs, ops];
    return Math.max(MIN_RETRY_NS, (system.nodes.length * spanNs) / Math.max(1, budget));
  }

  /** Whether the handover ends with its first update, so that a burst would only lengthen the new leader's log. */
  get #isQuiet(): boolean {
    return this.#takeover !== undefined && this.#takeover.updates <= 1;
  }

  #isFollower(node: NodeName): boolean {
    return this.#options.search?.serves(node) === false;
  }

  #takeUpdate({ node }: Worker, key: number, isRecent: boolean): void {
    const { system, random } = this.#options;
    this.#written = [...this.#written.filter((each) => each !== key).slice(-20), key];
    const isConnected = !this.#cutOff.includes(node);
    const isFirst = this.#awaitsUpdate && isRecent && isConnected;
    if (this.#awaitsUpdate && isConnected) this.#nextUpdateNs = system.nowNs() + this.#retryNs;
    if (isFirst) this.#awaitsUpdate = false;
    for (const clients of this.#nodes) {
      const isCutOff = this.#cutOff.includes(clients.node);
      if (isCutOff && isFirst) clients.awaitedKey = key;
      else if (isCutOff ? isConnected : random.chance(1, 3))
        clients.keys = [key, ...clients.keys.slice(0, 2)];
    }
  }

  #tick(): void {
    const { system } = this.#options;
    this.#cancelTick = system.at(system.nowNs() + TICK_NS, () => this.#tick());
    this.#dispatch();
  }

  /** Returns the share of the run's operations by which the load is behind its pace. */
  #measureCredit(): number {
    const { system, ops, lengthNs, estimate, countRemaining, opsPerSecond } = this.#options;
    if (opsPerSecond !== undefined) {
      const window = RATE_WINDOW_S * opsPerSecond;
      const earned = ((system.nowNs() - this.#startNs) / 1e9) * opsPerSecond;
      const unspent = earned - (ops - countRemaining());
      this.#forfeited = Math.max(this.#forfeited, unspent - MAX_RATE_CREDIT * window);
      return (unspent - this.#forfeited) / window;
    }
    if (this.#isFinishing) return 1;
    const share = estimate?.().share ?? Math.min(1, (system.nowNs() - this.#startNs) / lengthNs);
    const due = share ** PACE_EXPONENT;
    const reserve = (this.#options.catchesUp ? 1 : 2) * RESERVE_SHARE;
    return (1 - reserve) * due - (ops - countRemaining()) / ops;
  }

  #dispatch(): void {
    const credit = this.#measureCredit();
    if (credit <= 0) this.#burst.clear();
    if (credit < -RESERVE_SHARE) return;
    const nowNs = this.#options.system.nowNs();
    for (const clients of this.#nodes) if (nowNs >= clients.retryNs) this.#read(clients);
    const connected = this.#listUpdated();
    const mayBurst = !this.#awaitsUpdate && !this.#isQuiet && credit > BURST_SHARE;
    if (mayBurst && nowNs >= this.#nextBurstNs) this.#startBurst(connected, nowNs);
    const mayProbe = this.#burst.size === 0 && this.#takeover?.updates !== 0;
    if (mayProbe && nowNs >= this.#nextUpdateNs) this.#probe(connected, nowNs);
    for (const worker of this.#burst) if (worker.idle) this.#submit(worker, this.#generate(worker));
    if (this.#isBehind(credit)) this.#catchUp(connected, nowNs);
  }

  #isBehind(credit: number): boolean {
    const { catchesUp = false, ops, countRemaining, opsPerSecond } = this.#options;
    if (opsPerSecond !== undefined) return credit > MAX_RATE_CREDIT / 2;
    return catchesUp && credit > Math.max(2 * BURST_SHARE, (SAVED_SHARE * countRemaining()) / ops);
  }

  /** A few clients cannot keep the pace with updates, because those are slow and may be sent only during a part of the handovers. */
  #catchUp(connected: readonly NodeClients[], nowNs: number): void {
    // A read may lengthen the log, which a flood must not, and it is wasted during an outage.
    if (this.#awaitsUpdate || this.#floods || this.#written.length === 0) return;
    // One writer of each node stays free for the first update of the next handover.
    const workers = connected
      .filter(({ retryNs }) => nowNs >= retryNs)
      .flatMap(({ readers, writers }) => [...readers, ...writers.slice(1)]);
    for (const worker of workers)
      if (worker.idle)
        this.#submit(worker, { f: 'read', key: worker.random.pick(this.#written), value: null });
  }

  /** Returns the nodes that get the updates, which are the connected ones, or only their leader if that is known. */
  #listUpdated(): NodeClients[] {
    const connected = this.#nodes.filter(({ node }) => !this.#cutOff.includes(node));
    const leaders = connected.filter(({ node }) => !this.#isFollower(node));
    return leaders.length > 0 ? leaders : connected;
  }

  #read(clients: NodeClients): void {
    const { readers, writers, awaitedKey, keys } = clients;
    const first = [...readers, ...writers].find((worker) => worker.idle);
    if (awaitedKey !== undefined && first !== undefined) {
      clients.awaitedKey = undefined;
      this.#submit(first, { f: 'read', key: awaitedKey, value: null }, true);
    }
    // One of several readers stays free for the next awaited read.
    const spare = readers.filter((worker) => worker.idle)[readers.length > 1 ? 1 : 0];
    if (spare !== undefined && keys.length > 0)
      this.#submit(spare, { f: 'read', key: keys.shift() as number, value: null });
  }

  /** Sends one update. A system without a leader may drop it, so an outage gets further ones while clients are left. */
  #probe(connected: readonly NodeClients[], nowNs: number): void {
    const { random, timeoutNs } = this.#options;
    const writers = connected.flatMap((clients) => clients.writers);
    const idle = writers.filter((worker) => worker.idle);
    if (idle.length === 0) return;
    this.#nextUpdateNs =
      nowNs + (this.#awaitsUpdate ? timeoutNs / PROBES_PER_TIMEOUT : 2 * this.#retryNs);
    this.#update(random.pick(idle));
  }

  #startBurst(connected: readonly NodeClients[], nowNs: number): void {
    this.#nextBurstNs = nowNs + BURST_NS;
    this.#pickHotSlots();
    // The next handover may block every client of the burst, so one writer of each node stays out.
    const all = connected.flatMap(({ writers }) => writers.slice(writers.length > 2 ? 1 : 0));
    this.#burst = new Set(this.#options.random.shuffle(all));
  }

  #pickHotSlots(): void {
    const { keys, random } = this.#options;
    this.#hotSlots = Array.from({ length: random.between(1, MAX_HOT_KEYS) }, () =>
      keys.pickSlot(random),
    );
  }

  #generate(worker: Worker): Op | 'wait' | 'done' {
    const { keys, generate } = this.#options;
    return generate(worker, keys.at(worker.random.pick(this.#hotSlots)));
  }

  /** Sends an update that does not depend on a comparison, if the workload has one. */
  #update(worker: Worker): void {
    const isUnsuitable = (op: Op | string): boolean =>
      typeof op === 'object' && (op.f === 'read' || op.f === 'cas');
    let op = this.#generate(worker);
    for (let draws = 1; draws < MAX_DRAWS && isUnsuitable(op); draws++) op = this.#generate(worker);
    this.#submit(worker, op);
  }

  #submit(worker: Worker, op: Op | 'wait' | 'done', isAwaitedRead = false): void {
    if (typeof op !== 'object' || this.#options.countRemaining() <= 0) return;
    this.#recent.set(worker, isAwaitedRead);
    worker.submit(op);
  }
}
