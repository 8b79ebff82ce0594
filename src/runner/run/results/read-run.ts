/** Reads a recorded run's plan, and its results if it finished. Both pass through `migrate.ts`. */
import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { UserError } from '../../../base/user-error.ts';
import { resolvePaths } from '../../../history/project-paths.ts';
import { locate, type RunDirectory } from '../../../history/store.ts';
import type { Plan } from '../../plan/plan.ts';
import { migratePlan, migrateResults, type StoredPlan } from './migrate.ts';
import type { Results } from './results.ts';

export interface RecordedRun {
  readonly directory: RunDirectory;
  readonly plan: Plan;
  /** The run's results, or undefined if the run did not finish. */
  readonly results: Results | undefined;
}

/**
 * Reads the run that `argument` names, in any form that `locate` accepts. Throws a `UserError` if there is no such run
 * or it has no plan.
 */
export async function readRun(argument: string | undefined, store: string): Promise<RecordedRun> {
  const { run: directory, history } = await locate(argument, store);
  if (directory === undefined)
    throw new UserError(
      `${history} is a standalone history, not a run.`,
      "Give a run's directory or its seed.",
    );
  const plan = await readPlan(directory.plan);
  if (plan?.format !== 'hermes-plan/1')
    throw new UserError(
      `${directory.plan} is missing or is not a plan in a supported format.`,
      'Give the directory of a run that hermes fuzz recorded.',
    );
  return { directory, plan, results: await readResults(directory.results) };
}

/** Like `readRun`, but with the reduced plan that repeats the run's failure, if it has one. */
export async function readRunToRepeat(
  argument: string | undefined,
  store: string,
): Promise<RecordedRun> {
  const run = await readRun(argument, store);
  return { ...run, plan: (await readPlan(run.directory.replayPlan)) ?? run.plan };
}

export function readPlan(path: string): Promise<Plan | undefined> {
  return readDocument(path, (stored: StoredPlan) =>
    migratePlan(resolvePaths(stored, dirname(path))),
  );
}

export function readResults(path: string): Promise<Results | undefined> {
  return readDocument(path, migrateResults);
}

/** Reads a stored JSON file. Returns undefined if it is missing, or too corrupt to parse and migrate. */
export async function readDocument<T>(
  path: string,
  migrate: (stored: never) => T = (stored) => stored,
): Promise<T | undefined> {
  try {
    return migrate(JSON.parse(await readFile(path, 'utf8')) as never) ?? undefined;
  } catch {
    return undefined;
  }
}
