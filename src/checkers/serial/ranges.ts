/**
 * Compares the masked numbers on which equal serial runs nearly agree, such as the remaining lifetime of a key. A mask then hides
 * only the variation that those runs have shown.
 */
import { truncate } from '../../base/truncate.ts';
import type { Mismatch } from './diff-states.ts';
import type { MaskedValue, Normalizer } from './normalizer.ts';
import type { Execution } from './serial-events.ts';

/** Returns whether a masked value is incompatible with one of a serial run. A value that is not a number is NaN. */
export type Criterion = (value: number, serial: number, path: string) => boolean;

const AGREEMENT_RATIO = 1.1;
const OUTLIER_RATIO = 1.5;
const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]\d+)?$/;
const MAX_TEXT_LENGTH = 40;

/** A run compares the same executions again after each observation. */
const byPaths = new WeakMap<object, Map<string, MaskedValue[]>>();

/** Zero has no sign, because a time that a call has spent waiting is zero only in a serial run. */
export const hasOtherSign: Criterion = (value, serial) => Number.isNaN(value) || value * serial < 0;

/** An instance is valid until the next serial run is added. */
export class Ranges {
  readonly #normalizer: Normalizer;
  readonly #sequences: readonly (readonly Execution[])[];
  readonly #criterion: Criterion;
  readonly #isNarrow = new Map<string, boolean>();

  constructor(normalizer: Normalizer, sequences: (readonly Execution[])[], criterion: Criterion) {
    this.#normalizer = normalizer;
    this.#sequences = sequences;
    this.#criterion = criterion;
  }

  /** Returns the masked values of an execution that are incompatible with all those of the runs. */
  diff(execution: Execution, runs: readonly Execution[]): Mismatch[] {
    return this.#normalizer.listMasked(execution).flatMap(({ path, text }) => {
      if (!this.#isNarrow.getOrInsertComputed(path, () => this.#agreeAt(path))) return [];
      const serial = runs.flatMap((run) => listNumbers(this.#normalizer, run, path));
      const isOutlier = serial.every((each) => this.#criterion(toNumber(text), each, path));
      if (serial.length === 0 || !isOutlier) return [];
      const actual = `is ${truncate(text, MAX_TEXT_LENGTH)}`;
      return { path, actual, expected: `is about ${serial[0]}` };
    });
  }

  /** The runs of one sequence may agree by chance, so those of every sequence have to. */
  #agreeAt(path: string): boolean {
    return this.#sequences.every((runs) => {
      const lists = runs.map((run) => listNumbers(this.#normalizer, run, path));
      return (lists[0] ?? []).every((_, i) => {
        const values = lists.map((list) => list[i] ?? NaN);
        return isWithin(AGREEMENT_RATIO, Math.min(...values), Math.max(...values));
      });
    });
  }
}

/** An id grows far beyond those of the first serial runs, but the other executions then fill the gap. */
export function createGapCriterion(normalizer: Normalizer, all: readonly Execution[]): Criterion {
  const byPath = new Map<string, number[]>();
  return (value, serial, path) => {
    if (isWithin(OUTLIER_RATIO, value, serial)) return false;
    const between = byPath
      .getOrInsertComputed(path, () =>
        all.flatMap((execution) => listNumbers(normalizer, execution, path)),
      )
      .filter((each) => (each - value) * (each - serial) < 0);
    const chain = [value, serial, ...between].toSorted((a, b) => a - b);
    return chain.slice(1).some((each, i) => !isWithin(OUTLIER_RATIO, each, chain[i] as number));
  };
}

function listNumbers(normalizer: Normalizer, execution: Execution, path: string): number[] {
  const masked = normalizer.listMasked(execution);
  if (!byPaths.has(masked))
    byPaths.set(
      masked,
      Map.groupBy(masked, (each) => each.path),
    );
  const values = byPaths.get(masked)?.get(path) ?? [];
  return values.map(({ text }) => toNumber(text)).toSorted((a, b) => a - b);
}

function toNumber(text: string): number {
  return NUMBER.test(text) ? Number(text) : NaN;
}

function isWithin(ratio: number, a: number, b: number): boolean {
  return a === b || (a / b <= ratio && b / a <= ratio && a * b > 0);
}
