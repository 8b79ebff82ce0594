/**
 * The host of a state machine, which provides it with sockets, a clock, timers and a disk.
 *
 * Each iteration of the event loop processes one batch. Inputs are applied in small groups while sockets are read. In
 * the check phase, the state machine receives the remaining inputs and then the due timers, and its effects are flushed:
 * one write per peer and client, and one group commit for the disk. After a process pause, everything that waited in
 * the sockets is therefore read before any timer fires.
 */
import { copyBytes } from '../../base/memory.ts';
import { failure } from '../protocols/results.ts';
import { nodeStatus } from '../protocols/status.ts';
import { getRandomValues } from 'node:crypto';
import { join } from 'node:path';
import { Clock } from '../../base/clock.ts';
import { nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeName, NodeRef, Result } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Config, Effects, Input, ProtocolEvent, TimerOwner } from '../protocols/machine.ts';
import { type Protocol, scaledTiming } from '../protocols/protocol.ts';
import { seedKeyTables } from '../table/key-table.ts';
import type { IncarnationStart } from '../trace/machine-trace.ts';
import type { Reply } from '../../harness/wire/resp.ts';
import { AdminCommands } from './admin-commands.ts';
import { afterRead } from './after-read.ts';
import { Alarm } from './alarm.ts';
import type { Replica } from './host-command.ts';
import { handleHostCommand } from './client-commands.ts';
import { ClientServer } from './client-server.ts';
import type { ClientSession } from './client-session.ts';
import { FaultPoints } from './fault-points.ts';
import { DeferredEffects } from './deferred-effects.ts';
import { FIRST_INCARNATION, type Owner, storeIncarnation } from './identity.ts';
import type { HostOptions } from './host-options.ts';
import { GROUP_SIZE, listKeys, type QueuedInput } from './input-group.ts';
import type { Log, Verbosity } from './log.ts';
import { MachineCodec } from './machine-codec.ts';
import { PeerLinks } from './peer-links.ts';
import { ReplicaTrace } from './replica-trace.ts';
import { ProcessStatus, type ReplicaStatus } from './status.ts';
import { Storage } from './storage.ts';
import { Timers } from './timers.ts';

export class ReplicaHost implements Effects<unknown, unknown>, Replica {
  readonly #options: HostOptions;
  readonly #protocol: Protocol;
  readonly #log: Log;
  /**
   * The replica's local clock. It is based on `performance.now()`, which reads the monotonic clock on every call in
   * about 46 ns.
   */
  readonly #clock = new Clock(() => performance.now() * 1000, 0, Date.now);
  readonly #faults: FaultPoints | undefined;
  readonly #timers = new Timers();
  readonly #deferred = new DeferredEffects();
  readonly #links: PeerLinks;
  readonly #clients: ClientServer;
  readonly #process = new ProcessStatus();
  readonly #config: Config;
  readonly #adminCommands = new AdminCommands();
  readonly #alarm = new Alarm(() => this.#wake());
  readonly #codec: MachineCodec;
  #storage!: Storage;
  #state: unknown;
  #diskError: Error | undefined;
  /**
   * The time at the end of the previous batch, which the injected bug `cached-clock` (M34) uses instead of the current
   * time.
   */
  #cachedUs: number | undefined;
  #self: NodeRef;
  #nowUs = 0;
  #inputs: QueuedInput[] = [];
  #batchScheduled = false;
  /** Whether the state machine is running. A response may submit another request, which must wait for the step to end. */
  #isStepping = false;
  #phase: 'starting' | 'running' | 'reborn' | 'stopped' = 'starting';
  /** The active trace, or undefined if tracing is off, in which case it adds no overhead. */
  #trace: ReplicaTrace | undefined;

  private constructor(options: HostOptions) {
    this.#options = options;
    this.#protocol = options.protocol;
    this.#codec = new MachineCodec(options.protocol);
    this.#log = options.log;
    this.#self = options.self;
    this.#config = {
      self: options.self.id,
      members: [options.self.id, ...options.peers.keys()].toSorted((a, b) => a - b),
      ...(options.acceptors && { acceptors: options.acceptors }),
      timing: scaledTiming(options.protocol, options.timeScale),
      options: options.options,
      ...(options.mode !== undefined && { mode: options.mode }),
      ...(options.machine && { machine: options.machine }),
      bugs: options.bugs,
      seed: options.seed,
    };
    this.#faults = options.faultPoints === true ? this.#faultPoints() : undefined;
    this.#links = new PeerLinks({
      identity: { cluster: options.cluster, self: options.self, secret: options.secret },
      listen: options.peerListen,
      peers: options.peers,
      timeScale: options.timeScale,
      log: options.log,
      onFrame: (from, kind, bytes, start, end) => this.#onFrame(from, kind, bytes, start, end),
    });
    this.#clients = new ClientServer({
      keyViews: options.protocol.prefetch !== undefined,
      onRequest: (request) => this.#enqueue(request),
      onGone: (id) => this.#enqueue({ kind: 'gone', id }),
      handleHostCommand: (session, name, args) => handleHostCommand(this, session, name, args),
      wake: () => this.#wake(),
    });
  }

  /**
   * Opens the disk and sockets and boots the state machine. Throws a `UserError` for problems that the user can fix.
   */
  static async start(options: HostOptions): Promise<ReplicaHost> {
    const [k0 = 0, k1 = 0] = getRandomValues(new Int32Array(2));
    seedKeyTables(k0, k1);
    const host = new ReplicaHost(options);
    try {
      await host.#open();
    } catch (error) {
      await host.stop();
      throw error;
    }
    return host;
  }

  /** Stops listening, closes all connections and syncs the log. */
  async stop(): Promise<void> {
    this.#phase = 'stopped';
    this.#alarm.clear();
    this.#faults?.close();
    this.#process.close();
    this.#endTrace();
    await Promise.all([this.#links.close(), this.#clients.close()]);
    // The storage is absent if the log could not be opened.
    await (this.#storage as Storage | undefined)?.close();
  }

  // The following methods implement the `Replica` interface, which client commands use.

  get port(): number | undefined {
    return this.#clients.port;
  }

  get peerPort(): number | undefined {
    return this.#links.port;
  }

  sessions(): readonly ClientSession[] {
    return this.#clients.sessions;
  }

  get cluster(): string {
    return this.#options.cluster;
  }

  get name(): NodeName {
    return nodeName(this.#self.id);
  }

  status(): ReplicaStatus {
    const machine = nodeStatus(this.#protocol.machine.status(this.#state, this.#clock.nowUs()));
    return {
      ...machine,
      counters: {
        ...machine.counters,
        ...this.#links.counters,
        ...this.#clients.counters,
        syncs: this.#storage.syncs,
      },
      name: nodeName(this.#self.id),
      protocol: this.#protocol.name,
      ...this.#process.now(),
      clients: this.#clients.sessions.length,
      links: this.#links.up().map(({ peer, roundTripUs }) => ({
        peer: nodeName(peer.id),
        incarnation: peer.inc,
        roundTripUs: roundTripUs ?? null,
      })),
    };
  }

  peek(key: string): { value: Uint8Array | null; ts: string; state: string } {
    return this.#protocol.peek(this.#state, key);
  }

  fault(words: readonly string[]): Promise<Reply> | undefined {
    return this.#faults?.execute(words);
  }

  setVerbosity(verbosity: Verbosity): void {
    this.#log.verbosity = verbosity;
  }

  /** Starts or stops tracing and returns the path of the trace file. Throws file system errors. */
  setTrace(on: boolean): string {
    const path = this.#options.tracePath ?? join(this.#options.dataDir, 'trace.jsonl');
    if (on && this.#trace === undefined) {
      this.#openTrace(path);
      // A node between incarnations starts its trace when it boots.
      if (this.#phase === 'running') this.#traceFromCurrentState();
    }
    if (!on) this.#endTrace();
    return this.#options.traceName ?? path;
  }

  get adminHelp(): readonly string[] {
    return this.#protocol.adminHelp ?? [];
  }

  admin(words: readonly string[]): Promise<Reply> | undefined {
    const command: unknown = this.#protocol.admin?.(words);
    if (command === undefined) return undefined;
    const { id, reply } = this.#adminCommands.add(command);
    this.#enqueue({ kind: 'admin', id, command });
    return reply;
  }

  // The following methods implement `Effects`, through which the state machine acts.

  /** Whether the state machine may skip events other than those that are always logged. */
  get quiet(): boolean {
    return this.#log.verbosity === 0 && this.#trace === undefined;
  }

  send(to: NodeId, message: unknown, position?: number): void {
    this.#trace?.machine.send(to, message, position);
    const requiredLsn = position ?? this.#storage.lastLsn;
    const { buffer, length } = this.#codec.frame(message);
    if (this.#log.verbosity === 2)
      this.#log.trace('send', { to: nodeName(to), message: this.#protocol.show(message) });
    if (requiredLsn > this.#storage.durableLsn)
      this.#deferred.deferFrame(to, requiredLsn, copyBytes(buffer, 0, length));
    else this.#links.send(to, buffer, 0, length);
  }

  reply(id: number, result: Result, position?: number): void {
    this.#trace?.machine.reply(id, result, position);
    const requiredLsn = position ?? this.#storage.lastLsn;
    if (requiredLsn > this.#storage.durableLsn) this.#deferred.deferReply(id, requiredLsn, result);
    else this.#replyNow(id, result);
  }

  append(record: unknown): number {
    this.#trace?.machine.append(record);
    return this.#storage.append(this.#codec.record(record));
  }

  checkpoint(records: readonly unknown[]): number {
    this.#trace?.machine.checkpoint(records);
    return this.#storage.checkpoint(records.map((record) => copyBytes(this.#codec.record(record))));
  }

  setTimer(id: string, inUs: number): void {
    this.#trace?.machine.setTimer(id, inUs);
    this.#timers.set(id, this.#nowUs + inUs);
  }

  cancelTimer(id: string): void {
    this.#trace?.machine.cancelTimer(id);
    this.#timers.cancel(id);
  }

  setTimerOf(owner: TimerOwner, inUs: number): void {
    this.#trace?.machine.setTimer(owner.timerId, inUs);
    this.#timers.setOwned(owner, this.#nowUs + inUs);
  }

  cancelTimerOf(owner: TimerOwner): void {
    this.#trace?.machine.cancelTimer(owner.timerId);
    this.#timers.cancelOwned(owner);
  }

  event(event: ProtocolEvent): void {
    this.#trace?.machine.event(event);
    const line = this.#protocol.notice?.(event);
    if (line !== undefined) this.#log.info(line);
    if (this.#log.verbosity > 0)
      this.#log.debug(`machine ${event.type}`, { ...event, type: undefined });
  }

  reborn(): void {
    this.#trace?.machine.reborn();
    if (this.#phase !== 'running') return;
    this.#phase = 'reborn';
    this.#reincarnate().catch((error: unknown) => this.#options.onFatal(error as Error));
  }

  // The following methods start the host and run its event loop.

  async #open(): Promise<void> {
    const { dataDir, listen, socket, listener } = this.#options;
    const { storage, records, cutBytes } = await Storage.open(dataDir, {
      onDurable: (lsn) => this.#onDurable(lsn),
      onFailure: (error) => {
        this.#diskError = error;
        this.#options.onFatal(error);
      },
      ...(this.#faults && { openFile: this.#faults.disk.open }),
      log: this.#options.records,
    });
    this.#storage = storage;
    if (cutBytes > 0) this.#log.warn('truncated a torn log tail', { bytes: cutBytes });
    if (this.#options.tracePath !== undefined) this.#openTrace(this.#options.tracePath);
    this.#boot(records);
    // Links are opened last so that no message is sent before everything else has started.
    if (listen !== undefined) await this.#clients.listen(listen);
    if (socket !== undefined) await this.#clients.listenOnSocket(socket, listener);
    if (this.#self.inc === FIRST_INCARNATION) await this.#endFirstBoot();
    await this.#links.open();
  }

  /** Stores this node's identity once its first record is durable (see `identity.ts`). */
  async #endFirstBoot(): Promise<void> {
    await this.#storage.reload();
    if (this.#diskError !== undefined) throw this.#diskError;
    await storeIncarnation(this.#options.dataDir, this.#owner, FIRST_INCARNATION);
  }

  #boot(records: readonly Uint8Array[], former?: unknown): void {
    const decodedRecords = records.map((bytes) => this.#decodeRecord(bytes));
    this.#nowUs = this.#clock.nowUs();
    this.#phase = 'running';
    this.#traceIncarnation({ records, reborn: former !== undefined });
    this.#state = this.#protocol.machine.init(
      this.#config,
      { incarnation: this.#self.inc, records: decodedRecords, former },
      this.#nowUs,
      this,
    );
    this.#trace?.machine.end(this.#state);
    this.#wake();
  }

  #openTrace(path: string): void {
    this.#trace = new ReplicaTrace(this.#protocol, this.#self.id, path, (reason) => {
      this.#log.warn('tracing stopped', { path, why: reason });
      this.#trace = undefined;
    });
  }

  #traceIncarnation(from: Pick<IncarnationStart, 'records' | 'state' | 'reborn'>): void {
    this.#trace?.machine.begin({
      config: this.#config,
      incarnation: this.#self.inc,
      nowUs: this.#nowUs,
      lsn: this.#storage.lastLsn,
      ...from,
    });
  }

  /** Starts a trace in the middle of an incarnation, from the current state. */
  #traceFromCurrentState(): void {
    this.#traceIncarnation({ state: this.#protocol.machine.save(this.#state) });
    this.#trace?.machine.end(this.#state);
  }

  #endTrace(): void {
    this.#trace?.close();
    this.#trace = undefined;
  }

  #faultPoints(): FaultPoints {
    return new FaultPoints({
      clock: this.#clock,
      probe: () => this.#storage.probe(),
      onClock: () => {
        this.#alarm.clear();
        this.#wake();
      },
    });
  }

  #onFrame(from: NodeRef, kind: number, bytes: Uint8Array, start: number, end: number): boolean {
    const message = this.#codec.message(kind, bytes, start, end);
    if (message === undefined) return false;
    if (this.#log.verbosity === 2)
      this.#log.trace('receive', {
        from: nodeName(from.id),
        message: this.#protocol.show(message),
      });
    this.#enqueue({ kind: 'message', from, message });
    return true;
  }

  #onDurable(lsn: number): void {
    this.#deferred.release(
      lsn,
      (to, frame) => this.#links.send(to, frame, 0, frame.length),
      (id, result) => this.#replyNow(id, result),
    );
    this.#enqueue({ kind: 'durable', lsn });
  }

  #enqueue(input: QueuedInput): void {
    this.#inputs.push(input);
    if (!this.#batchScheduled) this.#wake();
    if (this.#inputs.length >= GROUP_SIZE && !this.#isStepping && this.#phase === 'running')
      this.#applyInputs();
  }

  /** Schedules the next batch for the event loop's check phase, after the sockets have been read. */
  #wake(): void {
    if (this.#batchScheduled) return;
    this.#batchScheduled = true;
    afterRead(() => this.#processBatch());
  }

  #processBatch(): void {
    this.#batchScheduled = false;
    if (this.#phase === 'stopped') return;
    if (this.#phase === 'running') this.#step();
    this.#storage.flush();
    this.#links.flush();
    this.#clients.flush();
    this.#trace?.flush();
  }

  /** The clock is read after the inputs have arrived, so that a lease is never checked against an earlier time. */
  #applyInputs(): void {
    const inputs = this.#inputs;
    this.#inputs = [];
    const nowUs = (this.#nowUs = this.#cachedUs ?? this.#clock.nowUs());
    const deadlineUs = nowUs + Math.round(this.#options.opTimeoutMs * 1000);
    if (inputs.length > 1) this.#protocol.prefetch?.(this.#state, listKeys(inputs));
    for (const input of inputs) {
      if (input.kind === 'request') input.deadlineUs = deadlineUs;
      this.#applyInput(input, nowUs);
      if (this.#phase !== 'running') return;
    }
  }

  #step(): void {
    this.#applyInputs();
    if (this.#phase !== 'running') return;
    const nowUs = this.#nowUs;
    const timers = this.#timers;
    for (let timer = timers.takeDue(nowUs); timer !== undefined; timer = timers.takeDue(nowUs)) {
      this.#applyInput({ kind: 'timer', timer }, nowUs);
      if (this.#phase !== 'running') return;
    }
    const nextUs = timers.next();
    if (nextUs !== undefined) this.#alarm.set(nextUs, () => this.#clock.trueMs(nextUs - nowUs));
    if (this.#config.bugs.has('cached-clock')) this.#cachedUs = this.#clock.nowUs();
  }

  #applyInput(input: Input<unknown, unknown>, nowUs: number): void {
    this.#trace?.machine.input(input, nowUs);
    this.#isStepping = true;
    this.#protocol.machine.step(this.#state, input, nowUs, this);
    this.#isStepping = false;
    this.#trace?.machine.end(this.#state);
  }

  #decodeRecord(bytes: Uint8Array): unknown {
    const record = this.#codec.readRecord(bytes);
    if (record !== undefined) return record;
    throw new UserError(
      `the log in ${this.#options.dataDir} contains records that are not valid for ${this.#protocol.name}`,
      'It was written by another protocol or version. Choose another directory with --data.',
    );
  }

  #replyNow(id: number, result: Result): void {
    if (id > 0) return this.#clients.reply(id, result);
    this.#adminCommands.complete(id, result);
  }

  get #owner(): Owner {
    const { cluster, protocol } = this.#options;
    return { id: this.#self.id, cluster, protocol: protocol.name };
  }

  /**
   * Starts a new incarnation after removal from the view. In-flight operations fail as indeterminate, a higher
   * incarnation is stored, all links are closed, and the state machine boots from its log. Pending admin commands are
   * resubmitted.
   */
  async #reincarnate(): Promise<void> {
    this.#timers.clear();
    this.#deferred.dropFrames();
    this.#clients.replyAll(failure('UNKNOWN', 'this replica was removed from the view'));
    this.#wake();
    const records = await this.#storage.reload();
    const { dataDir } = this.#options;
    const incarnation = Math.max(this.#self.inc + 1, Math.floor(this.#clock.wallMs()));
    this.#faults?.disk.beforeWrite(dataDir);
    await storeIncarnation(dataDir, this.#owner, incarnation);
    if (this.#phase !== 'reborn') return;
    this.#self = { id: this.#self.id, inc: incarnation };
    this.#inputs = this.#inputs.filter(
      (input) => input.kind === 'request' || input.kind === 'gone',
    );
    this.#links.reidentify(this.#self);
    this.#log.info('new incarnation', { incarnation });
    this.#boot(records, this.#state);
    for (const [id, command] of this.#adminCommands.waiting)
      this.#enqueue({ kind: 'admin', id, command });
  }
}
