/** One simulated node, which holds a state machine's state, timers and disk and receives its effects. */
import { MAX_NODES } from '../../base/node-name.ts';
import type { NodeId, NodeRef, Result } from '../../base/operation.ts';
import { Disk } from '../protocols/disk.ts';
import type { Effects, ProtocolEvent, TimerId } from '../protocols/machine.ts';
import type { ArmedTimer, Envelope, Watcher } from './watcher.ts';

/** A response that is waiting for the disk. */
interface DeferredResponse {
  readonly id: number;
  readonly result: Result;
}

/** The maximum number of messages that one step may send to one receiver. */
export const SENDS_PER_STEP = 4096;

/** The interface through which a simulated node reaches the rest of the simulation. */
export interface HostEnvironment {
  readonly watcher: Pick<Watcher, 'armed'>;
  nowUs(node: NodeId): number;
  /** Returns the true time at which the node's clock will read `localUs`. */
  trueUs(node: NodeId, localUs: number): number;
  envelope(from: Host, to: NodeId, nth: number, message: unknown): Envelope;
  post(envelope: Envelope): void;
  respond(id: number, result: Result): void;
  onEvent(node: NodeId, event: ProtocolEvent): void;
}

export class Host implements Effects<unknown, unknown> {
  readonly id: NodeId;
  readonly timers = new Map<TimerId, ArmedTimer>();
  /** Whether events have no listener, so that the state machine may skip them. */
  readonly quiet: boolean;
  /** The ids of the nodes that this node is configured with, including its own. */
  readonly members: readonly NodeId[];
  state: unknown = undefined;
  /** The current or most recent incarnation, whose number is 0 if the node has never run. */
  ref: NodeRef;
  up = false;
  /**
   * The local time of the node's last step, which the injected bug `cached-clock` (M34) uses instead of the current
   * time.
   */
  cachedUs: number | undefined;
  readonly disk = new Disk<Envelope | DeferredResponse>();
  /** The latest incarnation after which the disk was damaged or replaced, or 0. */
  damagedIncarnation = 0;
  wantsReincarnation = false;
  readonly #sends = new Uint16Array(MAX_NODES);
  readonly #world: HostEnvironment;

  constructor(world: HostEnvironment, id: NodeId, members: readonly NodeId[], quiet: boolean) {
    this.#world = world;
    this.quiet = quiet;
    this.id = id;
    this.ref = { id, inc: 0 };
    this.members = members;
  }

  get incarnation(): number {
    return this.ref.inc;
  }

  /** Starts a new incarnation. */
  startIncarnation(incarnation: number): void {
    this.ref = { id: this.id, inc: incarnation };
    this.up = true;
    this.cachedUs = undefined;
  }

  /** Resets the message numbering at the start of a step. */
  begin(): void {
    this.#sends.fill(0);
  }

  send(to: NodeId, message: unknown, after: number = this.disk.lsn): void {
    const nth = this.#sends[to]!++;
    assert(nth < SENDS_PER_STEP, 'A step must send fewer than 4096 messages to one node');
    const envelope = this.#world.envelope(this, to, nth, message);
    if (this.disk.releaseOrDefer(after, envelope)) this.#world.post(envelope);
  }

  reply(id: number, result: Result, after: number = this.disk.lsn): void {
    if (after <= this.disk.durableLsn) this.#world.respond(id, result);
    else this.disk.releaseOrDefer(after, { id, result });
  }

  append(record: unknown): number {
    return this.disk.append(record);
  }

  checkpoint(records: readonly unknown[]): number {
    return this.disk.checkpoint(records);
  }

  compact(readSlice: (maxBytes: number) => unknown, records: readonly unknown[]): boolean {
    this.disk.compact(readSlice, records);
    return true;
  }

  reborn(): void {
    this.wantsReincarnation = true;
  }

  setTimer(timer: TimerId, inUs: number): void {
    this.#arm(timer, this.#world.nowUs(this.id) + inUs);
  }

  /** Reschedules all timers after the clock has changed. */
  rearm(): void {
    for (const { timer, localUs } of [...this.timers.values()]) this.#arm(timer, localUs);
  }

  #arm(timer: TimerId, localUs: number): void {
    const dueUs = this.#world.trueUs(this.id, localUs);
    const armed: ArmedTimer = { node: this.id, timer, dueUs, localUs };
    this.timers.set(timer, armed);
    this.#world.watcher.armed(armed);
  }

  cancelTimer(timer: TimerId): void {
    this.timers.delete(timer);
  }

  event(event: ProtocolEvent): void {
    this.#world.onEvent(this.id, event);
  }

  /** Performs the effects whose records have become durable. */
  release(): void {
    for (const effect of this.disk.release())
      if ('result' in effect) this.#world.respond(effect.id, effect.result);
      else this.#world.post(effect);
  }

  /** Discards the timers and unsynced records when the process terminates. */
  dropVolatileState(): void {
    this.timers.clear();
    this.disk.dropUnsynced();
    this.wantsReincarnation = false;
  }
}

/**
 * The error for a failed internal assertion, which indicates a bug in hermes itself. Callers must not catch it and
 * continue.
 */
class BrokenInvariant extends Error {
  override name = 'BrokenInvariant';
}

/** Throws `BrokenInvariant` unless `condition` holds. `message` states the invariant. */
function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new BrokenInvariant(message);
}
