/** Runs a *trial*: one plan on a new cluster, to see whether it shows a particular failure. */
import { rm } from 'node:fs/promises';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import type { FuzzResult, FuzzRunOptions } from '../../runner/fuzz-types.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { classifyTrial, type Expectation, type TrialResult } from './classify-trial.ts';

export interface Trial extends Expectation {
  readonly plan: Plan;
  readonly settings: Pick<FuzzRunOptions, 'stopOnViolation' | 'logPatterns' | 'trace'>;
}

export type RecordOptions = Pick<
  FuzzRunOptions,
  'store' | 'interrupt' | 'abort' | 'draw' | 'page' | 'knownSignatures'
>;

const CHECK_LIMIT_S = 60;

/** Keeps the run's directory, whatever the outcome. */
export async function recordTrial(
  setup: TestSetup,
  trial: Trial,
  options: RecordOptions,
): Promise<{ readonly run: FuzzResult; readonly result: TrialResult }> {
  const { plan } = trial;
  const settings = {
    ...options,
    ...trial.settings,
    // A run that ended at a known failure would lack the rest of its test.
    ...(options.knownSignatures?.length && { stopOnViolation: false }),
    plan,
    keep: 'never',
    allowMissingFaults: true,
    check: { timeLimitS: CHECK_LIMIT_S, memoryMb: undefined },
  } as const;
  const run = await fuzzRun(setup, plan.seed, settings, {});
  return { run, result: classifyTrial(trial, run) };
}

/** Keeps the run's directory in `store` only if the trial failed. */
export async function runTrial(
  setup: TestSetup,
  trial: Trial,
  store: string,
  abort: AbortSignal,
): Promise<TrialResult> {
  // An interrupted run would still heal its faults and read every key.
  const interrupt = new AbortController().signal;
  const { run, result } = await recordTrial(setup, trial, { store, interrupt, abort });
  if (result.outcome !== 'failed') await rm(run.directory.dir, { recursive: true, force: true });
  return result;
}
