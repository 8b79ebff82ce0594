/** Several seeds one after the other, on one setup, up to the first that is not valid. */
import { UserError } from '../../base/user-error.ts';
import { type Verdict, worst } from '../../checkers/verdict.ts';
import { type FuzzObserver, type FuzzRunOptions, type FuzzResult, fuzzRun } from './fuzz-run.ts';
import type { Results } from './results.ts';
import type { ShardInfo } from '../plan/shard.ts';
import type { TestSetup } from '../plan/test-setup.ts';

export interface Batch extends RunsJudged {
  /** In the order of the seeds; the last one is the only one that may not be valid. */
  readonly runs: readonly FuzzResult[];
  /** Present if this was a part of a larger batch. */
  readonly shard?: ShardInfo;
}

/**
 * `seeds` is not empty. Stops at the first run that is not valid, or that was cut short. With `several`, every kind
 * of fault must have had an effect in the batch, but not in each run.
 */
export async function fuzzBatch(
  setup: TestSetup,
  seeds: readonly number[],
  options: FuzzRunOptions & { readonly several: boolean },
  observe: (seed: number, index: number) => FuzzObserver,
  onResult: (result: FuzzResult, index: number) => void,
): Promise<Batch> {
  const runs: FuzzResult[] = [];
  for (const [index, seed] of seeds.entries()) {
    const result = await fuzzRun(setup, seed, options, observe(seed, index));
    runs.push(result);
    onResult(result, index);
    if (result.verdict.valid !== true || result.results.interrupted) break;
  }
  const asked = options.several && !options.allowMissingFaults;
  return {
    ...judgeRuns(
      runs.map(({ results }) => results),
      asked,
    ),
    runs,
  };
}

export interface RunsJudged {
  /** The worst of all runs. */
  readonly valid: Verdict['valid'];
  /** Kinds of faults that were asked for and had an effect in none of the runs. */
  readonly toothless: readonly string[];
}

/** The verdict on several runs. `asked`: each kind of fault must have had an effect in one of them. */
export function judgeRuns(
  runs: readonly Pick<Results, 'valid' | 'interrupted' | 'faults'>[],
  asked: boolean,
): RunsJudged {
  const cut = runs.some(({ interrupted }) => interrupted);
  const faults = asked && !cut ? runs.flatMap((run) => run.faults) : [];
  const bitten = new Set(faults.flatMap((fault) => (fault.bitten ? fault.kind : [])));
  const toothless = [...new Set(faults.map(({ kind }) => kind))].filter(
    (kind) => !bitten.has(kind),
  );
  const valid = worst(runs);
  return { valid: valid === true && toothless.length > 0 ? 'unknown' : valid, toothless };
}

const MOST_SEEDS = 1_000_000;

/** The seeds of a batch: `a..b`, or `runs` of them from `first` on. */
export function seedsOf(range: string | undefined, first: number, runs: number): number[] {
  if (range === undefined) return Array.from({ length: runs }, (_, i) => first + i);
  const [, from, to] = /^(\d+)\.\.(\d+)$/.exec(range) ?? [];
  const count = Number(to) - Number(from) + 1;
  if (
    from === undefined ||
    !(count >= 1 && count <= MOST_SEEDS) ||
    Number(to) > Number.MAX_SAFE_INTEGER
  ) {
    throw new UserError(
      `--seeds ${range} is no range of seeds.`,
      'Two numbers, the smaller one first: --seeds 1..20.',
    );
  }
  return Array.from({ length: count }, (_, i) => Number(from) + i);
}
