/**
 * Named timers, fast enough for thousands of `set` and `cancel` calls per millisecond. They are kept in a priority
 * queue with lazy deletion: cancelled and postponed entries stay until they reach the top or make up half of the queue.
 * There is no clock here; the host asks which timers are due.
 */
import { EventQueue } from '../../base/event-queue.ts';

interface TimerEntry {
  readonly id: string;
  /** The deadline. It is later than `at` if the timer was postponed, in which case the entry is requeued. */
  due: number;
  /** The entry's priority in the queue. */
  at: number;
  live: boolean;
}

/** The queue is not compacted below this size. */
const SWEEP_FROM = 1024;

/**
 * The size of the hash table, a power of two. Names are hashed by their last characters, and collisions go into a
 * `Map`.
 */
const SLOTS = 4096;

function slotFor(id: string): number {
  const end = id.length - 1;
  let slot = end;
  for (let i = Math.max(0, end - 4); i <= end; i++) slot = slot * 31 + id.charCodeAt(i);
  return slot & (SLOTS - 1);
}

export class Timers {
  readonly #slots = Array<TimerEntry | undefined>(SLOTS).fill(undefined);
  readonly #overflow = new Map<string, TimerEntry>();
  #queue = new EventQueue<TimerEntry>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Sets or resets a timer. `due` is in the caller's time unit. */
  set(id: string, due: number): void {
    const armed = this.#find(id);
    if (armed !== undefined && due >= armed.at) {
      armed.due = due;
      return;
    }
    if (armed !== undefined) this.#remove(armed);
    const entry: TimerEntry = { id, due, at: due, live: true };
    this.#add(entry);
    this.#push(entry);
    this.#sweep();
  }

  cancel(id: string): void {
    const armed = this.#find(id);
    if (armed === undefined) return;
    this.#remove(armed);
    this.#sweep();
  }

  clear(): void {
    this.#slots.fill(undefined);
    this.#overflow.clear();
    this.#queue = new EventQueue();
    this.#size = 0;
  }

  #find(id: string): TimerEntry | undefined {
    const armed = this.#slots[slotFor(id)];
    if (armed !== undefined && armed.id === id) return armed;
    return this.#overflow.size === 0 ? undefined : this.#overflow.get(id);
  }

  #add(armed: TimerEntry): void {
    this.#size++;
    const slot = slotFor(armed.id);
    if (this.#slots[slot] === undefined) this.#slots[slot] = armed;
    else this.#overflow.set(armed.id, armed);
  }

  #remove(armed: TimerEntry): void {
    this.#size--;
    armed.live = false;
    const slot = slotFor(armed.id);
    if (this.#slots[slot] === armed) this.#slots[slot] = undefined;
    else this.#overflow.delete(armed.id);
  }

  /** Returns the earliest deadline, or undefined if no timer is set. */
  next(): number | undefined {
    this.#settle();
    return this.#queue.first?.at;
  }

  /** Removes the earliest timer that is due at `now`, and returns its name. */
  takeDue(now: number): string | undefined {
    this.#settle();
    const { first } = this.#queue;
    if (first === undefined || first.at > now) return undefined;
    this.#queue.pop();
    this.#remove(first);
    return first.id;
  }

  /** Discards cancelled entries and requeues postponed ones until the top entry is current. */
  #settle(): void {
    for (;;) {
      const { first } = this.#queue;
      if (first === undefined || (first.live && first.due === first.at)) return;
      this.#queue.pop();
      if (first.live) this.#push(first);
    }
  }

  #sweep(): void {
    if (this.#queue.size < SWEEP_FROM || this.#queue.size < 2 * this.#size) return;
    this.#queue = new EventQueue();
    for (const armed of this.#slots) if (armed !== undefined) this.#push(armed);
    for (const armed of this.#overflow.values()) this.#push(armed);
  }

  #push(armed: TimerEntry): void {
    armed.at = armed.due;
    this.#queue.push(armed.at, armed);
  }
}
