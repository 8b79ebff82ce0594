/**
 * Shrinks a non-linearizable history to a few operations that still exhibit the violation, by weakening it
 * (`weaken.ts`).
 */
import type { Call } from '../calls.ts';
import type { SearchResult, Conflict } from './conflict.ts';
import {
  type WeakeningLevel,
  REGISTER_WEAKENING,
  type Weakened,
  type Weakening,
  translateRows,
  replacedValues,
  applyLevels,
} from './weaken.ts';

/** The operations that remain after shrinking, in the weakened form in which they are checked. */
export interface ShrunkHistory extends Weakened {
  /** The conflict, in terms of rows of `calls`. */
  readonly conflict: Conflict;
}

/**
 * Shrinks a history, trying the rows in `first` on their own before anything else. `check` is called at most `trials`
 * times, and its invalid results must be sound. Returns undefined if even the full history is not found invalid.
 */
export function shrink(
  calls: readonly Call[],
  first: readonly number[],
  check: (calls: readonly Call[]) => SearchResult,
  trials: number,
  weakening: Weakening = REGISTER_WEAKENING,
): ShrunkHistory | undefined {
  const shrinker = new Shrinker(calls, check, trials, weakening);
  if (!shrinker.begin(first)) return undefined;
  shrinker.weakenWriters();
  shrinker.blindReplacements();
  return shrinker.result();
}

class Shrinker {
  readonly #check: (calls: readonly Call[]) => SearchResult;
  readonly #weakening: Weakening;
  /** The operations that are still kept, with their rows and weakening levels. */
  #calls: readonly Call[];
  #rows: readonly number[];
  #levels: WeakeningLevel[] = [];
  #trials: number;

  constructor(
    calls: readonly Call[],
    check: (calls: readonly Call[]) => SearchResult,
    trials: number,
    weakening: Weakening,
  ) {
    this.#calls = calls;
    this.#rows = calls.map((_, row) => row);
    this.#check = check;
    this.#trials = trials;
    this.#weakening = weakening;
  }

  /**
   * Keeps only `first` at full strength if the violation survives, preferably without the replacements that lead up to
   * it. Otherwise keeps everything.
   */
  begin(first: readonly number[]): boolean {
    const few = this.#calls.map((call) => this.#weakening.weakest(call));
    const blind = few.map((level, row): WeakeningLevel => {
      const cut = level === 'optional' && replacedValues(this.#calls[row] as Call) !== undefined;
      return cut ? 'blind' : level;
    });
    for (const levels of [blind, few]) {
      for (const row of first) levels[row] = 'strong';
      if (!this.#accept(levels)) continue;
      this.#compact();
      return true;
    }
    return this.#accept(this.#calls.map(() => 'strong'));
  }

  /** Weakens the strong operations in chunks of halving size. */
  weakenWriters(): void {
    const strong = (): number[] =>
      this.#levels.flatMap((level, row) => (level === 'strong' ? [row] : []));
    for (let size = Math.ceil(strong().length / 2); size >= 1; size = size === 1 ? 0 : size >> 1) {
      const rows = strong();
      for (let at = 0; at < rows.length && this.#trials > 0; at += size) {
        const levels = [...this.#levels];
        for (const row of rows.slice(at, at + size))
          levels[row] = this.#weakening.weakest(this.#calls[row] as Call);
        this.#accept(levels);
      }
    }
  }

  /** Turns optional replacements into blind writes, which makes the chains that lead up to them unnecessary. */
  blindReplacements(): void {
    for (let row = this.#levels.length - 1; row >= 0 && this.#trials > 0; row--) {
      if (
        this.#levels[row] !== 'optional' ||
        replacedValues(this.#calls[row] as Call) === undefined
      )
        continue;
      const levels = [...this.#levels];
      levels[row] = 'blind';
      this.#accept(levels);
    }
  }

  /** Returns the remaining operations with their rows in the full history. */
  result(): ShrunkHistory | undefined {
    const small = applyLevels(this.#calls, this.#levels);
    const result = this.#check(small.calls);
    if (result.type !== 'invalid') return undefined;
    return translateRows(this.#rows, { ...small, conflict: result.conflict });
  }

  /** Removes the dropped operations so that they no longer slow down the checks. */
  #compact(): void {
    const kept = this.#levels.flatMap((level, i) => (level === 'out' ? [] : [i]));
    this.#calls = kept.map((i) => this.#calls[i] as Call);
    this.#rows = kept.map((i) => this.#rows[i] as number);
    this.#levels = kept.map((i) => this.#levels[i] as WeakeningLevel);
  }

  #accept(levels: WeakeningLevel[]): boolean {
    this.#trials--;
    this.#weakening.prune(this.#calls, levels);
    if (this.#check(applyLevels(this.#calls, levels).calls).type !== 'invalid') return false;
    this.#levels = levels;
    return true;
  }
}
