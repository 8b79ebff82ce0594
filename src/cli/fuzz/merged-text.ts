/**
 * Formats the merged results of shards as a single process would have printed them, followed by any problems with the
 * shards.
 */
import { count, plural } from '../../base/format.ts';
import { type TestSuite, toTestCase } from '../../report/junit.ts';
import type { MergedBatch } from '../merge/merge-shards.ts';
import { formatKnown } from '../../report/known-text.ts';
import { describeGaps, summarizeBatch, formatBatchVerdict, unrecordedLines } from './batch-text.ts';

/** The maximum number of shards or seeds that are listed. */
const MAX_LISTED = 5;

export function mergedLines(merged: MergedBatch): string[] {
  const { simulated, valid } = merged;
  return [
    ...(simulated === undefined ? [] : summarizeBatch({ ...simulated, valid })),
    ...recordedLines(merged),
    ...(simulated === undefined ? formatBatchVerdict(merged) : []),
    ...formatKnown(merged.results),
    ...problemLines(merged),
  ];
}

/** Lists the recorded runs. The last one is shown in full, unless it is valid and shards are missing. */
function recordedLines({ results, valid, missing, lines, text }: MergedBatch): string[] {
  const last = results.at(-1);
  if (last?.valid === true && missing.length > 0) return [...lines];
  if (text !== '') return [...lines.slice(0, -1), text];
  return valid === false && last !== undefined ? unrecordedLines(last) : [];
}

/** Returns the `--json` document: that of the batch, plus a list of the shards. */
export function mergedDocument(merged: MergedBatch): object {
  const { valid, toothless, shortfall, results, simulated, also, shards, missing, leftOut } =
    merged;
  const { seeds: _, ...totals } = simulated ?? { seeds: [] };
  return {
    ...totals,
    valid,
    toothless,
    shortfall,
    shards: shards.map(({ file, document }) => {
      const { part, of } = document.shard;
      return { shard: `${part}/${of}`, file, valid: document.valid };
    }),
    missing,
    leftOut,
    also,
    results,
  };
}

export function mergedSuite(merged: MergedBatch): TestSuite {
  const { valid, results, missing, toothless } = merged;
  const why = missing.length > 0 ? `missing shards: ${missing.join(', ')}` : describeGaps(merged);
  return {
    name: 'hermes fuzz',
    valid,
    why,
    isWeak: toothless.length > 0,
    cases: results.map((run) => toTestCase(run)),
  };
}

function problemLines({ also, missing, leftOut, shards }: MergedBatch): string[] {
  const [first] = missing;
  const again = shards[0]?.document.shard.again ?? '';
  const listNames = (names: readonly string[]): string =>
    names.length <= MAX_LISTED
      ? names.join(', ')
      : `${names.slice(0, MAX_LISTED).join(', ')} and ${count(names.length - MAX_LISTED)} more`;
  return [
    ...also.slice(0, MAX_LISTED).map((seed) => `  also invalid ${seed.again}`),
    ...(first === undefined
      ? []
      : [
          `? unknown   ${plural(missing.length, 'shard')} missing: ${listNames(missing)}`,
          `  run with     ${again} --shard ${first} --json > shard-${first.split('/')[0]}.json`,
        ]),
    ...leftOut.map(({ file, why }) => `  ignored      ${file} ${why}`),
  ];
}
