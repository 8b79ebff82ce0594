/** Turns the directory of a failed trial into an example of its failure. */
import { cp, readFile, writeFile } from 'node:fs/promises';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { History } from '../../history/event.ts';
import { readHistory } from '../../history/read.ts';
import type { RunDirectory } from '../../history/store.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { BestEffort } from '../../runner/run/best-effort.ts';
import { readRunToRepeat } from '../../runner/run/results/read-run.ts';
import type { Results } from '../../runner/run/results/results.ts';

export interface FailedRun {
  readonly directory: RunDirectory;
  readonly plan: Plan;
  readonly history: History;
  readonly anomalies: readonly Anomaly[];
}

/** Writes the diagram of a real run's first anomaly and the run's report into its directory. */
export type DrawFailure = (
  run: RunDirectory,
  history: History,
  anomalies: readonly Anomaly[],
  attempts: BestEffort,
) => Promise<{ why: string; diagram: string; files: Readonly<Record<string, string>> }>;

export async function readFailedRun(dir: string): Promise<FailedRun> {
  const { directory, plan, results } = await readRunToRepeat(dir, dir);
  const { history } = await readHistory(directory.history);
  return { directory, plan, history, anomalies: results?.anomalies ?? [] };
}

/** Copies a finished run, and updates the paths in its results. */
export async function copyRun(from: RunDirectory, into: RunDirectory): Promise<void> {
  await cp(from.dir, into.dir, { recursive: true });
  const stored = await readFile(into.results, 'utf8');
  // The run may have moved since it was stored, and the paths of a recipe begin with `~`.
  const { dir = from.dir } = (JSON.parse(stored) as Partial<Results>).files ?? {};
  await writeFile(
    into.results,
    stored.replaceAll(dir, () => into.dir),
  );
}
