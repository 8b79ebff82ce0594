/** Combines the shards of a hunt into one result (`hermes merge`). */
import { UserError } from '../../base/user-error.ts';
import { mergeDiagnoses } from './add-recipes.ts';
import type { HuntResult } from './hunt-result.ts';
import { addTallies, EMPTY_TALLY } from './hunt-tally.ts';
import { conclude, UNFINISHED } from './hunt-verdict.ts';

/**
 * Merges at least one result. `problems` describes the files that hold none. Throws a `UserError` if the results are
 * for different systems, or if one is given twice.
 */
export function mergeHunts(
  results: readonly HuntResult[],
  problems: readonly string[],
): HuntResult {
  const { shard, why: _, weak: __, weakReason: ___, ...first } = results[0] as HuntResult;
  const mismatch = results.find(
    (each) => each.system !== first.system || each.shard?.of !== shard?.of,
  );
  if (mismatch !== undefined)
    throw new UserError(
      `these are not the shards of one hunt: ${describe(results[0] as HuntResult)} and ${describe(mismatch)}.`,
      'Run the same command on each machine, and change only the first number of --shard.',
    );
  const [twice] =
    [...Map.groupBy(results, describe).values()].find((same) => same.length > 1) ?? [];
  if (twice !== undefined)
    throw new UserError(
      `${describe(twice)} was given twice.`,
      'Its runs would count twice, so remove one of the files.',
    );
  const missing = (shard?.of ?? 0) - new Set(results.map((each) => each.shard?.part)).size;
  const gaps = [
    ...(missing > 0
      ? [`${missing} of ${shard?.of} shards ${missing === 1 ? 'is' : 'are'} missing`]
      : []),
    ...problems,
  ];
  const finished = results.every((each) => each.finished);
  const gap = gaps.length > 0 ? 'Not every shard has a result.' : finished ? undefined : UNFINISHED;
  const diagnoses = results.flatMap(({ diagnosis }) => diagnosis ?? []);
  const max = (field: 'budgetMs' | 'durationMs'): number =>
    Math.max(...results.map((each) => each[field]));
  return {
    ...first,
    ...conclude(results.reduce(addTallies, EMPTY_TALLY), gap),
    ...(diagnoses.length > 0 && { diagnosis: mergeDiagnoses(diagnoses) }),
    budgetMs: max('budgetMs'),
    durationMs: max('durationMs'),
    finished,
    interrupted: results.some(({ interrupted }) => interrupted),
    knownNotSeen: first.knownNotSeen.filter((signature) =>
      results.every(({ knownNotSeen }) => knownNotSeen.includes(signature)),
    ),
    files: {},
    notes: [...new Set([...gaps, ...results.flatMap(({ notes }) => notes)])],
  };
}

function describe({ system, seed, shard }: HuntResult): string {
  return `${system} (seed ${seed}${shard === undefined ? '' : `, shard ${shard.part}/${shard.of}`})`;
}
