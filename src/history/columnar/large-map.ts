/** A map to numbers that can exceed the limit of about 16 million entries in a `Map`. */
export class LargeMap<K> {
  /** The underlying maps, newest first. */
  readonly #maps = [new Map<K, number>()];
  readonly #each: number;

  /** `entriesPerMap` is the capacity of each underlying `Map`. */
  constructor(each = 1 << 23) {
    this.#each = each;
  }

  get(key: K): number | undefined {
    for (const map of this.#maps) {
      const found = map.get(key);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Adds a key that is not yet present and returns its number. */
  add(key: K, number: number): number {
    if (this.#maps[0]?.set(key, number).size === this.#each) this.#maps.unshift(new Map());
    return number;
  }
}
