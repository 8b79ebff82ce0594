/**
 * A seeded sfc32 generator that can be split by label. It is the only source of randomness in hermes.
 *
 * A split generator depends only on the seed and the label, not on how many numbers were drawn before, so an extra draw
 * in one place does not affect any other.
 */
export interface Random {
  /** Returns the next 32 bits as an unsigned integer. */
  next(): number;
  /** Returns an unbiased integer with `0 ≤ x < bound`, where `bound` is between 1 and 2^32. */
  below(bound: number): number;
  /** Returns an integer with `low ≤ x ≤ high`. */
  between(low: number, high: number): number;
  /** Returns true with probability `numerator / denominator`. */
  chance(numerator: number, denominator: number): boolean;
  /** Returns a random element of a non-empty list. */
  pick<T>(items: readonly T[]): T;
  /** Returns a shuffled copy of the list. */
  shuffle<T>(items: readonly T[]): T[];
  /** Returns an independent generator for the given label. */
  split(label: string): Random;
  /** Returns the four words of state, for state machines that take snapshots. */
  state(): readonly [number, number, number, number];
}

/** Creates a generator from a seed, which is a string or an integer up to 2^53. */
export function random(seed: number | string): Random {
  return fromWords(hashSeed(String(seed)));
}

/** Creates a generator that resumes from a state returned by `state()`. */
export function resumeRandom(state: readonly [number, number, number, number]): Random {
  return new Sfc32([...state], hashSeed(state.join()));
}

/** Picks one of the names at random according to its weight. Returns undefined if all weights are 0. */
export function pickWeighted<T extends string>(
  source: Random,
  weights: Readonly<Partial<Record<string, number>>>,
  names: readonly T[],
): T | undefined {
  const total = names.reduce((sum, name) => sum + (weights[name] ?? 0), 0);
  if (total === 0) return undefined;
  let rest = source.below(total);
  return names.find((name) => (rest -= weights[name] ?? 0) < 0);
}

function fromWords(seed: Words): Random {
  const generator = new Sfc32([...seed], seed);
  for (let i = 0; i < 12; i++) generator.next();
  return generator;
}

type Words = [number, number, number, number];

/** Hashes a string to 128 bits, using four FNV-1a passes with different offset bases and a final mixer. */
function hashSeed(text: string): Words {
  return [0x811c9dc5, 0x01000193, 0x9e3779b9, 0x85ebca6b].map((basis) => {
    let hash = basis;
    for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
    hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
    hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
    return (hash ^ (hash >>> 16)) | 0;
  }) as Words;
}

class Sfc32 implements Random {
  readonly #s: Words;
  readonly #seed: Words;

  constructor(state: Words, seed: Words) {
    this.#s = state;
    this.#seed = seed;
  }

  next(): number {
    const s = this.#s;
    const t = (((s[0] + s[1]) | 0) + s[3]) | 0;
    s[3] = (s[3] + 1) | 0;
    s[0] = s[1] ^ (s[1] >>> 9);
    s[1] = (s[2] + (s[2] << 3)) | 0;
    s[2] = (s[2] << 21) | (s[2] >>> 11);
    s[2] = (s[2] + t) | 0;
    return t >>> 0;
  }

  below(bound: number): number {
    let x = this.next();
    // This common case avoids floating-point remainders, which are several times slower.
    if (bound === bound >>> 0 && x < 0x1_0000_0000 - bound) return x % (bound >>> 0);
    const limit = 0x1_0000_0000 - (0x1_0000_0000 % bound);
    while (x >= limit) x = this.next();
    return x % bound;
  }

  between(low: number, high: number): number {
    return low + this.below(high - low + 1);
  }

  chance(numerator: number, denominator: number): boolean {
    return this.below(denominator) < numerator;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T;
  }

  shuffle<T>(items: readonly T[]): T[] {
    const copy = [...items];
    for (let i = copy.length - 1; i > 0; i--) {
      const j = this.below(i + 1);
      [copy[i], copy[j]] = [copy[j] as T, copy[i] as T];
    }
    return copy;
  }

  split(label: string): Random {
    return fromWords(hashSeed(`${this.#seed.join()}/${label}`));
  }

  state(): Words {
    return [...this.#s];
  }
}
