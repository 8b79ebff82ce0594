/**
 * Finds the *constants* of a sequence of calls: the values that normalization masks, although all of its serial runs have them.
 * Every mask is a guess, so an experiment must have these values too. If the runs agreed by chance, those of the confirmation refute it.
 */
import { plural } from '../../base/format.ts';
import { truncate } from '../../base/truncate.ts';
import type { Mismatch } from './diff-states.ts';
import type { MaskedValue, Normalizer } from './normalizer.ts';
import type { Execution } from './serial-events.ts';

/** With a tolerance, a time also equals one that is about as far from its own observation. */
export type Constant = MaskedValue & { readonly toleranceMs?: number };

/** Keys differ in their age when they are observed, for example after a restart. */
export const MAX_AGE_DIFFERENCE_MS = 300_000;
const MAX_SHOWN_VALUES = 3;
const MAX_TEXT_LENGTH = 40;
const MINUTE = ['minute', 60_000] as const;
const UNITS_MS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
] as const;

/** An instance is valid until the next serial run is added. */
export class Constants {
  readonly #normalizer: Normalizer;
  /** The paths at which equal runs differ in a value other than a time. */
  readonly #varyingPaths = new Set<string>();
  /** The offsets of the times in which equal runs differ, by path. Such a time is derived from the clock. */
  readonly #clockOffsetsMs = new Map<string, number[]>();
  readonly #required = new Map<readonly Execution[], Constant[]>();

  constructor(normalizer: Normalizer, sequences: Iterable<readonly Execution[]>) {
    this.#normalizer = normalizer;
    for (const runs of sequences) {
      const lists = runs.map((run) => normalizer.listMasked(run));
      for (const { path, offsetMs } of subtract(lists[0] ?? [], intersect(lists)))
        if (offsetMs === undefined) this.#varyingPaths.add(path);
        else this.#clockOffsetsMs.getOrInsertComputed(path, () => []).push(offsetMs);
    }
  }

  /** Returns the masked values that all the runs have. A time that is derived from the clock gets the tolerance. */
  listShared(runs: readonly Execution[], toleranceMs: number): Constant[] {
    const [first = [], ...others] = runs.map((run) => this.#normalizer.listMasked(run));
    const constants = first.map((each) => (this.#isClock(each) ? { ...each, toleranceMs } : each));
    return intersect([constants, ...others]);
  }

  /** A value that varies in other sequences is required only beside one that varies in this one, as in a tuple. */
  listRequired(runs: readonly Execution[]): Constant[] {
    return this.#required.getOrInsertComputed(runs, () => {
      const shared = this.listShared(runs, MAX_AGE_DIFFERENCE_MS);
      const varying = subtract(this.#normalizer.listMasked(runs[0] as Execution), shared);
      const mixed = new Set(varying.map(({ path }) => path));
      return shared.filter(
        ({ path, offsetMs }) =>
          offsetMs !== undefined || mixed.has(path) || !this.#varyingPaths.has(path),
      );
    });
  }

  /** Returns the constants of the runs that an execution lacks. */
  listMissing(execution: Execution, runs: readonly Execution[]): Constant[] {
    return subtract(this.listRequired(runs), this.#normalizer.listMasked(execution));
  }

  /** With `toleratesClock`, every time is taken for a reading of the clock. */
  diff(execution: Execution, runs: readonly Execution[], toleratesClock: boolean): Mismatch[] {
    const values = this.#normalizer.listMasked(execution);
    const required = this.listRequired(runs).map((each) =>
      toleratesClock ? { ...each, toleranceMs: MAX_AGE_DIFFERENCE_MS } : each,
    );
    return Array.from(Map.groupBy(subtract(required, values), getPath), ([path, missing]) => {
      const asOffsets = missing.some(({ toleranceMs }) => toleranceMs !== undefined);
      const expected = formatValues(missing, asOffsets);
      const own = values.filter((each) => each.path === path);
      return own.length === 1
        ? { path, actual: `is ${formatValues(own, asOffsets)}`, expected: `is ${expected}` }
        : { path, actual: `lacks ${expected}`, expected: `has ${expected}` };
    });
  }

  #isClock({ path, offsetMs }: MaskedValue): boolean {
    const known = this.#clockOffsetsMs.get(path) ?? [];
    return known.some((each) => isNear(each, offsetMs, MAX_AGE_DIFFERENCE_MS));
  }
}

export function isNear(a: number | undefined, b: number | undefined, maxMs: number): boolean {
  return a !== undefined && b !== undefined && Math.abs(a - b) <= maxMs;
}

/** Both lists are multisets. */
export function subtract(constants: readonly Constant[], values: readonly Constant[]): Constant[] {
  const nameValue = ({ path, text }: MaskedValue): string => `${path}\n${text}`;
  const byName = Map.groupBy(values, nameValue);
  const unequal = constants.filter((each) => byName.get(nameValue(each))?.pop() === undefined);
  const unused = Map.groupBy([...byName.values()].flat(), getPath);
  return unequal.filter(({ path, offsetMs, toleranceMs }) => {
    if (toleranceMs === undefined) return true;
    const others = unused.get(path) ?? [];
    const at = others.findIndex((other) => isNear(offsetMs, other.offsetMs, toleranceMs));
    if (at >= 0) others.splice(at, 1);
    return at < 0;
  });
}

export function intersect([first = [], ...others]: readonly (readonly Constant[])[]): Constant[] {
  return others.reduce<Constant[]>(
    (shared, values) => {
      const missing = new Set(subtract(shared, values));
      return shared.filter((each) => !missing.has(each));
    },
    [...first],
  );
}

function getPath({ path }: MaskedValue): string {
  return path;
}

/** Times of different keys are comparable only by their distance from the observation. */
function formatValues(values: readonly MaskedValue[], asOffsets: boolean): string {
  const texts = values.map(({ text, offsetMs }) =>
    asOffsets && offsetMs !== undefined ? formatOffset(offsetMs) : truncate(text, MAX_TEXT_LENGTH),
  );
  const more = texts.length > MAX_SHOWN_VALUES ? ', …' : '';
  return texts.slice(0, MAX_SHOWN_VALUES).join(', ') + more;
}

function formatOffset(offsetMs: number): string {
  const [unit, unitMs] = UNITS_MS.find(([, ms]) => Math.abs(offsetMs) >= 3 * ms) ?? MINUTE;
  const amount = plural(Math.round(Math.abs(offsetMs) / unitMs), unit);
  return `${amount} ${offsetMs < 0 ? 'ago' : 'ahead'}`;
}
