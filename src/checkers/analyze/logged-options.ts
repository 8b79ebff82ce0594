/** Decides which options of a run's logged command line apply to its check, and reports the source of the guarantee. */
import { isConvergent } from '../../history/import/importer.ts';
import { DEFAULT_MODEL, isConsistencyModel } from '../elle/models.ts';
import type { CheckJob, CheckResult } from './check-types.ts';

/** Returns the logged workload, if it determines the check and the flags do not. */
export function selectWorkload({ jepsenRun, model, request }: CheckJob): string | undefined {
  const workload = jepsenRun?.workload;
  const isOverridden = model !== undefined || request.checkers !== undefined;
  return !isOverridden && (isConvergent(workload) || workload?.startsWith('txn-'))
    ? workload
    : undefined;
}

/** Returns the consistency models of the flags, or else those of the logged command line. */
export function selectModels({ jepsenRun, request }: CheckJob): readonly string[] | undefined {
  const logged = jepsenRun?.consistencyModels;
  return request.consistencyModels ?? (logged?.every(isConsistencyModel) ? logged : undefined);
}

/** Returns notes on a workload or a model that the user has not chosen, and on a file that may decide an ambiguous verdict. */
export function describeSources(job: CheckJob, { verdict, reading }: CheckResult): string[] {
  const { consistencyModels: logged, ednForm } = job.jepsenRun ?? {};
  const workload = selectWorkload(job);
  const models = selectModels(job);
  const notes: string[] = [];
  if (workload !== undefined)
    notes.push(
      `workload: ${workload} (from the logged command line; override with --checker or --model)`,
    );
  if (ednForm !== undefined && verdict.valid === 'unknown' && verdict.reason === 'ambiguous')
    notes.push(
      `${ednForm} in the same directory has fields that this file omits; check it instead`,
    );
  const { consistency } = verdict;
  if (consistency === undefined || job.request.consistencyModels !== undefined) return notes;
  if (logged !== undefined)
    notes.push(
      models === undefined
        ? `the logged command line asks for ${logged.join(', ')}, which hermes cannot check`
        : `consistency models: ${logged.join(', ')} (from the logged command line; override with --expect)`,
    );
  if (models === undefined && reading !== undefined && consistency.refuted.includes(DEFAULT_MODEL))
    notes.push(
      `${DEFAULT_MODEL} is only the default; use --expect MODEL if the system promises a weaker one`,
    );
  return notes;
}
