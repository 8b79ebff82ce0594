/**
 * The timers of a state machine, fast enough to set and cancel one for every request. A new timer is only appended to a
 * list, and enters the priority queue when the earliest timer on that list is due; by then, most have been cancelled.
 * There is no clock here; the host asks which timers are due.
 */
import { EventQueue } from '../../base/event-queue.ts';
import { getOrCreate } from '../../base/get-or-create.ts';
import type { TimerOwner } from '../protocols/machine.ts';

interface TimerEntry {
  /** The owner, or undefined once the timer has been cancelled. */
  owner: TimerOwner | undefined;
  readonly due: number;
}

/** The number of cancelled entries that may remain, in addition to one for each armed timer. */
const MAX_CANCELLED = 1024;

export class Timers {
  /** The owners of the armed timers that were set by name. */
  readonly #named = new Map<string, TimerOwner>();
  readonly #queue = new EventQueue<TimerEntry>();
  #recent: TimerEntry[] = [];
  /** A lower bound for the deadlines in `#recent`. */
  #recentDue = Infinity;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Sets or resets a timer. `due` is in the caller's time unit. */
  set(id: string, due: number): void {
    const owner = getOrCreate(this.#named, id, () => ({ timerId: id, timer: undefined }));
    this.setOwned(owner, due);
  }

  cancel(id: string): void {
    const owner = this.#named.get(id);
    if (owner !== undefined) this.cancelOwned(owner);
    this.#named.delete(id);
  }

  setOwned(owner: TimerOwner, due: number): void {
    this.cancelOwned(owner);
    const entry: TimerEntry = { owner, due };
    owner.timer = entry;
    this.#size++;
    this.#recent.push(entry);
    if (due < this.#recentDue) this.#recentDue = due;
    if (this.#recent.length + this.#queue.size > 2 * this.#size + MAX_CANCELLED) this.#sweep();
  }

  cancelOwned(owner: TimerOwner): void {
    const entry = owner.timer as TimerEntry | undefined;
    if (entry === undefined) return;
    entry.owner = owner.timer = undefined;
    this.#size--;
  }

  clear(): void {
    this.#sweep();
    for (const { owner } of this.#recent) this.cancelOwned(owner as TimerOwner);
    this.#named.clear();
    this.#recent = [];
    this.#recentDue = Infinity;
  }

  /** Returns a time before which no timer is due, or undefined if none is set. */
  next(): number | undefined {
    return this.#size === 0 ? undefined : Math.min(this.#recentDue, this.#nextQueued());
  }

  /** Removes the earliest timer that is due at `now`, and returns its name. */
  takeDue(now: number): string | undefined {
    if (this.#recentDue <= now) {
      for (const entry of this.#recent)
        if (entry.owner !== undefined) this.#queue.push(entry.due, entry);
      this.#recent = [];
      this.#recentDue = Infinity;
    }
    const owner = this.#nextQueued() <= now ? this.#queue.pop()?.owner : undefined;
    if (owner === undefined) return undefined;
    const { timerId } = owner;
    this.cancelOwned(owner);
    this.#named.delete(timerId);
    return timerId;
  }

  #nextQueued(): number {
    while (this.#queue.size > 0 && this.#queue.first?.owner === undefined) this.#queue.pop();
    return this.#queue.nextUs();
  }

  /** Discards the cancelled entries, and moves all others to `#recent`. */
  #sweep(): void {
    const live: TimerEntry[] = [];
    for (let entry = this.#queue.pop(); entry !== undefined; entry = this.#queue.pop())
      if (entry.owner !== undefined) live.push(entry);
    for (const entry of this.#recent) if (entry.owner !== undefined) live.push(entry);
    this.#recent = live;
    this.#recentDue = live.reduce((min, { due }) => Math.min(min, due), Infinity);
  }
}
