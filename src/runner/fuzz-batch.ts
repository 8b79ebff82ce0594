/** Runs several seeds in sequence on one setup, stopping at the first run that is not valid. */
import { randomInt } from 'node:crypto';
import { UserError } from '../base/user-error.ts';
import { acceptKnown } from '../checkers/known-failures.ts';
import { worst } from '../checkers/verdict.ts';
import { fuzzRun } from './fuzz-run.ts';
import type { FuzzObserver, FuzzRunOptions, FuzzResult } from './fuzz-types.ts';
import type { Results } from './run/results/results.ts';
import type { TestSetup } from './setup/test-setup.ts';
import {
  type BatchVerdict,
  findMissingFaults,
  listEffects,
  requireKinds,
  qualifyBatch,
} from './requirements/required-faults.ts';
import { checkDataFaulted, checkDiskOperations } from './requirements/fault-targets.ts';

export interface Batch extends BatchVerdict {
  /** The results in seed order. Only the last one can be invalid or unknown, unless its failures are known. */
  readonly results: readonly Results[];
  /** Only the last run keeps its history, so that memory does not grow with the number of seeds. */
  readonly last: FuzzResult | undefined;
}

/**
 * Runs the seeds in order until a run is not valid or is interrupted. If `several` is set, the batch as a whole must have
 * enough updates and an effective fault of each kind, but not every run.
 */
export async function fuzzBatch(
  setup: TestSetup,
  seeds: readonly number[],
  options: FuzzRunOptions & { readonly several: boolean },
  observe: () => FuzzObserver,
  onResult: (result: FuzzResult, isLast: boolean) => void,
): Promise<Batch> {
  const results: Results[] = [];
  let last: FuzzResult | undefined;
  for (const seed of seeds) {
    const run = await fuzzRun(setup, seed, options, observe());
    results.push(run.results);
    const { valid } = acceptKnown(run.results);
    if (results.length === seeds.length || valid !== true || run.results.interrupted) last = run;
    onResult(run, last !== undefined);
    if (last !== undefined) break;
  }
  const combined = options.several
    ? combineRuns(results, !options.allowMissingFaults)
    : qualifyBatch(worst(results.map(acceptKnown)), []);
  return { ...combined, results, last };
}

/** Combines the verdicts of several runs. With `requireFaults`, each kind of fault must take effect in at least one. */
export function combineRuns(
  runs: readonly Pick<
    Results,
    | 'valid'
    | 'known'
    | 'weak'
    | 'updates'
    | 'interrupted'
    | 'owedFaults'
    | 'faults'
    | 'diskSteps'
    | 'services'
  >[],
  requireFaults: boolean,
): BatchVerdict {
  const required = runs.flatMap((run) => run.owedFaults ?? requireKinds(run.faults));
  const faults = runs.flatMap((run) => run.faults);
  const unmet = [
    ...findMissingFaults(required, listEffects(faults)),
    runs.some(({ diskSteps }) => diskSteps) ? checkDiskOperations(faults) : undefined,
    checkDataFaulted(faults, runs[0]?.services, runs.at(-1)?.interrupted === true),
  ].filter((each) => each !== undefined);
  // A run that needs updates is weak if it has too few, so any other run shows that the batch needs no more.
  const mayLackUpdates = runs.every(({ weak, updates }) => weak === true && updates !== undefined);
  const updates = runs.reduce((sum, run) => sum + (run.updates?.succeeded ?? 0), 0);
  return qualifyBatch(
    worst(runs.map(acceptKnown)),
    requireFaults ? unmet : [],
    mayLackUpdates ? updates : undefined,
  );
}

/** Returns a random seed that is short enough to type. */
export function freshSeed(): number {
  return randomInt(1, 10_000_000);
}

const MAX_SEEDS = 1_000_000;

/** Returns the seeds in the range `a..b`, or else `runs` seeds starting at `first`. */
export function parseSeeds(range: string | undefined, first: number, runs: number): number[] {
  if (range === undefined) return Array.from({ length: runs }, (_, i) => first + i);
  const [, from, to] = /^(\d+)\.\.(\d+)$/.exec(range) ?? [];
  const count = Number(to) - Number(from) + 1;
  if (
    from === undefined ||
    !(count >= 1 && count <= MAX_SEEDS) ||
    Number(to) > Number.MAX_SAFE_INTEGER
  ) {
    throw new UserError(
      `Invalid --seeds "${range}": expected a range such as 1..20.`,
      'The smaller number comes first.',
    );
  }
  return Array.from({ length: count }, (_, i) => Number(from) + i);
}
