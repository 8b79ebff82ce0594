/**
 * The timers of a state machine, fast enough to set and cancel one for every request. Setting a timer only fills a slot.
 * The slots are scanned when the earliest timer may be due; by then, most have been cancelled. There is no clock here;
 * the host asks which timers are due.
 */
import type { TimerOwner } from '../protocols/machine.ts';
import { SlotList } from '../table/slot-list.ts';

export class Timers {
  /** The owners of the armed timers that were set by name. */
  readonly #named = new Map<string, TimerOwner>();
  /** The owners of all armed timers. Each holds its slot in `timer`. */
  readonly #owners = new SlotList<TimerOwner>();
  /** The deadline of each slot, and the sequence number that orders equal deadlines. */
  readonly #deadlines: number[] = [];
  readonly #sequences: number[] = [];
  #lastSequence = 0;
  /** The timers that the last scan found due, latest first. They may have been cancelled or reset since. */
  #due: { readonly owner: TimerOwner; readonly at: number; readonly sequence: number }[] = [];
  /** A lower bound for the deadlines of all other timers. */
  #earliest = Infinity;

  get size(): number {
    return this.#owners.size;
  }

  /** Sets or resets a timer. `due` is in the caller's time unit. */
  set(id: string, due: number): void {
    const owner = this.#named.getOrInsertComputed(id, () => ({ timerId: id, timer: undefined }));
    this.setOwned(owner, due);
  }

  cancel(id: string): void {
    const owner = this.#named.get(id);
    if (owner !== undefined) this.cancelOwned(owner);
    this.#named.delete(id);
  }

  setOwned(owner: TimerOwner, due: number): void {
    const slot = (owner.timer ??= this.#owners.add(owner));
    this.#deadlines[slot] = due;
    this.#sequences[slot] = ++this.#lastSequence;
    if (due < this.#earliest) this.#earliest = due;
  }

  cancelOwned(owner: TimerOwner): void {
    if (owner.timer === undefined) return;
    this.#owners.remove(owner.timer);
    owner.timer = undefined;
  }

  clear(): void {
    for (const owner of this.#owners.values()) this.cancelOwned(owner);
    this.#named.clear();
    this.#due = [];
  }

  /** Returns a time before which no timer is due, or undefined if none is set. */
  next(): number | undefined {
    return this.size === 0 ? undefined : Math.min(this.#earliest, this.#due.at(-1)?.at ?? Infinity);
  }

  /** Removes the earliest timer that is due at `now`, and returns its name. `now` must never decrease. */
  takeDue(now: number): string | undefined {
    if (this.#earliest <= now) this.#scan(now);
    for (let due = this.#due.pop(); due !== undefined; due = this.#due.pop()) {
      const { owner, sequence } = due;
      if (owner.timer === undefined || this.#sequences[owner.timer] !== sequence) continue;
      const { timerId } = owner;
      this.cancelOwned(owner);
      this.#named.delete(timerId);
      return timerId;
    }
    return undefined;
  }

  #scan(now: number): void {
    this.#due = [];
    this.#earliest = Infinity;
    for (const owner of this.#owners.values()) {
      const slot = owner.timer as number;
      const at = this.#deadlines[slot] as number;
      if (at <= now) this.#due.push({ owner, at, sequence: this.#sequences[slot] as number });
      else this.#earliest = Math.min(this.#earliest, at);
    }
    this.#due.sort((a, b) => b.at - a.at || b.sequence - a.sequence);
  }
}
