/** The first stage of `hermes shrink` on real clusters, which finds a recipe for each symptom of the run. */
import { random } from '../../base/random.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { cutRun } from '../diagnosis/cut-run.ts';
import { Diagnosis, type DiagnosisOptions, type RecipeRunner } from '../diagnosis/diagnosis.ts';
import type { DiagnosisResult } from '../diagnosis/diagnosis-result.ts';
import { listRecipeDirectories } from '../diagnosis/recipe-files.ts';
import { describeCut, formatTitle, nameStep, summarizeRecipe } from '../diagnosis/recipe-text.ts';
import { getSymptom } from '../trials/symptom.ts';
import { JobLimit } from '../trials/job-limit.ts';
import { listServerSettings } from '../diagnosis/server-settings.ts';
import { declaresDurability } from '../../runner/plan/plan-context.ts';
import { selectServerSettings } from '../../runner/plan/plan-server-settings.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { freshSeed } from '../../runner/fuzz-batch.ts';
import { createDrainingQueue } from '../trials/trial-queue.ts';
import { replaceRecipes } from './replace-recipes.ts';
import type { Search } from './shrink-search.ts';
import { type FailedRun, readFailedRun } from '../trials/failed-run.ts';
import type { Recipe } from '../diagnosis/recipe.ts';
import { runRecipe } from '../diagnosis/run-recipe.ts';

/** A failed trial of a recipe, with an anomaly that the original run also had. */
type Example = FailedRun & { readonly anomaly: Anomaly };

interface Options extends Pick<DiagnosisOptions, 'width' | 'stop' | 'getRemainingMs'> {
  /** The number of clusters that run at first. It rises up to `width` while processors are idle. */
  readonly initialJobs: number;
}

export async function diagnoseRun(
  search: Search,
  setup: TestSetup,
  { initialJobs, ...options }: Options,
): Promise<{ readonly diagnosis?: DiagnosisResult; readonly example?: Example | undefined }> {
  const { request, run, attempts } = search;
  const { plan, dir } = run;
  const { anomalies } = search.recorded;
  const earlier = listRecipeDirectories(dir);
  const printed = new Set<string>();
  const print = (line: string): void => {
    if (!printed.has(line)) request.note(`  ${line}`);
    printed.add(line);
  };
  const diagnosis = new Diagnosis({
    ...options,
    dir,
    tries: request.tries,
    seeds: random(freshSeed()),
    drawFailure: request.tools.drawFailure,
    onRecipe: (report) => print(summarizeRecipe(report)),
  });
  const queue = createDrainingQueue<Recipe>(new JobLimit(initialJobs, options.width));
  let trials = 0;
  // Recipes with one title may differ in their durations, settings and workloads, and each has its own counts.
  const variants = new Map<string, number>();
  const describe = (recipe: Recipe): string =>
    `candidate ${variants.getOrInsert(JSON.stringify(recipe), variants.size + 1)} (${formatTitle(recipe)})`;
  const runner: RecipeRunner = (recipe, seed, stop) =>
    queue.add(recipe, stop, async () => {
      const trial = await runRecipe(setup, recipe, seed, diagnosis.trialStore, stop);
      const why = trial.outcome === 'inconclusive' ? ` (${trial.why})` : '';
      if (!stop.aborted) print(`trial ${++trials}: ${describe(recipe)}: ${trial.outcome}${why}`);
      return trial;
    });
  const settings = {
    args: plan.args,
    options: Object.entries(plan.options).map((entry) => entry.join('=')),
  };
  const knobs = listServerSettings(settings, selectServerSettings({}, setup.context));
  for (const cut of cutRun({
    ...run,
    anomalies,
    knobs,
    isDurable: declaresDurability(run.plan.mode?.name, setup.context),
    logPatterns: listLogPatterns(anomalies),
  })) {
    print(`${cut.signatures[0]} first occurred ${describeCut(cut.recipe.steps.map(nameStep))}`);
    diagnosis.add(cut, dir, runner);
  }
  await diagnosis.finish();
  attempts.failed.push(...diagnosis.notes);
  const result = await replaceRecipes(diagnosis.result, earlier, search);
  const example = await attempts.try('reading a trial', () => readExample(result, anomalies));
  return { diagnosis: result, example };
}

/** The plan does not record `--log-pattern`, but the anomalies do, as `/pattern/`. */
function listLogPatterns(anomalies: readonly Anomaly[]): string[] {
  return anomalies.flatMap(({ type, detail }) =>
    type === 'log-pattern' ? String(detail?.['pattern']).slice(1, -1) : [],
  );
}

/** Prefers the recipe for the anomaly that the run lists first. */
async function readExample(
  { recipes }: DiagnosisResult,
  anomalies: readonly Anomaly[],
): Promise<Example | undefined> {
  for (const anomaly of anomalies) {
    const recipe = recipes.find(({ symptom }) => symptom === getSymptom(anomaly));
    if (recipe !== undefined) return { ...(await readFailedRun(recipe.dir)), anomaly };
  }
  return undefined;
}
