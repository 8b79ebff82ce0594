/**
 * Runs a simulated cluster in virtual time. Messages arrive when the network schedules them, timers fire when they are
 * due, fsyncs take time, and a stalled node processes nothing until it resumes.
 */
import { EventQueue } from '../../base/event-queue.ts';
import type { NodeId } from '../../base/operation.ts';
import { Core, type CpuCosts } from './core.ts';
import type { NetworkModel } from './network.ts';
import type { ArmedTimer, Envelope, Watcher } from './watcher.ts';
import type { World } from './world.ts';

/** A scheduled event: a message, a timer or a callback. */
export type ScheduledEvent = Envelope | ArmedTimer | (() => void);

/** The default duration of an fsync, in µs. */
const FSYNC_US = 500;

export class Driver<N extends NetworkModel = NetworkModel> implements Watcher {
  readonly world: World;
  readonly network: N;
  /** The core of each initial node. Without a cost model there are none, and steps take no time. */
  readonly cores: readonly Core[];
  /** The number of messages delivered. */
  delivered = 0;
  /**
   * Called for every response to a client, within the step that produced it. The callback must not start another
   * simulation step.
   */
  responded: Watcher['responded'] = () => {};
  /** Called for every response to an admin command. The callback must not start another simulation step. */
  ordered: Watcher['ordered'] = () => {};
  /** Called for every protocol event. The callback must not start another simulation step. */
  event: Watcher['event'] = () => {};
  /** Called after the step in which a message was delivered. */
  received: (envelope: Envelope) => void = () => {};
  /**
   * Called when a node starts an fsync. A handler that overrides the default must call `world.durable` when the fsync
   * completes.
   */
  syncing: Watcher['syncing'];
  readonly #queue = new EventQueue<ScheduledEvent>();
  readonly #lost: Envelope[] = [];
  /** The delayed messages and their release times. */
  readonly #delayed = new Map<Envelope, number>();
  readonly #stalledUntil: number[];
  /** The events queued for each node that is stalled indefinitely. */
  readonly #waiting = new Map<NodeId, ScheduledEvent[]>();

  /**
   * Attaches the driver to a simulated cluster and its network. `fsyncUs` returns the duration of the next fsync, in
   * µs. `costs` enables the cost model.
   */
  constructor(world: World, network: N, fsyncUs = (): number => FSYNC_US, costs?: CpuCosts) {
    this.world = world;
    this.cores = costs === undefined ? [] : world.hosts.map(() => new Core(costs, this));
    this.syncing = (node) => this.at(world.atUs + fsyncUs(), () => world.durable(node));
    this.network = network;
    this.#stalledUntil = world.hosts.map(() => 0);
    world.watcher = this;
    this.#adopt();
  }

  /** Schedules the messages, timers and fsyncs that were already pending when the driver was attached. */
  #adopt(): void {
    for (const envelope of this.world.inFlight.values()) {
      envelope.copies = 0;
      this.sent(envelope);
    }
    for (const host of this.world.hosts) {
      for (const armed of host.timers.values()) this.armed(armed);
      if (host.disk.syncingLsn > host.disk.durableLsn) this.syncing(host.id);
    }
  }

  sent(envelope: Envelope): void {
    const core = this.cores[envelope.from.id];
    core?.send(envelope.message);
    const atUs = core?.nowUs ?? this.world.atUs;
    const first = this.network.arrival(envelope.from.id, envelope.to, atUs, envelope.message);
    if (first === undefined) {
      this.#lost.push(envelope);
      return;
    }
    envelope.copies = 1;
    this.#queue.push(first, envelope);
    const second = this.network.repeatArrival?.(envelope.from.id, envelope.to, atUs);
    if (second === undefined) return;
    envelope.copies = 2;
    this.#queue.push(second, envelope);
  }

  armed(armed: ArmedTimer): void {
    this.#queue.push(Math.max(armed.dueUs, this.world.atUs), armed);
  }

  /** Delays an in-flight message until at least `untilUs`. */
  delay(envelope: Envelope, untilUs: number): void {
    this.#delayed.set(envelope, untilUs);
  }

  /** Schedules a callback at virtual time `us`. The callback may take a simulation step. */
  at(us: number, callback: () => void): void {
    this.#queue.push(us, callback);
  }

  /** Stops delivering messages and timers to a node until `untilUs`, or until `resume` if that is `Infinity`. */
  stall(node: NodeId, untilUs: number): void {
    this.#stalledUntil[node] = Math.max(untilUs, this.#stalledUntil[node] ?? 0);
  }

  /** Resumes a stalled node. It receives its queued messages before its timers. */
  resume(node: NodeId): void {
    this.#stalledUntil[node] = 0;
    const queuedEvents = this.#waiting.get(node) ?? [];
    this.#waiting.delete(node);
    const timers = queuedEvents.filter(
      (scheduled): scheduled is ArmedTimer => 'timer' in scheduled,
    );
    for (const scheduled of queuedEvents)
      if (!('timer' in scheduled)) this.#queue.push(this.world.atUs, scheduled);
    for (const timer of timers) this.#queue.push(this.world.atUs, timer);
  }

  /** Runs a callback as soon as the node is not stalled. */
  whenRunning(node: NodeId, callback: () => void): void {
    if (!this.#isStalled(node)) callback();
    else this.#wait(node, callback);
  }

  #isStalled(node: NodeId): boolean {
    return (this.#stalledUntil[node] ?? 0) > this.world.atUs;
  }

  #wait(node: NodeId, scheduled: ScheduledEvent): void {
    const untilUs = this.#stalledUntil[node] as number;
    if (untilUs !== Infinity) return this.#queue.push(untilUs, scheduled);
    this.#waiting.getOrInsertComputed(node, (): ScheduledEvent[] => []).push(scheduled);
  }

  /** Runs the next scheduled event. Returns false if the queue is empty. */
  step(): boolean {
    const dueUs = this.#queue.nextUs();
    const scheduled = this.#queue.pop();
    if (scheduled === undefined) return false;
    this.#dispatch(scheduled, dueUs);
    while (this.#lost.length > 0) this.world.drop(this.#lost.pop() as Envelope);
    return true;
  }

  /** The event that `step` runs next, or undefined if the queue is empty. */
  get next(): ScheduledEvent | undefined {
    return this.#queue.first;
  }

  /** The time of the next event in µs, or `Infinity` if the queue is empty. */
  get nextUs(): number {
    return this.#queue.nextUs();
  }

  /**
   * Runs the simulation until time `untilUs`, a failure or an empty queue, or until `stop()` returns true. `stop` is
   * called before every step.
   */
  run(untilUs: number, stop: () => boolean): void {
    const { world } = this;
    while (world.failure === undefined && !stop()) {
      const next = this.#queue.nextUs();
      if (next > untilUs) {
        world.atUs = Math.max(world.atUs, Number.isFinite(untilUs) ? untilUs : world.atUs);
        return;
      }
      this.step();
    }
  }

  #dispatch(scheduled: ScheduledEvent, dueUs: number): void {
    const { world } = this;
    world.atUs = Math.max(world.atUs, dueUs);
    if (typeof scheduled === 'function') {
      scheduled();
      return;
    }
    const node = 'timer' in scheduled ? scheduled.node : scheduled.to;
    const core = this.cores[node];
    if (core === undefined) this.#process(node, scheduled);
    else core.submit(() => this.#process(node, scheduled));
  }

  #process(node: NodeId, scheduled: Envelope | ArmedTimer): void {
    const { world } = this;
    if (this.#isStalled(node)) this.#wait(node, scheduled);
    else if ('timer' in scheduled) world.fire(scheduled);
    else this.#deliver(scheduled);
  }

  #deliver(envelope: Envelope): void {
    const releaseUs = this.#delayed.size === 0 ? undefined : this.#delayed.get(envelope);
    this.#delayed.delete(envelope);
    if (releaseUs !== undefined && releaseUs > this.world.atUs)
      return this.#queue.push(releaseUs, envelope);
    const isDeliverable = this.network.passes?.(envelope.from.id, envelope.to) !== false;
    if (isDeliverable) this.cores[envelope.to]?.receive(envelope.message);
    if (!isDeliverable || !this.world.deliver(envelope, --envelope.copies > 0))
      return void this.world.drop(envelope);
    this.delivered++;
    this.received(envelope);
  }
}
