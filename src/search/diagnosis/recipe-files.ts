/** Stores a recipe in a directory, beside one of its failed trials. */
import { existsSync, globSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { given } from '../../base/given.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { replaceDirectory } from '../../history/replace-directory.ts';
import { runDirectory } from '../../history/store.ts';
import { hideHome, resolvePaths, writeWithPaths } from '../../history/project-paths.ts';
import type { BestEffort } from '../../runner/run/best-effort.ts';
import { migratePlan } from '../../runner/run/results/migrate.ts';
import { readDocument } from '../../runner/run/results/read-run.ts';
import { copyRun, type DrawFailure, readFailedRun } from '../trials/failed-run.ts';
import type { RecipeReport } from './diagnosis-result.ts';
import type { Recipe } from './recipe.ts';
import { selectAnomalies } from '../trials/symptom.ts';
import { type FlatFault, migrateFault } from '../../runner/run/results/migrate-fault.ts';

const FORMAT = 'hermes-recipe/1';
export const RECIPE_FILE = 'recipe.json';

export interface StoredRecipe {
  readonly report: RecipeReport;
  readonly recipe: Recipe;
}

export function writeRecipe(
  { report, recipe }: StoredRecipe,
  dir: string = report.dir,
): Promise<void> {
  // These members depend on where the recipe is, so `readRecipe` derives them.
  const portable = { ...report, dir: undefined, again: undefined };
  return writeWithPaths(join(dir, RECIPE_FILE), { format: FORMAT, report: portable, recipe });
}

/** Replaces the directory's contents with a failed trial, the recipe, and the trial's report and diagram. */
export async function writeExample(
  stored: StoredRecipe,
  trialDir: string,
  drawFailure: DrawFailure,
  attempts: BestEffort,
): Promise<void> {
  const run = runDirectory(stored.report.dir);
  await replaceDirectory(run.dir, async (staging) => {
    await copyRun(runDirectory(trialDir), runDirectory(staging));
    await writeRecipe(stored, staging);
  });
  const { history, anomalies } = await readFailedRun(run.dir);
  await drawFailure(run, history, selectAnomalies(anomalies, stored.recipe), attempts);
  await attempts.try('removing the home directory from the paths', () => hideHomeIn(run.dir));
}

/** A recipe's directory is meant to be committed. The history stays as it is, because it is the evidence. */
async function hideHomeIn(dir: string): Promise<void> {
  for (const name of globSync(['{results.json,events.jsonl,report.html}', 'nodes/*.log'], {
    cwd: dir,
  })) {
    const text = await readFile(join(dir, name), 'utf8');
    const hidden = hideHome(text);
    if (hidden !== text) await writeFile(join(dir, name), hidden);
  }
}

/** Returns the recipes of a hunt or of a run. A directory that only has a similar name is not one. */
export function listRecipeDirectories(dir: string): string[] {
  return globSync(`recipe-[0-9]*/${RECIPE_FILE}`, { cwd: dir })
    .map((file) => join(dir, dirname(file)))
    .toSorted();
}

/** Returns undefined unless the path is a recipe's directory or file. Throws a `UserError` if that file is damaged. */
export async function readRecipe(path: string): Promise<StoredRecipe | undefined> {
  const dir = basename(path) === RECIPE_FILE ? dirname(path) : path;
  const file = join(dir, RECIPE_FILE);
  if (!existsSync(file)) return undefined;
  const { format, report, recipe } = resolvePaths(
    (await readDocument<Partial<StoredRecipe> & { format?: string }>(file)) ?? {},
    dir,
  );
  if (
    format === FORMAT &&
    report !== undefined &&
    Array.isArray(recipe?.steps) &&
    recipe.plan?.format === 'hermes-plan/1'
  )
    return {
      report: { ...report, dir, again: `hermes replay ${shellQuote(dir)}` },
      recipe: migrateRecipe(recipe),
    };
  throw new UserError(
    `${file} is not a recipe in a supported format.`,
    'Give a directory that hermes hunt or hermes shrink has written.',
  );
}

function migrateRecipe({ plan, steps, schedule, ...recipe }: Recipe): Recipe {
  return {
    ...recipe,
    plan: migratePlan(plan),
    steps: steps.map((step) => {
      const { healNs, role, isBackground, isAdded } = step;
      // Earlier releases stored the timing of a step without its sequence, which each trial assigns.
      const fault = migrateFault('due' in step ? step : { ...(step as FlatFault), sequence: 1 });
      return { ...fault, healNs, ...given({ role, isBackground, isAdded }) };
    }),
    ...(schedule && { schedule: schedule.map(migrateFault) }),
  };
}
