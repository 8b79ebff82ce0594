/** Runs one trial of a recipe on a new cluster, and decides how it counts. */
import { rm } from 'node:fs/promises';
import { abortAfter } from '../../base/long-timers.ts';
import { given } from '../../base/given.ts';
import { redact } from '../../base/secrets.ts';
import { getSignature } from '../../checkers/signature.ts';
import { classifyRun } from '../hunt/classify-run.ts';
import { nameKind } from '../../nemesis/fault.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import type { FuzzResult, FuzzRunOptions } from '../../runner/fuzz-types.ts';
import { makeExplicit, type PlanSize, sizeOf } from '../shrink/shrink-plan.ts';
import { planTrial } from '../diagnosis/plan-trial.ts';
import type { Recipe } from '../diagnosis/recipe.ts';
import { getSymptom } from './symptom.ts';

export interface FailedTrial {
  readonly outcome: 'failed';
  readonly dir: string;
  readonly signatures: readonly string[];
  readonly durationMs: number;
  readonly size: PlanSize;
}

/** A trial is inconclusive if it says nothing about the recipe. */
export type TrialResult =
  | FailedTrial
  | { readonly outcome: 'passed' }
  | { readonly outcome: 'inconclusive'; readonly why: string };

export type RecipeRunOptions = Pick<
  FuzzRunOptions,
  'store' | 'interrupt' | 'abort' | 'draw' | 'page'
>;

/** A trial may take this much longer than its workload to start, recover and be checked. */
const OVERTIME_LIMIT_MS = 600_000;
const CHECK_LIMIT_S = 60;

/** Runs the recipe on the builds and the files that the setup has now. */
export function runRecipe(
  setup: TestSetup,
  recipe: Recipe,
  seed: number,
  options: RecipeRunOptions,
): Promise<FuzzResult> {
  const { version, commit, build, target, checkFiles, module } = setup.context;
  const planned = planTrial(recipe, seed);
  const workload = { ...planned.workload, ...given({ sha256: module?.sha256 }) };
  const plan = { ...planned, workload, ...given({ version, commit, build, target, checkFiles }) };
  const settings = {
    ...options,
    plan,
    keep: 'never',
    allowMissingFaults: true,
    stopOnViolation: recipe.stopsEarly,
    logPatterns: recipe.logPatterns,
    check: { timeLimitS: CHECK_LIMIT_S, memoryMb: undefined },
  } as const;
  return fuzzRun(setup, seed, settings, {});
}

/** Keeps the run's directory in `store` only if the trial failed. Rejects only if `stop` is aborted. */
export async function runTrial(
  setup: TestSetup,
  recipe: Recipe,
  seed: number,
  store: string,
  stop: AbortSignal,
): Promise<TrialResult> {
  const timeout = abortAfter(recipe.plan.timeLimitMs + OVERTIME_LIMIT_MS);
  // An interrupted run would still heal its faults and read every key.
  const signals = {
    interrupt: new AbortController().signal,
    abort: AbortSignal.any([stop, timeout]),
  };
  try {
    const run = await runRecipe(setup, recipe, seed, { store, ...signals });
    const result = classifyTrial(recipe, run);
    if (result.outcome !== 'failed') await rm(run.directory.dir, { recursive: true, force: true });
    return result;
  } catch (error) {
    stop.throwIfAborted();
    return { outcome: 'inconclusive', why: redact((error as Error).message) };
  }
}

export function classifyTrial({ symptom, steps }: Recipe, run: FuzzResult): TrialResult {
  const { plan, history, results, directory } = run;
  const { anomalies, faults, seen, durationMs } = results;
  const signatures = anomalies.filter((each) => getSymptom(each) === symptom).map(getSignature);
  if (signatures.length > 0) {
    const started = faults.filter(({ startMs }) => startMs !== null).length;
    const size = { ...sizeOf(makeExplicit(plan, history.events)), faults: started };
    return { outcome: 'failed', dir: directory.dir, signatures, durationMs, size };
  }
  const classified = classifyRun({ ...run, faults, leaderChanges: null }, { knobs: [], known: [] });
  const isCutShort = seen?.stopped === true || anomalies.some(({ type }) => type === 'crash');
  const ineffective = steps
    .map(nameKind)
    .find((kind) => !faults.some((fault) => fault.bitten && nameKind(fault) === kind));
  const why =
    (classified.class === 'wasted' && classified.why) ||
    results.why ||
    (results.interrupted && 'The run was interrupted.') ||
    (isCutShort && 'Another failure ended the run.') ||
    (ineffective !== undefined && `The fault ${ineffective} never took effect.`);
  return why === false ? { outcome: 'passed' } : { outcome: 'inconclusive', why };
}
