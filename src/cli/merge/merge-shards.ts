/**
 * Merges the shards of a batch into the result that a single process would have produced. The verdict is recomputed
 * rather than taken from the worst shard, because a kind of fault counts as effective if it took effect in any shard.
 */
import { count } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import { acceptKnown } from '../../checkers/known-failures.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import { combineRuns } from '../../runner/fuzz-batch.ts';
import type { BatchVerdict } from '../../runner/requirements/required-faults.ts';
import type { Results } from '../../runner/run/results/results.ts';
import type { SimulatedBatch } from '../../kv/simulate/simulated-batch.ts';
import { SimulatedSums } from '../../kv/simulate/simulated-sums.ts';
import type { SimulatedSeed } from '../../kv/simulate/simulated-seed.ts';
import type { ShardInfo } from '../../runner/setup/shard.ts';

/** The output of `hermes fuzz --shard 2/6 --json`, for real or simulated runs. */
export type ShardDocument = RunsShard | SimulatedShard;

interface RunsShard {
  readonly shard: ShardInfo;
  readonly valid: Verdict['valid'];
  readonly results: readonly Results[];
  readonly totals?: undefined;
}

interface SimulatedShard extends Omit<SimulatedBatch, 'seeds'> {
  readonly shard: ShardInfo;
  readonly results: readonly SimulatedSeed[];
}

export interface FoundShard {
  readonly file: string;
  readonly document: ShardDocument;
}

export interface IgnoredFile {
  readonly file: string;
  /** The problem, phrased to follow the file name. */
  readonly why: string;
}

export interface MergedBatch extends BatchVerdict {
  /** The results in seed order, up to where a single process would have stopped. */
  readonly results: readonly (SimulatedSeed | Results)[];
  /** The totals, if the shards are simulated. */
  readonly simulated: SimulatedBatch | undefined;
  /** The invalid seeds that other shards found after the seed that ends the batch. */
  readonly also: readonly (SimulatedSeed | Results)[];
  /** A summary line for each recorded run. `text` is the full summary of the last run, or empty if there is none. */
  readonly lines: readonly string[];
  readonly text: string;
  readonly shards: readonly FoundShard[];
  /** The shards that are absent or incomplete, such as `3/6`. */
  readonly missing: readonly string[];
  readonly leftOut: readonly IgnoredFile[];
}

/**
 * Merges the shards in `found`, which must not be empty. `unread` lists the files that contain no shard. If the shards
 * belong to several batches, the batch with the most shards is used.
 */
export function mergeShards(
  found: readonly FoundShard[],
  unread: readonly IgnoredFile[] = [],
): MergedBatch {
  const { batchShards, otherBatches } = splitByBatch(found);
  const { parts, duplicates } = deduplicate(batchShards);
  const missing = findMissing(parts);
  const { allowMissingFaults, dividesPairs } = sharedInfo(parts);
  const end = dividesPairs ? parts.length - 1 : findLastShard(parts);
  const countedShards = parts.slice(0, end + 1);
  const requireFaults = !allowMissingFaults && missing.length === 0;
  const simulated = mergeSimulated(countedShards, requireFaults);
  const runs = countedShards.flatMap(({ document }) =>
    isSimulated(document) ? [] : document.results,
  );
  const { valid, toothless, shortfall } = simulated ?? combineRuns(runs, requireFaults);
  const laterSeeds = parts
    .slice(end + 1)
    .flatMap<SimulatedSeed | Results>(({ document }) => document.results);
  const infos = countedShards.map(({ document }) => document.shard);
  return {
    valid: valid === true && missing.length > 0 ? 'unknown' : valid,
    toothless,
    ...(missing.length === 0 && given({ shortfall })),
    results: simulated?.seeds ?? runs,
    simulated,
    also: laterSeeds.filter((seed) => acceptKnown(seed).valid === false),
    lines: infos.flatMap(({ lines, text }) => (dividesPairs ? `${text}\n` : lines)),
    text: infos.at(-1)?.text ?? '',
    shards: parts,
    missing,
    leftOut: [...unread, ...otherBatches, ...duplicates],
  };
}

function isSimulated(document: ShardDocument): document is SimulatedShard {
  return document.totals !== undefined;
}

function sharedInfo(parts: readonly FoundShard[]): ShardInfo {
  return (parts[0] as FoundShard).document.shard;
}

/** Returns a key that all shards of one batch share. */
function batchKey({ document: { shard } }: FoundShard): string {
  const { of, seeds, plan, version, commit, allowMissingFaults } = shard;
  return JSON.stringify([of, seeds, plan, version, commit, allowMissingFaults]);
}

function splitByBatch(found: readonly FoundShard[]): {
  batchShards: FoundShard[];
  otherBatches: IgnoredFile[];
} {
  const batches = Map.groupBy(found, batchKey);
  const largest = [...batches.values()].reduce((most, next) =>
    next.length > most.length ? next : most,
  );
  const shared = sharedInfo(largest);
  const otherBatches = found
    .filter((each) => !largest.includes(each))
    .map(({ file, document }) => ({ file, why: describeDifference(document.shard, shared) }));
  return { batchShards: largest, otherBatches };
}

function describeDifference(actual: ShardInfo, expected: ShardInfo): string {
  const build = ({ version, commit }: ShardInfo): string =>
    `hermes ${version}${commit === '' ? '' : ` (${commit.slice(0, 7)})`}`;
  if (build(actual) !== build(expected))
    return `comes from ${build(actual)}, the others from ${build(expected)}`;
  if (actual.seeds !== expected.seeds)
    return `covers the seeds ${actual.seeds}, not ${expected.seeds}`;
  if (actual.of !== expected.of)
    return `is one of ${count(actual.of)} shards, not of ${count(expected.of)}`;
  return actual.again === expected.again
    ? 'has a different plan for the same flags: its machine supports other faults, or its files differ'
    : `has a different plan: ${actual.again}`;
}

/** Orders the shards by seed. Of two copies of a shard, the one with the worse result is kept. */
function deduplicate(largest: readonly FoundShard[]): {
  parts: FoundShard[];
  duplicates: IgnoredFile[];
} {
  const rank = ({ document }: FoundShard): number =>
    document.valid === false ? 0 : isComplete(document) ? (document.valid === true ? 2 : 1) : 3;
  const byPart = Map.groupBy(largest, ({ document }) => document.shard.part);
  const ranked = [...byPart]
    .toSorted(([a], [b]) => a - b)
    .map(([, copies]) => copies.toSorted((a, b) => rank(a) - rank(b)));
  return {
    parts: ranked.flatMap(([first]) => first ?? []),
    duplicates: ranked.flatMap(([first, ...more]) =>
      more.map(({ file, document: { shard } }) => ({
        file,
        why: `duplicates shard ${shard.part}/${shard.of}; ${first?.file} is used`,
      })),
    ),
  };
}

/** Whether the shard ran all its seeds or had a reason to stop early. */
function isComplete(document: ShardDocument): boolean {
  const { shard, results, valid } = document;
  if (isSimulated(document)) return valid === false || document.totals.seeds === shard.count;
  return valid === false || results.length === shard.count || endsBatch(document);
}

/**
 * Returns whether a shard contains a run that stops the batch. An unknown verdict stops a batch of real runs, but not a
 * simulated one.
 */
function endsBatch(document: ShardDocument): boolean {
  return !isSimulated(document) && document.results.some((run) => acceptKnown(run).valid !== true);
}

function findMissing(parts: readonly FoundShard[]): string[] {
  const { of } = sharedInfo(parts);
  const complete = new Set(
    parts.flatMap(({ document }) => (isComplete(document) ? document.shard.part : [])),
  );
  const all = Array.from({ length: of }, (_, i) => i + 1);
  return all.filter((part) => !complete.has(part)).map((part) => `${part}/${of}`);
}

/** Returns the index of the shard in which a single process would have stopped. */
function findLastShard(parts: readonly FoundShard[]): number {
  const documents = parts.map(({ document }) => document);
  const invalid = documents.findIndex(({ valid }) => valid === false);
  const lastIndex = invalid === -1 ? documents.findIndex(endsBatch) : invalid;
  return lastIndex === -1 ? parts.length - 1 : lastIndex;
}

function mergeSimulated(
  parts: readonly FoundShard[],
  requireFaults: boolean,
): SimulatedBatch | undefined {
  const sums = new SimulatedSums();
  const batches = parts.map(({ document }) => document).filter(isSimulated);
  if (batches.length === 0) return undefined;
  for (const { results, totals, bitten } of batches)
    sums.takeAll({ seeds: results, totals, bitten });
  const wallMs = batches.reduce((sum, { totals }) => sum + totals.wallMs, 0);
  const coreMs = batches.reduce((sum, { totals }) => sum + totals.wallMs * totals.workers, 0);
  return {
    ...sums.overallVerdict(requireFaults),
    seeds: sums.kept,
    bitten: sums.effective,
    interrupted: batches.some(({ interrupted }) => interrupted),
    totals: {
      ...sums.totals,
      of: batches.reduce((sum, { totals }) => sum + totals.of, 0),
      // The wall-clock time is summed, as if one machine had run the shards in sequence.
      wallMs,
      workers: Math.round(coreMs / Math.max(1, wallMs)),
    },
  };
}
