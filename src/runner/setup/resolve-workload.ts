/** Selects the requested workload, or else the first one that the system supports. */
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../clients/workload.ts';
import { planBugs } from '../plan/plan-bugs.ts';
import type { PlanRequest } from '../plan/plan-request.ts';
import { type LoadedWorkload, loadWorkload, WORKLOADS } from './user-modules.ts';
import { applyCheckFlags } from './workload-checks.ts';
import type { Loaded } from '../../base/modules/user-module.ts';
import type { Subject } from '../plan/subject.ts';
import type { Extension } from './extension.ts';

/** Returns the workload of a run, with the checks that the request selects. */
export async function resolveWorkload(
  request: PlanRequest,
  subject: Subject,
  extensions: readonly Extension[],
): Promise<LoadedWorkload> {
  const own = extensions.find((each) => each.resolveWorkload)?.resolveWorkload?.(request);
  return own ?? applyCheckFlags(await selectWorkload(request, subject, extensions), request);
}

/**
 * Loads the requested workload, or else the first supported one. If the system sets `strictWorkloads`, an unsupported
 * operation causes a `UserError` unless `--mix` is given, because silently dropping half of a workload would overstate
 * what was tested.
 */
async function selectWorkload(
  request: PlanRequest,
  subject: Subject,
  extensions: readonly Extension[],
): Promise<LoadedWorkload> {
  const bugWorkloads = planBugs(request.bugs ?? [], subject).flatMap(
    ({ run }) => run?.workload ?? [],
  );
  const name = request.workload ?? bugWorkloads[0] ?? subject.target.usualWorkload;
  if (subject.strictWorkloads !== true)
    return loadWorkload(name ?? (WORKLOADS[0] as string), request.objects, extensions);
  const isSupported = (f: string): boolean => subject.target.operations.includes(f);
  if (name === undefined) return firstSupported(isSupported);
  const workload = await loadWorkload(name, request.objects, extensions);
  const missing = workload.value.needs.filter((f) => !isSupported(f));
  if (missing.length === 0 || request.mix !== undefined) return workload;
  const supported = (await listSupported(isSupported)).map(({ value }) => value.name);
  throw new UserError(
    `the workload ${workload.value.name} needs ${missing.join(', ')}, which ${subject.target.name} does not support.`,
    `Choose a supported one with --workload: ${supported.join(', ')}.`,
  );
}

async function listSupported(isSupported: (f: string) => boolean): Promise<Loaded<Workload>[]> {
  const all = await Promise.all(WORKLOADS.map((name) => loadWorkload(name)));
  return all.filter(({ value }) => value.needs.every(isSupported));
}

/** Returns the default workload if it is supported, or else the first one that is. */
async function firstSupported(isSupported: (f: string) => boolean): Promise<Loaded<Workload>> {
  const defaultWorkload = await loadWorkload(WORKLOADS[0] as string);
  return defaultWorkload.value.needs.every(isSupported)
    ? defaultWorkload
    : ((await listSupported(isSupported))[0] ?? defaultWorkload);
}
