/** Decides which options in a run's log apply to its check, and reports the source of the guarantee. */
import { DEFAULT_MODEL, isConsistencyModel } from '../elle/models.ts';
import type { CheckJob, CheckResult } from './check-types.ts';

/** Returns whether one of Maelstrom's workloads only has to converge, although its operations do not show that. */
export function isConvergent(workload: string | undefined): boolean {
  return workload === 'g-set' || workload === 'g-counter' || workload === 'pn-counter';
}

/** Returns whether the flags say what to check. */
export function isOverridden({ model, request }: CheckJob): boolean {
  return model !== undefined || request.checkers !== undefined;
}

/** Returns the logged workload, if it determines the check and the flags do not. */
export function selectWorkload(job: CheckJob): string | undefined {
  const workload = job.jepsenRun?.workload;
  return !isOverridden(job) && (isConvergent(workload) || workload?.startsWith('txn-'))
    ? workload
    : undefined;
}

/** Returns the consistency models of the flags, or else those in the log. */
export function selectModels({ jepsenRun, request }: CheckJob): readonly string[] | undefined {
  const logged = jepsenRun?.consistencyModels;
  return request.consistencyModels ?? (logged?.every(isConsistencyModel) ? logged : undefined);
}

/** Returns notes on a workload or a model that the user has not chosen, and on a file that may decide an ambiguous verdict. */
export function describeSources(job: CheckJob, { verdict, reading }: CheckResult): string[] {
  const { consistencyModels: logged, checkerOptions = {}, ednForm } = job.jepsenRun ?? {};
  const workload = selectWorkload(job);
  const models = selectModels(job);
  const notes = Object.entries(checkerOptions).map(
    ([name, value]) => `the run's option ${name} (${value}) is not checked or applied`,
  );
  if (workload !== undefined)
    notes.push(`workload: ${workload} (from the run's log; override with --checker or --model)`);
  if (ednForm !== undefined && verdict.valid === 'unknown' && verdict.reason === 'ambiguous')
    notes.push(
      `${ednForm} in the same directory has fields that this file omits; check it instead`,
    );
  const { consistency } = verdict;
  if (consistency === undefined || job.request.consistencyModels !== undefined) return notes;
  if (logged !== undefined)
    notes.push(
      models === undefined
        ? `the run's log asks for ${logged.join(', ')}, which hermes cannot check`
        : `consistency models: ${logged.join(', ')} (from the run's log; override with --expect)`,
    );
  if (models === undefined && reading !== undefined && consistency.refuted.includes(DEFAULT_MODEL))
    notes.push(
      `${DEFAULT_MODEL} is only the default; use --expect MODEL if the system guarantees only a weaker one`,
    );
  return notes;
}
