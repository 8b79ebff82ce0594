/** A map to numbers that can exceed the limit of about 16 million entries in a `Map`. */
export class LargeMap<K> {
  /** The underlying maps, newest first. */
  readonly #maps = [new Map<K, number>()];
  readonly #entriesPerMap: number;

  /** `entriesPerMap` is the capacity of each underlying `Map`. */
  constructor(entriesPerMap = 1 << 23) {
    this.#entriesPerMap = entriesPerMap;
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
    if (this.#maps[0]?.set(key, number).size === this.#entriesPerMap) this.#maps.unshift(new Map());
    return number;
  }
}
