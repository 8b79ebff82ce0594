/** Reads a recorded run's plan, and its results if it finished. */
import { readFile } from 'node:fs/promises';
import { UserError } from '../../base/user-error.ts';
import { locate, type RunDirectory } from '../../history/store.ts';
import type { Plan } from '../plan/plan.ts';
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
  const plan = await readDocument<Plan>(directory.plan);
  if (plan?.format !== 'hermes-plan/1')
    throw new UserError(
      `${directory.plan} is missing or is not a plan in a supported format.`,
      'Give the directory of a run that hermes fuzz recorded.',
    );
  return { directory, plan, results: await readDocument<Results>(directory.results) };
}

/** Like `readRun`, but with the reduced plan that repeats the run's failure, if it has one. */
export async function readRunToRepeat(
  argument: string | undefined,
  store: string,
): Promise<RecordedRun> {
  const run = await readRun(argument, store);
  return { ...run, plan: (await readDocument<Plan>(run.directory.replayPlan)) ?? run.plan };
}

/** Reads a JSON file of a run. Returns undefined if it is missing or corrupt. */
export async function readDocument<T>(path: string): Promise<T | undefined> {
  try {
    return (JSON.parse(await readFile(path, 'utf8')) as T | null) ?? undefined;
  } catch {
    return undefined;
  }
}
