/**
 * Runs a world in virtual time: messages arrive when the network says, timers go off when they are due, an fsync takes
 * its time, and a stalled node takes nothing until it goes on.
 */
import { EventQueue } from '../../base/event-queue.ts';
import type { NodeId } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import type { Carrier } from './network.ts';
import type { Armed, Envelope, Watcher } from './watcher.ts';
import type { World } from './world.ts';

/** A scheduled event: a message, a timer or a callback. */
export type Pending = Envelope | Armed | (() => void);

/** Default duration of an fsync, µs. */
const FSYNC_US = 500;

export class Driver<N extends Carrier = Carrier> implements Watcher {
  readonly world: World;
  readonly network: N;
  /** Messages handed to machines. */
  delivered = 0;
  /** Called with every answer, inside the step that gave it: only note it, take no further step. */
  answered: Watcher['answered'] = () => {};
  /** Called in the same way with the answer to an admin command. */
  ordered: Watcher['ordered'] = () => {};
  /** Called in the same way with the events of machines. */
  event: Watcher['event'] = () => {};
  /** Called when the log of a node begins an fsync. A replacement has to call `world.durable` when it is done. */
  syncing: Watcher['syncing'];
  readonly #queue = new EventQueue<Pending>();
  readonly #lost: Envelope[] = [];
  /** Messages that are held back, and until when. */
  readonly #held = new Map<Envelope, number>();
  readonly #stalledUntil: number[];
  /** What waits for a node that is stalled without a time limit. */
  readonly #waiting = new Map<NodeId, Pending[]>();

  /** @param fsyncUs how long the next fsync takes */
  constructor(world: World, network: N, fsyncUs = (): number => FSYNC_US) {
    this.world = world;
    this.syncing = (node) => this.at(world.atUs + fsyncUs(), () => world.durable(node));
    this.network = network;
    this.#stalledUntil = world.hosts.map(() => 0);
    world.watcher = this;
    this.#adopt();
  }

  /** Takes over what is already under way in the world. */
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
    const { atUs } = this.world;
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

  armed(armed: Armed): void {
    this.#queue.push(Math.max(armed.dueUs, this.world.atUs), armed);
  }

  /** Lets a message that is under way arrive at `untilUs` or later. */
  delay(envelope: Envelope, untilUs: number): void {
    this.#held.set(envelope, untilUs);
  }

  /** Calls `what` at that time. It may take a step of the world. */
  at(us: number, what: () => void): void {
    this.#queue.push(us, what);
  }

  /** The node takes no message and no timer until then; `Infinity`: until `goOn`. */
  stall(node: NodeId, untilUs: number): void {
    this.#stalledUntil[node] = Math.max(untilUs, this.#stalledUntil[node] ?? 0);
  }

  /** The node goes on. It gets the messages that came meanwhile before its timers. */
  goOn(node: NodeId): void {
    this.#stalledUntil[node] = 0;
    const waiting = this.#waiting.get(node) ?? [];
    this.#waiting.delete(node);
    const timers = waiting.filter((coming): coming is Armed => 'timer' in coming);
    for (const coming of waiting)
      if (!('timer' in coming)) this.#queue.push(this.world.atUs, coming);
    for (const timer of timers) this.#queue.push(this.world.atUs, timer);
  }

  /** Calls `what` as soon as the node takes anything: at once, unless it is stalled. */
  reach(node: NodeId, what: () => void): void {
    if (!this.#isStalled(node)) what();
    else this.#wait(node, what);
  }

  #isStalled(node: NodeId): boolean {
    return (this.#stalledUntil[node] ?? 0) > this.world.atUs;
  }

  #wait(node: NodeId, coming: Pending): void {
    const untilUs = this.#stalledUntil[node] as number;
    if (untilUs !== Infinity) return this.#queue.push(untilUs, coming);
    within(this.#waiting, node, (): Pending[] => []).push(coming);
  }

  /** Lets the next thing in the queue happen. False: the queue is empty. */
  step(): boolean {
    const dueUs = this.#queue.nextUs();
    const coming = this.#queue.pop();
    if (coming === undefined) return false;
    this.#take(coming, dueUs);
    while (this.#lost.length > 0) this.world.drop(this.#lost.pop() as Envelope);
    return true;
  }

  /** The event that `step` runs next, or undefined if the queue is empty. */
  get next(): Pending | undefined {
    return this.#queue.first;
  }

  /** Time of the next thing in the queue, µs; infinite if it is empty. */
  get nextUs(): number {
    return this.#queue.nextUs();
  }

  /** Runs until that time, a failure, an empty queue, or until `stop()` is true, which is asked before every step. */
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

  #take(coming: Pending, dueUs: number): void {
    const { world } = this;
    world.atUs = Math.max(world.atUs, dueUs);
    if (typeof coming === 'function') {
      coming();
      return;
    }
    const node = 'timer' in coming ? coming.node : coming.to;
    if (this.#isStalled(node)) this.#wait(node, coming);
    else if ('timer' in coming) world.fire(coming);
    else this.#arrive(coming);
  }

  #arrive(envelope: Envelope): void {
    const heldUs = this.#held.size === 0 ? undefined : this.#held.get(envelope);
    this.#held.delete(envelope);
    if (heldUs !== undefined && heldUs > this.world.atUs) return this.#queue.push(heldUs, envelope);
    const passes = this.network.passes?.(envelope.from.id, envelope.to) !== false;
    if (passes && this.world.deliver(envelope, --envelope.copies > 0)) this.delivered++;
    else this.world.drop(envelope);
  }
}
