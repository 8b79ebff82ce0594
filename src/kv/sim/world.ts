/**
 * A simulated cluster: its state machines, the messages between them and the client history. It makes no choices of its
 * own; a seeded driver or a step list selects each step. Every step is one input to one state machine, may be recorded,
 * and is followed by the invariant check. The same steps always produce the same state.
 */
import type { Command, NodeId, NodeRef, Op, Outcome, Result } from '../../base/operation.ts';
import { MAX_NODES } from '../../base/node-name.ts';
import { outcomeOfNoResponse } from '../../base/outcomes.ts';
import { random } from '../../base/random.ts';
import { toCommand, toOutcome, type ValueEncoding } from '../codec/translate.ts';
import type { Config, Input, ProtocolEvent } from '../protocols/machine.ts';
import { type Protocol, restoreOptions } from '../protocols/protocol.ts';
import { Host, SENDS_PER_STEP, type HostEnvironment } from './host.ts';
import { Fingerprint } from './fingerprint.ts';
import { InvariantMonitor } from './invariant-monitor.ts';
import { Ledger } from './ledger.ts';
import { NodeClocks } from './node-clocks.ts';
import type { Action, ClockChange, MessageName, Step } from './step.ts';
import {
  type ArmedTimer,
  type Envelope,
  type Failure,
  NULL_WATCHER,
  type Watcher,
  type TraceObserver,
} from './watcher.ts';
import { ELEMENT_BYTES, type WorldConfig } from './world-config.ts';

export interface WorldOptions {
  /** The number of steps between invariant checks. 0 disables the checks and the ghost state. The default is 1. */
  readonly checkEvery?: number;
  /** Whether to check the whole state every time instead of only what changed. It is slower and has the same result. */
  readonly checkAll?: boolean;
  /** Whether to record the client history. The default is true. */
  readonly history?: boolean;
  /** Whether to record the list of steps. */
  readonly record?: boolean;
  /** Receives all events, for tracing. */
  readonly observer?: TraceObserver;
}

export class World implements HostEnvironment {
  readonly protocol: Protocol;
  readonly config: WorldConfig;
  readonly hosts: Host[];
  readonly inFlight = new Map<number, Envelope>();
  readonly ledger: Ledger;
  readonly steps: Step[] = [];
  /** The arguments of all admin commands so far. */
  readonly ordered: (readonly string[])[] = [];
  /** The incarnations that crashed and lost their memory. */
  readonly crashed: NodeRef[] = [];
  /** The states of the running nodes. */
  states: readonly unknown[] = [];
  watcher: Watcher = NULL_WATCHER;
  failure: Failure | undefined;
  /** The current simulated time, in µs. */
  atUs = 0;
  /** The id of the current or most recent step. */
  stepId = 0;
  /** A hash of all steps and responses so far. */
  readonly fingerprint = new Fingerprint();
  readonly observer: TraceObserver | undefined;
  readonly #clocks: NodeClocks;
  /** The invariant monitor, unless invariants are disabled. */
  readonly #monitor: InvariantMonitor | undefined;
  readonly #checkAll: boolean;
  readonly #record: boolean;
  readonly #encodings: readonly ValueEncoding[];
  readonly #responded = new Set<number>();
  readonly #bugs: ReadonlySet<string>;

  constructor(protocol: Protocol, config: WorldConfig, options: WorldOptions = {}) {
    this.protocol = protocol;
    this.config = config;
    this.ledger = new Ledger(options.history);
    const { checkEvery = 1 } = options;
    if (checkEvery > 0) this.#monitor = new InvariantMonitor(protocol, checkEvery, this);
    this.#checkAll = options.checkAll ?? false;
    this.#record = options.record ?? false;
    this.observer = options.observer;
    this.#bugs = new Set(config.bugs);
    this.#clocks = new NodeClocks(config, () => this.atUs);
    this.#encodings = config.keys.map((kind) => ({
      keyPrefix: 'k',
      elementBytes: kind === 'list' ? ELEMENT_BYTES : 0,
      valueBytes: 0,
    }));
    const initialIds = ids(config.nodes);
    this.hosts = initialIds.map((id) => new Host(this, id, initialIds, this.#quiet));
    for (const host of this.hosts) this.#boot(host);
  }

  get #quiet(): boolean {
    return this.#monitor === undefined && this.observer === undefined;
  }

  /** Returns a node's local time in µs. */
  nowUs(node: NodeId): number {
    return this.#clocks.nowUs(node);
  }

  /** Returns the first true time at which a node's clock reads `us`, assuming that its rate stays the same. */
  trueUs(node: NodeId, us: number): number {
    return this.#clocks.trueUs(node, us);
  }

  findSyncedLog(node: NodeId): readonly unknown[] | undefined {
    return this.hosts[node]?.disk.syncedRecords();
  }

  findDamagedIncarnation(node: NodeId): number {
    return this.hosts[node]?.damagedIncarnation ?? 0;
  }

  /** Returns how far a clock has drifted ahead since the start, in µs. */
  clockErrorUs(node: NodeId): number {
    return this.#clocks.errorUs(node);
  }

  // Each of the following methods performs one kind of simulation step. It returns false and has no effect if the step
  // is not enabled.

  /** Sends a client request to a node. The request's id is the id of this step. */
  request(node: NodeId, client: number, op: Op, withinUs: number): boolean {
    const host = this.hosts[node];
    const encoding = this.#getEncoding(op.key);
    if (!host?.up || encoding === undefined) return false;
    if (this.#record) this.#recordStep({ do: 'request', node, client, op, withinUs });
    const id = this.#begin(host);
    const command: Command = toCommand(op, encoding);
    this.ledger.invoke(id, client, node, op, this.atUs);
    this.observer?.requested(node, id, client, command);
    this.#step(host, { kind: 'request', id, command, deadlineUs: this.nowUs(node) + withinUs });
    return true;
  }

  /** Disconnects the client of a request. */
  gone(request: number): boolean {
    const pendingRequest = this.ledger.open.get(request);
    const host = pendingRequest && this.hosts[pendingRequest.node];
    if (!pendingRequest || !host?.up) return false;
    if (this.#record) this.#recordStep({ do: 'gone', request });
    this.#begin(host);
    this.#abandon(request, outcomeOfNoResponse(pendingRequest.op, 'timeout'));
    this.#step(host, { kind: 'gone', id: request });
    return true;
  }

  /** Delivers a message. With `keep`, a duplicate stays in flight. */
  deliver(envelope: Envelope, keep: boolean): boolean {
    const host = this.hosts[envelope.to];
    if (this.findInFlight(envelope) !== envelope || !host?.up) return false;
    if (host.incarnation !== envelope.incarnation) return false;
    if (this.#record) this.#recordStep({ do: 'deliver', keep, ...messageName(envelope) });
    if (!keep) this.inFlight.delete(messageKey(envelope));
    this.#begin(host);
    this.observer?.received(envelope);
    this.#step(host, { kind: 'message', from: envelope.from, message: envelope.message });
    return true;
  }

  /** Drops a message. */
  drop(envelope: Envelope): boolean {
    if (!this.inFlight.delete(messageKey(envelope))) return false;
    if (this.#record) this.#recordStep({ do: 'drop', ...messageName(envelope) });
    this.stepId++;
    this.observer?.lost(envelope);
    return true;
  }

  /** Fires an armed timer even if it is not due yet, because clocks may run fast. */
  fire(armed: ArmedTimer): boolean {
    const host = this.hosts[armed.node] as Host;
    if (host.timers.get(armed.timer) !== armed) return false;
    if (this.#record) this.#recordStep({ do: 'timer', node: armed.node, timer: armed.timer });
    host.timers.delete(armed.timer);
    this.#begin(host);
    this.observer?.timer(armed);
    this.#step(host, { kind: 'timer', timer: armed.timer });
    return true;
  }

  /** Completes the fsync in progress. */
  durable(node: NodeId): boolean {
    const host = this.hosts[node];
    if (!host?.up || host.disk.syncingLsn === host.disk.durableLsn) return false;
    if (this.#record) this.#recordStep({ do: 'durable', node });
    this.#begin(host);
    host.disk.finishSync();
    this.#step(host, { kind: 'durable', lsn: host.disk.durableLsn });
    host.release();
    this.observer?.released(host.id, host.state);
    return true;
  }

  /**
   * Crashes a node's process and closes its client connections. If `synced` is set, only the process is killed, and
   * its recovery finds and syncs the log write in progress. Otherwise the machine loses power.
   */
  crash(node: NodeId, synced = false): boolean {
    const host = this.hosts[node];
    if (!host?.up) return false;
    if (this.#record) this.#recordStep({ do: synced ? 'crash-synced' : 'crash', node });
    this.#begin(host);
    for (const [id, pendingRequest] of this.ledger.open)
      if (pendingRequest.node === node)
        this.#abandon(id, outcomeOfNoResponse(pendingRequest.op, 'connection lost'));
    this.crashed.push({ id: node, inc: host.incarnation });
    this.observer?.crashed(node);
    host.up = false;
    if (!synced) host.disk.losePower();
    else if (this.#bugs.has('unsynced-log')) host.disk.keepInPageCache();
    else host.disk.finishSync();
    host.dropVolatileState();
    this.#refresh();
    this.#check(host.state);
    return true;
  }

  /** Restarts a node as a later incarnation with its durable log, or with a new disk if `empty` is set. */
  restart(node: NodeId, empty = false): boolean {
    const host = this.hosts[node];
    if (!host || host.up) return false;
    if (this.#record) this.#recordStep({ do: empty ? 'restart-empty' : 'restart', node });
    this.#begin(host);
    if (empty) {
      host.disk.wipe();
      this.#markDamaged(host);
    }
    try {
      this.#boot(host);
    } catch (error) {
      // A bug may have left a log that the protocol cannot replay.
      this.#crashed(error);
      return true;
    }
    this.#check(host.state);
    return true;
  }

  backUp(node: NodeId): boolean {
    const host = this.hosts[node];
    if (host === undefined) return false;
    if (this.#record) this.#recordStep({ do: 'back-up', node });
    this.#begin(host);
    host.disk.backUp();
    return true;
  }

  /** Rolls back the log of a stopped node. Returns the number of entries that it loses, or undefined if it is running. */
  damage(action: Extract<Action, { do: 'back-up' | 'restore' | 'truncate' }>): number | undefined {
    const host = this.hosts[action.node];
    if (!host || host.up) return undefined;
    if (this.#record) this.#recordStep(action);
    this.#begin(host);
    this.#markDamaged(host);
    return action.do === 'truncate' ? host.disk.truncate(action.percent) : host.disk.restore();
  }

  #markDamaged(host: Host): void {
    host.damagedIncarnation = host.incarnation;
    this.#monitor?.event(host.id, { type: 'damage' });
  }

  /** Sends an admin command, in the protocol's syntax. */
  admin(node: NodeId, words: readonly string[]): boolean {
    const host = this.hosts[node];
    const command: unknown = this.protocol.admin?.(words);
    if (!host?.up || command === undefined) return false;
    if (this.#record) this.#recordStep({ do: 'admin', node, words });
    this.ordered.push(words);
    const id = this.#begin(host);
    this.#step(host, { kind: 'admin', id, command });
    return true;
  }

  /** Boots a new node with the next id and an empty disk. It knows all other nodes, but they do not know it. */
  add(): boolean {
    if (this.hosts.length >= MAX_NODES) return false;
    if (this.#record) this.#recordStep({ do: 'add', node: this.hosts.length });
    const members = ids(this.hosts.length + 1);
    const host = new Host(this, this.hosts.length, members, this.#quiet);
    this.hosts.push(host);
    this.#begin(host);
    this.#boot(host);
    this.#check(host.state);
    return true;
  }

  /** Applies a `ClockChange` to a node's clock and reschedules its timers. */
  clock(node: NodeId, change: ClockChange, by: number): boolean {
    const host = this.hosts[node];
    if (host === undefined) return false;
    if (this.#record) this.#recordStep({ do: 'clock', node, change, by });
    this.#begin(host);
    this.#clocks.change(node, change, by);
    this.#monitor?.touchAll();
    host.rearm();
    return true;
  }

  /** Returns the in-flight message with this name, if there is one. */
  findInFlight(name: MessageName): Envelope | undefined {
    return this.inFlight.get(messageKey(name));
  }

  // The simulated nodes call the following methods to perform their effects.

  envelope(from: Host, to: NodeId, nth: number, message: unknown): Envelope {
    const incarnation = this.hosts[to]?.incarnation || FIRST_INCARNATION;
    return { cause: this.stepId, to, nth, from: from.ref, incarnation, message, copies: 0 };
  }

  post(envelope: Envelope): void {
    this.inFlight.set(messageKey(envelope), envelope);
    this.#monitor?.sent(envelope.message);
    this.observer?.sent(envelope);
    this.watcher.sent(envelope);
  }

  respond(id: number, result: Result): void {
    const op = this.ledger.getOp(id);
    const encoding = op && this.#getEncoding(op.key);
    if (op && encoding) {
      this.observer?.replied(this.ledger.open.get(id)?.node ?? 0, id, result);
      this.#complete(id, toOutcome(op, result, encoding));
      if (this.#monitor !== undefined) this.#responded.add(id);
    } else if (this.#responded.has(id))
      this.#fail('answer', 'one answer', `request ${id} received two responses`);
    else this.watcher.ordered(id, result);
  }

  onEvent(node: NodeId, event: ProtocolEvent): void {
    this.watcher.event(node, event);
    this.observer?.event(node, event);
    this.#monitor?.event(node, event);
  }

  /** Checks all invariants now, and returns the first failure of the run. */
  check(): Failure | undefined {
    const violation = this.failure === undefined ? this.#monitor?.all() : undefined;
    return violation === undefined
      ? this.failure
      : this.#fail('invariant', violation.name, violation.message);
  }

  #complete(id: number, outcome: Outcome): void {
    const pendingRequest = this.ledger.open.get(id);
    if (pendingRequest === undefined || !this.ledger.complete(id, outcome, this.atUs)) return;
    this.fingerprint.addText(outcome.type === 'ok' ? JSON.stringify(outcome) : outcome.error);
    this.watcher.responded(id, outcome);
  }

  #abandon(id: number, outcome: Outcome): void {
    const node = this.ledger.open.get(id)?.node;
    if (node !== undefined) this.observer?.abandoned(node, id, outcome);
    this.#complete(id, outcome);
  }

  #recordStep(action: Action): void {
    this.steps.push({ ...action, id: this.stepId + 1, atUs: this.atUs });
  }

  #begin(host: Host): number {
    host.begin();
    this.fingerprint.add(host.id, this.atUs);
    return ++this.stepId;
  }

  #step(host: Host, input: Input<unknown, unknown>): void {
    try {
      this.protocol.machine.step(host.state, input, this.#stepUs(host), host);
      if (host.wantsReincarnation) this.#reincarnate(host);
    } catch (error) {
      this.#crashed(error);
    }
    if (host.disk.startSync()) this.watcher.syncing(host.id);
    this.observer?.stepped(host.id, host.state);
    if (this.#monitor !== undefined) markTouched(this.#monitor, input);
    this.#check(host.state);
  }

  /**
   * Returns the local time for a node's step. With the injected bug `cached-clock` (M34), it returns the time of the
   * previous step.
   */
  #stepUs(host: Host): number {
    const nowUs = this.nowUs(host.id);
    if (!this.#bugs.has('cached-clock')) return nowUs;
    const cachedUs = host.cachedUs ?? nowUs;
    host.cachedUs = nowUs;
    return cachedUs;
  }

  #check(state: unknown): void {
    if (this.#monitor === undefined || this.failure !== undefined) return;
    if (this.#checkAll) this.#monitor.touchAll();
    const violation = this.#monitor.afterStep(this.stepId, state);
    if (violation !== undefined) this.#fail('invariant', violation.name, violation.message);
  }

  #boot(host: Host, former?: unknown): void {
    host.startIncarnation(this.#nextIncarnation(host));
    const config: Config = {
      self: host.id,
      members: host.members,
      acceptors: ids(this.config.acceptors ?? this.config.nodes),
      timing: this.config.timing,
      options: restoreOptions(
        this.protocol,
        this.config.options,
        this.config.revision ?? this.protocol.revision,
      ),
      ...(this.config.mode !== undefined && { mode: this.config.mode }),
      bugs: this.#bugs,
      seed: this.config.seed === null ? undefined : deriveSeed(this.config.seed, host),
    };
    const boot = { incarnation: host.incarnation, records: host.disk.records(), former };
    this.observer?.booted(host.id, host.incarnation);
    host.state = this.protocol.machine.init(config, boot, this.nowUs(host.id), host);
    this.observer?.stepped(host.id, host.state);
    this.#refresh();
    if (!host.disk.startSync()) return;
    if (host.incarnation === FIRST_INCARNATION) this.#endFirstBoot(host);
    else this.watcher.syncing(host.id);
  }

  #nextIncarnation(host: Host): number {
    const first = host.incarnation === 0 && host.id < this.config.nodes;
    if (first || this.config.wallMs === undefined) return host.incarnation + 1;
    const wallMs = this.#clocks.wallMs(host.id);
    return Math.max(host.incarnation + 1, Math.floor(wallMs));
  }

  #getEncoding(key: number): ValueEncoding | undefined {
    return this.config.wire ?? this.#encodings[key];
  }

  /** Completes a node's first boot by syncing its first log record. The node sends nothing before then. */
  #endFirstBoot(host: Host): void {
    host.disk.finishSync();
    const durable = { kind: 'durable', lsn: host.disk.durableLsn } as const;
    this.protocol.machine.step(host.state, durable, this.nowUs(host.id), host);
    host.release();
    this.observer?.stepped(host.id, host.state);
  }

  /** Starts a node's next incarnation within the same process, after syncing its whole log. */
  #reincarnate(host: Host): void {
    host.disk.syncAll();
    host.release();
    host.dropVolatileState();
    this.#boot(host, host.state);
  }

  #refresh(): void {
    this.states = this.hosts.filter((h) => h.up).map((h) => h.state);
    this.#monitor?.touchAll();
  }

  #crashed(thrown: unknown): void {
    const { name, message } = thrown instanceof Error ? thrown : new Error(String(thrown));
    this.failure ??= { kind: 'crash', name, message, step: this.stepId, thrown };
  }

  #fail(kind: Failure['kind'], name: string, message: string): Failure {
    this.failure ??= { kind, name, message, step: this.stepId };
    return this.failure;
  }
}

/** The incarnation of a first boot. It is known in advance, so nodes can send to others that have not booted yet. */
const FIRST_INCARNATION = 1;

function ids(count: number): NodeId[] {
  return Array.from({ length: count }, (_, id) => id);
}

/** Reports the key that an input concerns to the invariant monitor. An admin command may affect every key. */
function markTouched(monitor: InvariantMonitor, input: Input<unknown, unknown>): void {
  if (input.kind === 'admin') monitor.touchAll();
  const payload =
    input.kind === 'request' ? input.command : input.kind === 'message' && input.message;
  const { key } = (payload || NO_KEY) as { readonly key?: string };
  if (key !== undefined) monitor.touchKey(key);
}

const NO_KEY = {};

/** Packs a message name into a number for use as a map key. */
function messageKey(m: MessageName): number {
  return (m.cause * 64 + m.to) * SENDS_PER_STEP + m.nth;
}

function messageName(m: MessageName): MessageName {
  return { cause: m.cause, to: m.to, nth: m.nth };
}

function deriveSeed(seed: number, host: Host): number {
  return random(seed).split(`machine ${host.id}.${host.incarnation}`).next();
}
