/**
 * Named timers, fast enough for thousands of `set` and `cancel` calls per millisecond. They are kept in a priority
 * queue with lazy deletion: cancelled and postponed entries stay until they reach the top or make up half of the queue.
 * There is no clock here; the host asks which timers are due.
 */
import { EventQueue } from '../../base/event-queue.ts';

interface Armed {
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
const PLACES = 4096;

function placeOf(id: string): number {
  const end = id.length - 1;
  let place = end;
  for (let i = Math.max(0, end - 4); i <= end; i++) place = place * 31 + id.charCodeAt(i);
  return place & (PLACES - 1);
}

export class Timers {
  readonly #places = Array<Armed | undefined>(PLACES).fill(undefined);
  readonly #others = new Map<string, Armed>();
  #queue = new EventQueue<Armed>();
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
    const fresh: Armed = { id, due, at: due, live: true };
    this.#add(fresh);
    this.#push(fresh);
    this.#sweep();
  }

  cancel(id: string): void {
    const armed = this.#find(id);
    if (armed === undefined) return;
    this.#remove(armed);
    this.#sweep();
  }

  clear(): void {
    this.#places.fill(undefined);
    this.#others.clear();
    this.#queue = new EventQueue();
    this.#size = 0;
  }

  #find(id: string): Armed | undefined {
    const armed = this.#places[placeOf(id)];
    if (armed !== undefined && armed.id === id) return armed;
    return this.#others.size === 0 ? undefined : this.#others.get(id);
  }

  #add(armed: Armed): void {
    this.#size++;
    const place = placeOf(armed.id);
    if (this.#places[place] === undefined) this.#places[place] = armed;
    else this.#others.set(armed.id, armed);
  }

  #remove(armed: Armed): void {
    this.#size--;
    armed.live = false;
    const place = placeOf(armed.id);
    if (this.#places[place] === armed) this.#places[place] = undefined;
    else this.#others.delete(armed.id);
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
    for (const armed of this.#places) if (armed !== undefined) this.#push(armed);
    for (const armed of this.#others.values()) this.#push(armed);
  }

  #push(armed: Armed): void {
    armed.at = armed.due;
    this.#queue.push(armed.at, armed);
  }
}
