/**
 * Lends out reusable objects. They are created in batches and lent in the order of creation, so a loop over the objects in
 * use reads memory sequentially. A free list would shuffle them, and the cache misses would cost more than allocation.
 */

/** An idle pool shrinks to this size, so that the objects of a burst are collected. */
const MAX_IDLE_OBJECTS = 4096;

export interface Pooled {
  /** The object's position in its pool. */
  readonly slot: number;
}

export class Pool<T extends Pooled> {
  readonly #create: (slot: number) => T;
  readonly #objects: T[] = [];
  readonly #isLent: boolean[] = [];
  #lentCount = 0;
  /** The slot at which the search for a free object starts. */
  #cursor = 0;

  constructor(create: (slot: number) => T) {
    this.#create = create;
  }

  take(): T {
    // A share of the objects stays free, which keeps the search short.
    if (8 * this.#lentCount >= 7 * this.#objects.length) this.#grow();
    const isLent = this.#isLent;
    const mask = isLent.length - 1;
    let slot = this.#cursor & mask;
    while (isLent[slot] === true) slot = (slot + 1) & mask;
    isLent[slot] = true;
    this.#cursor = slot + 1;
    this.#lentCount++;
    return this.#objects[slot] as T;
  }

  /** Takes back an object that is lent. */
  release({ slot }: T): void {
    this.#isLent[slot] = false;
    if (--this.#lentCount > 0) return;
    this.#cursor = 0;
    if (this.#objects.length > MAX_IDLE_OBJECTS)
      this.#objects.length = this.#isLent.length = MAX_IDLE_OBJECTS;
  }

  /** Frees the slot of a lent object that may still be in use, by putting a new object in its place. */
  abandon(item: T): void {
    this.#objects[item.slot] = this.#create(item.slot);
    this.release(item);
  }

  /** Returns the object in a slot if it is lent. Slot numbers wrap around, as the order of lending does. */
  find(slot: number): T | undefined {
    const at = slot & (this.#isLent.length - 1);
    return this.#isLent[at] === true ? this.#objects[at] : undefined;
  }

  lent(): T[] {
    return this.#objects.filter(({ slot }) => this.#isLent[slot]);
  }

  #grow(): void {
    const size = this.#objects.length;
    this.#cursor = size;
    for (let slot = size; slot < Math.max(1, 2 * size); slot++) {
      this.#objects.push(this.#create(slot));
      this.#isLent.push(false);
    }
  }
}
