/** Decides which recipes of an earlier `hermes shrink` the new ones replace. */
import { rm } from 'node:fs/promises';
import { shellQuote } from '../../base/shell-quote.ts';
import type { DiagnosisResult } from '../diagnosis/diagnosis-result.ts';
import { readRecipe, type StoredRecipe, writeExample } from '../diagnosis/recipe-files.ts';
import type { Search } from './shrink-search.ts';

/**
 * Moves each confirmed recipe into the directory of the earlier one for its symptom. An unconfirmed recipe may be worse
 * than that one, so both are kept.
 */
export async function replaceRecipes(
  result: DiagnosisResult,
  earlierDirs: readonly string[],
  { request, attempts }: Search,
): Promise<DiagnosisResult> {
  const earlier = await Promise.all(earlierDirs.map((dir) => readRecipe(dir).catch(() => {})));
  const recipes = [...result.recipes];
  for (const [i, report] of result.recipes.entries()) {
    const [dir, ...others] = earlier.flatMap((each) =>
      each?.report.symptom === report.symptom ? each.report.dir : [],
    );
    if (!report.confirmed || dir === undefined) continue;
    await attempts.try(`replacing ${dir}`, async () => {
      const { recipe } = (await readRecipe(report.dir)) as StoredRecipe;
      const moved = { ...report, dir, again: `hermes replay ${shellQuote(dir)}` };
      await writeExample(
        { report: moved, recipe },
        report.dir,
        request.tools.drawFailure,
        attempts,
      );
      recipes[i] = moved;
      for (const old of [report.dir, ...others]) await rm(old, { recursive: true });
    });
  }
  return { ...result, recipes };
}
