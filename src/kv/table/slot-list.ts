/** Gives objects small numbers, so that a flat buffer can refer to them. A removed object's number is reused. */
export class SlotList<T extends object> {
  readonly #items: (T | undefined)[] = [];
  readonly #freeSlots: number[] = [];

  get size(): number {
    return this.#items.length - this.#freeSlots.length;
  }

  add(item: T): number {
    const slot = this.#freeSlots.pop() ?? this.#items.length;
    this.#items[slot] = item;
    return slot;
  }

  at(slot: number): T {
    return this.#items[slot] as T;
  }

  /** Like `at`, for a slot that may be free. */
  find(slot: number): T | undefined {
    return this.#items[slot];
  }

  values(): T[] {
    return this.#items.filter((item) => item !== undefined);
  }

  remove(slot: number): void {
    this.#items[slot] = undefined;
    this.#freeSlots.push(slot);
  }
}
