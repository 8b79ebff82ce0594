/**
 * Tests whether the comparison would notice a lost call. The state before each call of the serial runs stands in for an experiment
 * that lost it, and every reproducible change of a masked value must then be reported as missing.
 */
import { type Constant, intersect, isNear, MAX_AGE_DIFFERENCE_MS, subtract } from './constants.ts';
import { listGenerated } from './generated-values.ts';
import type { Execution } from './serial-events.ts';
import type { SerialModel } from './serial-model.ts';

type Ages = ReadonlyMap<Execution, number>;

export interface SelfCheck {
  /** The paths at which the calls change a value that is not compared. */
  readonly uncompared: readonly string[];
  /** Whether the calls change nothing else. */
  readonly isVacuous: boolean;
}

/** An expiry that moves by more than this has been changed by a call, however late its key was observed. */
const MAX_TOLERANCE_MS = 45_000;
/** This allows for times in whole seconds, and for those that `prepare` has set. */
const CLOCK_MARGIN_MS = 2000;
const WORD = /[\p{L}\d.]+/gu;

/** `lastKey` is the highest key of the comparison. */
export function runSelfCheck(
  model: SerialModel,
  lastKey: number,
  agesMs: Ages = new Map(),
): SelfCheck {
  const runs = model.listRepresentatives().filter((run) => model.changesState(run) !== undefined);
  // No other key begins with the digits of these keys, so an element that seems to belong to one is their own.
  const latest = model.all.filter(({ key }) => 10 * key > lastKey);
  const paths = new Set([
    ...runs.flatMap((run) => listUndetected(model, run, agesMs)).map(({ path }) => path),
    ...latest.flatMap((run) => model.normalizer.listAmbiguousPaths(run)),
  ]);
  const uncompared = [...paths].toSorted();
  const isUncompared = (path: string): boolean =>
    uncompared.some((each) => each === path || /^[.[]/.test(each.replace(path, '')));
  const changes = runs.flatMap((run) => model.listChanges(run));
  return { uncompared, isVacuous: paths.size > 0 && changes.every(isUncompared) };
}

function listUndetected(model: SerialModel, { calls }: Execution, agesMs: Ages): Constant[] {
  const { constants, normalizer } = model;
  const before = model.listRuns(calls.slice(0, -1));
  const after = model.listRuns(calls);
  // A call reads the clock between its start and the observation, so equal lifetimes differ by at most the age of a key.
  const ageMs = Math.max(...[...before, ...after].map((run) => agesMs.get(run) ?? Infinity));
  const toleranceMs = Math.min(ageMs + CLOCK_MARGIN_MS, MAX_TOLERANCE_MS);
  const changed = before
    .reduce(
      (rest, run) => subtract(rest, normalizer.listMasked(run)),
      constants.listShared(after, toleranceMs),
    )
    .filter(({ offsetMs }) => offsetMs === undefined || offsetMs > 0);
  const detected = constants.listMissing(before[0] as Execution, after);
  return [...subtract(changed, detected), ...listChangedWords(model, before, after)];
}

/** A text such as `{"balance":20,"receipt":417}` varies as a whole, but the calls may change a part of it reproducibly. */
function listChangedWords(
  { constants, normalizer }: SerialModel,
  before: readonly Execution[],
  after: readonly Execution[],
): Constant[] {
  const shared = constants.listShared(after, 0);
  const count = ([run]: readonly Execution[], path: string): number =>
    normalizer.listMasked(run as Execution).filter((each) => each.path === path).length;
  const split = (values: readonly Constant[], { epochMs }: Execution): Constant[] =>
    values
      .filter(({ text }) => listGenerated(text, epochMs).length === 0)
      .flatMap(({ path, text }) => (text.match(WORD) ?? []).map((word) => ({ path, text: word })))
      .filter(
        ({ text }) => !isNear(listGenerated(text, epochMs)[0]?.offsetMs, 0, MAX_AGE_DIFFERENCE_MS),
      );
  const words = intersect(
    after.map((run) => split(subtract(normalizer.listMasked(run), shared), run)),
  );
  // The words of an added text are new too, but its addition is compared.
  return before
    .reduce((rest, run) => subtract(rest, split(normalizer.listMasked(run), run)), words)
    .filter(({ path }) => count(before, path) === count(after, path));
}
