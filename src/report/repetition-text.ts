/** Presents the result of replaying a recipe. */
import { plural } from '../base/format.ts';
import type { RecipeReport } from '../search/diagnosis/diagnosis-result.ts';
import { listInvalid, type Repetition } from '../search/replay/repeat-recipe.ts';
import { estimateMissProbability } from '../search/diagnosis/statistics.ts';
import { formatCounts } from './hunt/recipe-lines.ts';
import { formatLines } from './hunt/safe-lines.ts';
import { formatRun, type SummaryOptions } from './run-text.ts';
import { aligned, withText } from './text.ts';
import { verdictSign } from './verdict-sign.ts';

/** Passing runs are good evidence of a fix if they would have less than this probability without one. */
const CONVINCING_PROBABILITY = 0.05;
const MAX_SUGGESTED_TRIES = 100;

export function formatRepetition(
  repetition: Repetition,
  report: RecipeReport,
  options: SummaryOptions,
): string {
  const { valid, passes, hasSymptom, runs } = repetition;
  const invalid = listInvalid(runs);
  const last = invalid.at(-1);
  const chance = hasSymptom || passes === 0 ? undefined : describeChance(report, passes);
  if (last !== undefined) {
    const line = hasSymptom
      ? `${report.title} failed in run ${runs.length}`
      : `${report.title} did not show ${report.shows.join(' or ')}, but ${invalid.length} of ${plural(runs.length, 'run')} had another failure`;
    const lines = withText([
      ['recipe', line],
      ['by chance', chance],
    ]);
    return [formatRun(last, options), ...formatLines(lines)].join('\n');
  }
  const inconclusive =
    runs.length > passes ? `, and ${runs.length - passes} more were inconclusive` : '';
  const lines = withText([
    [
      'recipe',
      `${report.title} had failed in ${formatCounts(report)}${report.confirmed ? '' : ' (not confirmed)'}`,
    ],
    ['by chance', chance],
  ]);
  return [
    `${verdictSign(valid).word}   ${plural(passes, 'run')} passed${inconclusive}`,
    ...formatLines(lines),
  ].join('\n');
}

function describeChance(report: RecipeReport, passes: number): string {
  const percent = 100 * estimateMissProbability(report, passes);
  const probability = percent < 1 ? 'less than 1%' : `about ${Math.round(percent)}%`;
  let enough = passes;
  while (
    enough < MAX_SUGGESTED_TRIES &&
    estimateMissProbability(report, enough) >= CONVINCING_PROBABILITY
  )
    enough++;
  const advice = enough > passes ? ` For better evidence, use --tries ${enough}.` : '';
  return `Without a fix, the probability that ${passes === 1 ? 'one run passes' : `${passes} runs all pass`} is ${probability}.${advice}`;
}

/** Formats the table of `--against`, with a column for each build. */
export function compareRepetitions(repetitions: readonly Repetition[]): string {
  const columns = repetitions.map(({ valid, passes, hasSymptom, runs }) => {
    const { build } = runs[0]?.plan ?? {};
    const failures = Number(hasSymptom);
    const counts = formatCounts({ failures, tries: passes + failures });
    return [
      build?.path,
      build?.version,
      build?.sha256.slice(0, 12),
      verdictSign(valid).word,
      counts,
    ];
  });
  const labels = ['', 'version', 'sha256', 'verdict', 'reproduced in'];
  return aligned(
    labels.map((label, row) => [label, ...columns.map((cells) => cells[row] ?? '-')]),
  ).join('\n');
}

export function toRepetitionDocument(
  { valid, passes, hasSymptom, runs }: Repetition,
  report: RecipeReport,
): object {
  return {
    valid,
    recipe: report,
    reproduced: hasSymptom,
    passes,
    missProbability: hasSymptom ? null : estimateMissProbability(report, passes),
    results: runs.map(({ results }) => results),
  };
}
