/**
 * A causal *past* is a vector clock that counts the known operations of each session. An operation changes few entries,
 * so the clock is stored as a persistent tree, and a join visits only the subtrees that differ. Sessions that ended
 * long ago are mostly shared, so a step costs about the logarithm of the number of sessions.
 */

/**
 * A vector clock as a tree. A leaf holds the counts of up to `WIDTH` sessions, and an inner node has `WIDTH` children.
 * Undefined stands for all zeros.
 */
export type Past = Leaf | readonly Past[] | undefined;

/** A leaf is an ordinary array, which is several times cheaper to copy than a typed one. */
type Leaf = readonly number[];

const BITS = 4;
const WIDTH = 1 << BITS;

/**
 * Reads and combines vector clocks for a fixed number of sessions. The clocks share their subtrees.
 */
export class Pasts {
  /** The number of nodes visited or created, which is used to limit the cost of a check. */
  work = 0;
  readonly #levels: number;
  readonly #emptyLeaf: Leaf;

  constructor(sessions: number) {
    let levels = 0;
    for (let capacity = WIDTH; capacity < sessions; capacity *= WIDTH) levels++;
    this.#levels = levels;
    this.#emptyLeaf = Array.from({ length: Math.min(sessions, WIDTH) }, () => 0);
  }

  count(past: Past, session: number): number {
    let node = past;
    for (let level = this.#levels; level > 0 && node !== undefined; level--)
      node = (node as readonly Past[])[(session >> (BITS * level)) & (WIDTH - 1)];
    return (node as Leaf | undefined)?.[session & (WIDTH - 1)] ?? 0;
  }

  /**
   * Returns the vector clock with the session's count raised to at least `count`. `inPlace` saves the copy, and requires
   * that the clock shares no node with another.
   */
  with(past: Past, session: number, count: number, inPlace = false): Past {
    return this.count(past, session) >= count
      ? past
      : this.#with(past, this.#levels, session, count, inPlace);
  }

  /**
   * Returns the pointwise maximum of two vector clocks. Equal subtrees are taken from the second, to increase sharing.
   */
  join(a: Past, b: Past): Past {
    return this.#join(a, b, this.#levels);
  }

  #with(node: Past, level: number, session: number, count: number, inPlace: boolean): Past {
    this.work++;
    const source = node ?? (level === 0 ? this.#emptyLeaf : EMPTY_CHILDREN);
    const entries = (inPlace && node !== undefined ? node : source.slice()) as (Past | number)[];
    const at = (session >> (BITS * level)) & (WIDTH - 1);
    entries[at] =
      level === 0 ? count : this.#with(entries[at] as Past, level - 1, session, count, inPlace);
    return entries as Past;
  }

  #join(a: Past, b: Past, level: number): Past {
    if (a === b || b === undefined) return a;
    if (a === undefined) return b;
    this.work++;
    return level === 0
      ? joinLeaves(a as Leaf, b as Leaf)
      : this.#joinInner(a as readonly Past[], b as readonly Past[], level);
  }

  #joinInner(a: readonly Past[], b: readonly Past[], level: number): Past {
    let all = undefined as Past[] | undefined;
    let equalsA = true;
    let equalsB = true;
    for (let i = 0; i < WIDTH; i++) {
      const x = a[i];
      const y = b[i];
      if (x === y) continue;
      const joined = this.#join(x, y, level - 1);
      equalsA &&= joined === x;
      equalsB &&= joined === y;
      if (joined !== y) (all ??= b.slice())[i] = joined;
    }
    return equalsB ? b : equalsA ? a : all;
  }
}

const EMPTY_CHILDREN: readonly Past[] = Array.from({ length: WIDTH }, () => undefined);

function joinLeaves(a: Leaf, b: Leaf): Leaf {
  let hasLower = false;
  let hasHigher = false;
  for (let i = 0; i < a.length; i++) {
    const x = a[i] as number;
    const y = b[i] as number;
    if (x < y) hasLower = true;
    else if (x > y) hasHigher = true;
  }
  if (!hasHigher) return b;
  if (!hasLower) return a;
  const joined = a.slice();
  for (let i = 0; i < a.length; i++) joined[i] = Math.max(a[i] as number, b[i] as number);
  return joined;
}
