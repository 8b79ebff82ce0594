/** The tasks that a hunt hands to its worker processes, and their outcomes. */
import { redact } from '../../base/secrets.ts';
import { maskNumbers } from '../../checkers/signature.ts';
import type { Limits } from '../../checkers/verdict.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import type { CutRun, Recipe } from '../diagnosis/recipe.ts';
import type { TrialResult } from '../trials/classify-trial.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { ClassifiedRun, RunContext, WastedRun } from './classify-run.ts';
import type { Round } from './draw-round.ts';
import type { Example, Shrunk } from './hunt-result.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { FuzzResult, FuzzRunOptions } from '../../runner/fuzz-types.ts';
import type { RunRecord } from '../../runner/run/run-record.ts';
import type { ShrinkTools } from '../shrink/shrink-search.ts';

/** The parts of a hunt that need the simulator or the reports, which the search does not import. */
export interface HuntTools extends ShrinkTools {
  simulatePlan(
    plan: Plan,
    options: Pick<FuzzRunOptions, 'logPatterns'> & {
      readonly workload: Workload;
      readonly limits: Limits;
      readonly signal: AbortSignal;
    },
  ): Promise<Pick<FuzzResult, 'verdict' | 'history'> & { readonly runRecord: RunRecord }>;
  /** Writes `report.html` into the directory of a run. */
  writeReport(dir: string): Promise<unknown>;
}

export interface RunTask extends RunContext, Pick<FuzzRunOptions, 'earlierSteps'> {
  readonly kind: 'run';
  readonly seed: number;
  readonly requests: Round;
  /** Whether the round needs a new cluster. */
  readonly fresh: boolean;
  /** The time after which adaptive faults end. */
  readonly limitMs: number;
  readonly settings: Pick<FuzzRunOptions, 'check' | 'logPatterns'>;
  /** The hunt's directory, in which the run is recorded. */
  readonly dir: string;
  /** The keys of the groups that have enough examples. A failed run is kept on disk only if one of its failures is in another group. */
  readonly saturated: readonly string[];
}

export interface RunOutcome {
  readonly run: ClassifiedRun;
  /** Set if the run was kept on disk. */
  readonly recorded?: Omit<Example, 'why'>;
  /** The new failures of a run on a real cluster, each up to its first violation. */
  readonly cuts?: readonly CutRun[];
}

export interface RoundOutcome {
  /** The outcomes in the order of the requests. If the cluster did not start, there is only one. */
  readonly runs: readonly RunOutcome[];
  /** The cause, if an error ended the whole round. */
  readonly error?: string;
  /** Whether the target's `setup` succeeded when it was repeated for a run. It is omitted if the round does not show that. */
  readonly canShare?: boolean;
  /** Whether the machine was too busy for the round. */
  readonly overloaded: boolean;
  /** Whether the worker has kept the cluster. */
  readonly warm: boolean;
  /** The longest outage that the system ended by itself while a fault was still active. It is 0 if there was none. */
  readonly reactionMs?: number;
  /** The failover time that the settings of the started cluster showed. */
  readonly detectedFailoverMs?: number;
  /** Whether each power loss of the round took effect. */
  readonly powerLosses?: readonly boolean[];
}

/** Returns the outcome of a run that ended with an error instead of a verdict. */
export function createWastedOutcome({
  message,
  hint,
}: Pick<Error, 'message'> & { readonly hint?: string | undefined }): { run: WastedRun } {
  const why = redact(hint === undefined ? message : `${message}\n${hint}`);
  const cause = maskNumbers(why.split('\n', 1)[0] ?? '');
  return { run: { class: 'wasted', cause, why } };
}

export function createWastedRound(error: Pick<Error, 'message'>): RoundOutcome {
  const outcome = createWastedOutcome(error);
  return { runs: [outcome], error: outcome.run.cause, overloaded: false, warm: false };
}

export interface ShrinkTask {
  readonly kind: 'shrink';
  readonly request: PlanRequest;
  readonly dir: string;
  readonly signature: string;
  readonly timeLimitS: number;
}

export interface TrialTask {
  readonly kind: 'trial';
  readonly request: PlanRequest;
  readonly recipe: Recipe;
  readonly seed: number;
  readonly store: string;
}

export interface Outcomes {
  readonly trial: TrialResult;
  readonly run: RoundOutcome;
  readonly shrink: Shrunk;
  /** The resources that the worker could not remove. */
  readonly close: readonly string[];
}

export type Task = RunTask | ShrinkTask | TrialTask | { readonly kind: 'close' };

/** A worker performs one task at a time. */
export type WorkerMessage = Task | { readonly kind: 'abort' };

/** The outcome is null if the task was aborted. */
export type WorkerResponse = { readonly outcome: unknown } | { readonly error: string };
