/** One simulated node: the state of its machine, its timers and its disk. It receives the effects of the machine. */
import { assert } from '../../base/assert.ts';
import { MAX_NODES } from '../../base/node-name.ts';
import type { NodeId, NodeRef, Result } from '../../base/operation.ts';
import { Disk } from '../protocols/disk.ts';
import type { Effects, ProtocolEvent, TimerId } from '../protocols/machine.ts';
import type { Armed, Envelope, Watcher } from './watcher.ts';

/** An answer that waits for the disk. */
interface Answer {
  readonly id: number;
  readonly result: Result;
}

/** The most messages of one step to one receiver. */
export const SENDS_PER_STEP = 4096;

/** What a host needs from the world. */
export interface Surroundings {
  readonly watcher: Pick<Watcher, 'armed'>;
  nowUs(node: NodeId): number;
  /** True time at which the clock of the node will show `localUs`. */
  trueUs(node: NodeId, localUs: number): number;
  envelope(from: Host, to: NodeId, nth: number, message: unknown): Envelope;
  post(envelope: Envelope): void;
  answer(id: number, result: Result): void;
  happened(node: NodeId, event: ProtocolEvent): void;
}

export class Host implements Effects<unknown, unknown> {
  readonly id: NodeId;
  readonly timers = new Map<TimerId, Armed>();
  /** True: nobody listens to events, so a machine need not make them. */
  readonly quiet: boolean;
  /** The ids of nodes in its configuration. */
  readonly members: readonly NodeId[];
  state: unknown = undefined;
  /** Its present or last incarnation; 0: it never ran. */
  ref: NodeRef;
  up = false;
  /** Local time of its last step, for planted bug M34. */
  cachedUs: number | undefined;
  readonly disk = new Disk<Envelope | Answer>();
  wantsRebirth = false;
  readonly #sends = new Uint16Array(MAX_NODES);
  readonly #world: Surroundings;

  constructor(world: Surroundings, id: NodeId, members: readonly NodeId[], quiet: boolean) {
    this.#world = world;
    this.quiet = quiet;
    this.id = id;
    this.ref = { id, inc: 0 };
    this.members = members;
  }

  get incarnation(): number {
    return this.ref.inc;
  }

  /** A new life begins. */
  live(incarnation: number): void {
    this.ref = { id: this.id, inc: incarnation };
    this.up = true;
    this.cachedUs = undefined;
  }

  /** Called before each step: messages are numbered from 0 again. */
  begin(): void {
    this.#sends.fill(0);
  }

  send(to: NodeId, message: unknown, after: number = this.disk.lsn): void {
    const nth = this.#sends[to]!++;
    assert(nth < SENDS_PER_STEP, 'a step sends less than 4096 messages to one node');
    const envelope = this.#world.envelope(this, to, nth, message);
    if (this.disk.passes(after, envelope)) this.#world.post(envelope);
  }

  reply(id: number, result: Result, after: number = this.disk.lsn): void {
    if (after <= this.disk.durableLsn) this.#world.answer(id, result);
    else this.disk.passes(after, { id, result });
  }

  append(record: unknown): number {
    return this.disk.append(record);
  }

  checkpoint(records: readonly unknown[]): number {
    return this.disk.checkpoint(records);
  }

  reborn(): void {
    this.wantsRebirth = true;
  }

  setTimer(timer: TimerId, inUs: number): void {
    this.#arm(timer, this.#world.nowUs(this.id) + inUs);
  }

  /** The clock was changed: timers are due at other true times. */
  rearm(): void {
    for (const { timer, localUs } of [...this.timers.values()]) this.#arm(timer, localUs);
  }

  #arm(timer: TimerId, localUs: number): void {
    const dueUs = this.#world.trueUs(this.id, localUs);
    const armed: Armed = { node: this.id, timer, dueUs, localUs };
    this.timers.set(timer, armed);
    this.#world.watcher.armed(armed);
  }

  cancelTimer(timer: TimerId): void {
    this.timers.delete(timer);
  }

  event(event: ProtocolEvent): void {
    this.#world.happened(this.id, event);
  }

  /** Sends what waited for records that are on disk now. */
  release(): void {
    for (const effect of this.disk.release())
      if ('result' in effect) this.#world.answer(effect.id, effect.result);
      else this.#world.post(effect);
  }

  /** The process ended: its memory is lost, and what was not on disk. */
  lose(): void {
    this.timers.clear();
    this.disk.lose();
    this.wantsRebirth = false;
  }
}
