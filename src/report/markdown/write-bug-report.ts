/** Implements `hermes report --markdown`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { rememberSecrets } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { sortByTime } from '../../checkers/analyze/verdict-document.ts';
import { getSignature } from '../../checkers/signature.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import {
  listRecipeDirectories,
  readRecipe,
  type StoredRecipe,
} from '../../search/diagnosis/recipe-files.ts';
import { getSymptom } from '../../search/trials/symptom.ts';
import { rememberPublicValues } from '../../runner/plan/public-values.ts';
import { readLogExcerpt } from '../../runner/run/log-excerpt.ts';
import { readRun } from '../../runner/run/read-run.ts';
import { readSamples } from '../../runner/run/read-samples.ts';
import type { History } from '../../history/event.ts';
import { readHistory } from '../../history/read.ts';
import { locate } from '../../history/store.ts';
import { checkOutput } from '../../history/check-output.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import type { ReportDocument, ReportOptions } from '../html/read-report.ts';
import { formatBugReport } from './bug-report.ts';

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
  const relevant = all.anomalies.filter(
    (each) => stored === undefined || getSymptom(each) === stored.recipe.symptom,
  );
  const results = { ...all, anomalies: selectFirst(relevant, history) };
  const samples = await readSamples(directory.events).catch(() => []);
  const logs = await readLogExcerpt(directory, { plan, history, samples }, results);
  const text = formatBugReport({ plan, results, history, logs, recipe: stored?.report });
  await writeAtomically(file, [text]);
  return { file, bytes: Buffer.byteLength(text), valid: all.valid, history: directory.history };
}

/** Returns the earliest anomaly of each signature, because the later ones are often its consequences. */
function selectFirst(anomalies: readonly Anomaly[], { events }: History): Anomaly[] {
  const sorted = [...sortByTime(anomalies, events).map(({ anomaly }) => anomaly), ...anomalies];
  return [...Map.groupBy(sorted, getSignature).values()].flatMap((same) => same.slice(0, 1));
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
