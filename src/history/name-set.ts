/**
 * A set of operation names that is queried for every event. Most events have one of the last two names that were found,
 * and comparing is much faster than hashing. Names must not be deleted.
 */
export class NameSet extends Set<string> {
  /** NaN equals no name, even in a malformed event. */
  #last: unknown = Number.NaN;
  #beforeLast: unknown = Number.NaN;

  override has(name: string): boolean {
    if (name === this.#last || name === this.#beforeLast) return true;
    if (!super.has(name)) return false;
    this.#beforeLast = this.#last;
    this.#last = name;
    return true;
  }

  override add(name: string): this {
    return this.has(name) ? this : super.add(name);
  }
}
