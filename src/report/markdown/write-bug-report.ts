/** Implements `hermes report --markdown`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { rememberSecrets } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { isCrash } from '../../checkers/signature.ts';
import {
  listRecipeDirectories,
  readRecipe,
  type StoredRecipe,
} from '../../search/diagnosis/recipe-files.ts';
import { getSymptom } from '../../search/trials/symptom.ts';
import { rememberPublicValues } from '../../runner/plan/public-values.ts';
import { readLogExcerpt } from '../../runner/run/logs/log-excerpt.ts';
import { readRun } from '../../runner/run/results/read-run.ts';
import { readSamples } from '../../runner/run/results/read-samples.ts';
import { readHistory } from '../../history/read.ts';
import { locate } from '../../history/store.ts';
import { checkOutput } from '../../history/check-output.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import type { ReportDocument, ReportOptions } from '../html/read-report.ts';
import { formatBugReport } from './bug-report.ts';

/** The report selects from this many lines, so that it reaches a fault that long preceded the anomaly. */
const MAX_LOG_LINES = 30_000;

/** Throws a `UserError` unless the argument is a recipe, an invalid run or a run with differences from serial runs. */
export async function writeBugReport(
  argument: string | undefined,
  { store, out }: ReportOptions,
): Promise<ReportDocument> {
  rememberSecrets(process.env);
  const stored = await findRecipe(argument, store);
  const { directory, plan, results: all } = await readRun(stored?.report.dir ?? argument, store);
  if (all === undefined || (all.valid !== false && !all.comparison?.differences.length))
    throw new UserError(
      `${directory.dir} has no invalid verdict, so there is no bug to report.`,
      'Give a recipe or an invalid run, or remove --markdown.',
    );
  rememberPublicValues(plan, all.again, directory.dir);
  const file = out ?? join(directory.dir, 'report.md');
  checkOutput(file, 'markdown', [directory.history]);
  const { history } = await readHistory(directory.history);
  const anomalies = all.anomalies.filter(
    (each) => stored === undefined || getSymptom(each) === stored.recipe.symptom,
  );
  const results = { ...all, anomalies };
  const samples = await readSamples(directory.events).catch(() => []);
  // The logs surround the anomaly that leads the evidence, although another may be earlier.
  const leading = { ...all, anomalies: anomalies.filter((each, i) => i === 0 || isCrash(each)) };
  const logs = await readLogExcerpt(directory, { plan, history, samples }, leading, MAX_LOG_LINES);
  const text = formatBugReport({
    plan,
    results,
    history,
    samples,
    logs,
    recipe: stored?.report,
    dir: directory.dir,
  });
  await writeAtomically(file, [text]);
  return { file, bytes: Buffer.byteLength(text), valid: all.valid, history: directory.history };
}

/** Returns the recipe that the argument names, or the only one of a hunt or of a shrunk run. */
async function findRecipe(
  argument: string | undefined,
  store: string,
): Promise<StoredRecipe | undefined> {
  const dir =
    argument !== undefined && existsSync(argument)
      ? argument
      : (await locate(argument, store)).run?.dir;
  if (dir === undefined) return undefined;
  const own = await readRecipe(dir);
  if (own !== undefined) return own;
  const inner = listRecipeDirectories(dir);
  if (inner.length <= 1) return readRecipe(inner[0] ?? dir);
  throw new UserError(
    `${dir} has ${inner.length} recipes, and a bug report describes one.`,
    `Choose one, for example: hermes report ${inner[0]} --markdown`,
  );
}
