/** Adds up the runs of a hunt. A single run is a tally too, so the same addition also merges the shards of a hunt. */
import { given } from '../../base/given.ts';
import { addDiskCoverage } from '../../nemesis/disk-coverage.ts';
import { addExitGroups } from '../../runner/run/verdict/excused-exits.ts';
import type { PlanSize } from '../trials/explicit-plan.ts';
import type { ClassifiedRun } from './classify-run.ts';
import type {
  Coverage,
  Example,
  FailureGroup,
  FeatureKind,
  Features,
  HuntResult,
  Shrunk,
} from './hunt-result.ts';

export type Tally = Pick<HuntResult, 'runs' | 'groups' | 'coverage'>;

/** The number of runs that are kept on disk for each group. */
export const MAX_EXAMPLES = 3;

export const EMPTY_TALLY: Tally = {
  runs: { passed: 0, failed: 0, suspect: 0, wasted: 0 },
  groups: [],
  coverage: {
    features: {},
    operations: 0,
    faults: { injected: 0, effective: 0 },
    exposures: 0,
    races: 0,
    leaderChanges: null,
    wasted: {},
    skipped: [],
  },
};

/** Returns the tally of one run, which ended at `endMs`. `recorded` is undefined if the run was not kept. */
export function tallyRun(
  run: ClassifiedRun,
  endMs: number,
  recorded?: Omit<Example, 'why'>,
): Tally {
  const runs = { ...EMPTY_TALLY.runs, [run.class]: 1 };
  if (run.class === 'wasted')
    return { runs, groups: [], coverage: { ...EMPTY_TALLY.coverage, wasted: { [run.cause]: 1 } } };
  const { failures, features, operations, faults, exposures, races, leaderChanges } = run;
  const counts = listKinds(features).map((kind) => [
    kind,
    Object.fromEntries((features[kind] ?? []).map((name) => [name, 1])),
  ]);
  return {
    runs,
    groups: failures.map(({ why, steps, ...failure }) => ({
      ...failure,
      count: 1,
      firstMs: endMs,
      shared: features,
      common: [],
      examples: recorded === undefined ? [] : [{ ...recorded, why, endMs, ...given({ steps }) }],
    })),
    coverage: {
      ...EMPTY_TALLY.coverage,
      features: Object.fromEntries(counts),
      operations,
      faults,
      exposures,
      races,
      leaderChanges,
      ...given({ reached: run.reached, steps: run.steps, diskSteps: run.diskSteps }),
      ...given({ excusedExits: run.excusedExits, reachedPairs: run.reachedPairs }),
    },
  };
}

export function addTallies(a: Tally, b: Tally): Tally {
  const groups = Map.groupBy([...a.groups, ...b.groups], getGroupKey).values();
  return {
    runs: addCounts(a.runs, b.runs),
    groups: [...groups].map((same) => same.reduce(addGroups)),
    coverage: addCoverage(a.coverage, b.coverage),
  };
}

/** A signature forms two groups if the system promised its absence in only some of the runs. */
export function getGroupKey({
  status,
  signature,
}: Pick<FailureGroup, 'status' | 'signature'>): string {
  return `${status} ${signature}`;
}

/** Returns the number of runs that were not wasted. */
export function countUseful({ passed, failed, suspect }: Tally['runs']): number {
  return passed + failed + suspect;
}

export function listKinds(features: Features | Coverage['features']): FeatureKind[] {
  return Object.keys(features) as FeatureKind[];
}

function addGroups(a: FailureGroup, b: FailureGroup): FailureGroup {
  const shared = listKinds(a.shared).map((kind) => [
    kind,
    a.shared[kind]?.filter((name) => b.shared[kind]?.includes(name)),
  ]);
  return {
    ...a,
    count: a.count + b.count,
    firstMs: Math.min(a.firstMs, b.firstMs),
    shared: Object.fromEntries(shared),
    examples: [...a.examples, ...b.examples]
      .slice(0, MAX_EXAMPLES)
      .sort((x, y) => weigh(x.size) - weigh(y.size)),
    ...given({ shrunk: betterShrunk(a.shrunk, b.shrunk) }),
  };
}

export function betterShrunk(a: Shrunk | undefined, b: Shrunk | undefined): Shrunk | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  if ('error' in a || 'error' in b) return 'error' in b ? a : b;
  return weigh(b.size) < weigh(a.size) ? b : a;
}

/** A fault takes as much time and thought as many operations. */
function weigh({ faults, operations }: PlanSize): number {
  return 100 * faults + operations;
}

function addCoverage(a: Coverage, b: Coverage): Coverage {
  const features = listKinds({ ...a.features, ...b.features }).map((kind) => [
    kind,
    addCounts(a.features[kind] ?? {}, b.features[kind] ?? {}),
  ]);
  const isListed = ({ what, reason }: Coverage['skipped'][number]): boolean =>
    a.skipped.some((each) => each.what === what && each.reason === reason);
  return {
    features: Object.fromEntries(features),
    operations: a.operations + b.operations,
    faults: addCounts(a.faults, b.faults),
    exposures: a.exposures + b.exposures,
    races: a.races + b.races,
    ...given({
      clusterMs: (a.clusterMs ?? b.clusterMs) && (a.clusterMs ?? 0) + (b.clusterMs ?? 0),
      needsFaults: a.needsFaults ?? b.needsFaults,
      namedFaults: a.namedFaults ?? b.namedFaults,
      unsupportedFaults: a.unsupportedFaults ?? b.unsupportedFaults,
      declared: a.declared ?? b.declared,
      pairs: a.pairs ?? b.pairs,
      reachedPairs:
        (a.reachedPairs ?? b.reachedPairs) && addCounts(a.reachedPairs ?? {}, b.reachedPairs ?? {}),
      minRuns: a.minRuns ?? b.minRuns,
      steps: a.steps ?? b.steps,
      gaveUp: a.gaveUp ?? b.gaveUp,
      diskSteps: (a.diskSteps ?? b.diskSteps) && addDiskCoverage(a.diskSteps, b.diskSteps),
      excusedExits:
        (a.excusedExits ?? b.excusedExits) && addExitGroups(a.excusedExits, b.excusedExits),
    }),
    leaderChanges:
      a.leaderChanges === null ? b.leaderChanges : a.leaderChanges + (b.leaderChanges ?? 0),
    ...((a.reached ?? b.reached) && { reached: addCounts(a.reached ?? {}, b.reached ?? {}) }),
    wasted: addCounts(a.wasted, b.wasted),
    skipped: [...a.skipped, ...b.skipped.filter((each) => !isListed(each))],
  };
}

function addCounts<T extends Readonly<Record<string, number>>>(a: T, b: T): T {
  const sums = new Map(Object.entries(a));
  for (const [name, count] of Object.entries(b)) sums.set(name, (sums.get(name) ?? 0) + count);
  return Object.fromEntries(sums) as T;
}
