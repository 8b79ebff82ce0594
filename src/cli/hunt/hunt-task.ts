/** The tasks that a hunt hands to its worker processes, and their outcomes. */
import { redact } from '../../base/secrets.ts';
import { toForm } from '../../checkers/signature.ts';
import type { ClassifiedRun } from '../../harness/hunt/classify-run.ts';
import type { Example, Shrunk } from '../../harness/hunt/hunt-result.ts';
import type { PlanRequest } from '../../harness/plan/plan-request.ts';
import type { FuzzRunOptions } from '../../harness/runner/fuzz-run.ts';

export interface RunTask {
  readonly kind: 'run';
  readonly seed: number;
  readonly request: PlanRequest;
  /** The settings in the request that the hunt drew. */
  readonly knobs: readonly string[];
  /** The signatures of `--known`. */
  readonly known: readonly string[];
  readonly settings: Pick<FuzzRunOptions, 'check' | 'logPatterns'>;
  /** The hunt's directory, in which the run is recorded. */
  readonly dir: string;
  /** The keys of the groups that have enough examples. A run that belongs to no other is discarded. */
  readonly saturated: readonly string[];
}

export interface RunOutcome {
  readonly run: ClassifiedRun;
  /** Set if the run was kept on disk. */
  readonly recorded?: Omit<Example, 'why'>;
  /** Whether the machine was too busy for the run. */
  readonly overloaded: boolean;
  /** The resources that could not be removed. */
  readonly left: readonly string[];
}

/** Returns the outcome of a run that ended with an error instead of a verdict. */
export function toWasted({ message }: Pick<Error, 'message'>): RunOutcome {
  const why = redact(message);
  const cause = toForm(why.split('\n', 1)[0] ?? '');
  return { run: { class: 'wasted', cause, why }, overloaded: true, left: [] };
}

export interface ShrinkTask {
  readonly kind: 'shrink';
  readonly request: PlanRequest;
  readonly dir: string;
  readonly signature: string;
  readonly timeLimitS: number;
}

export interface Outcomes {
  readonly run: RunOutcome;
  readonly shrink: Shrunk;
}

export type Task = RunTask | ShrinkTask;

/** A worker performs one task at a time, and responds to each with its outcome, or with null if it was aborted. */
export type WorkerMessage = Task | { readonly kind: 'abort' };
