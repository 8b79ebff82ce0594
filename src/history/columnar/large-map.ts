/** A map to numbers that may have more entries than the 16 million of a `Map`. */
export class LargeMap<K> {
  /** The newest first. */
  readonly #maps = [new Map<K, number>()];
  readonly #each: number;

  /** `each`: entries of one `Map`. */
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

  /** Takes a key that it does not have; answers with the number. */
  add(key: K, number: number): number {
    if (this.#maps[0]?.set(key, number).size === this.#each) this.#maps.unshift(new Map());
    return number;
  }
}
