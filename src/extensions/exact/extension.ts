/** Performs the runs of `--exact` in an emulated guest, where they repeat exactly. */
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { deployOn } from '../../runner/setup/deployment.ts';
import type { Extension } from '../../runner/setup/extension.ts';

export async function createExactExtension(request: PlanRequest): Promise<Extension | undefined> {
  if (request.exact !== true) return undefined;
  const [runtime, exact] = (await import('./exact-runtime.ts')).createExactRuntime(request);
  return {
    deploy: (target) => deployOn(runtime, target),
    timedAs: 'an exact run',
    repeatsExactly: true,
    // A guest enforces the time limit itself, on its own clock.
    needsExtraMs: () => Infinity,
    amendPlan: (plan) => ({ ...plan, exact }),
    record: async (run) => (await import('./record-in-guest.ts')).recordInGuest(run),
    addResults: async (run, { needsReplay, attempts }) => ({
      exact: await (await import('./verify-run.ts')).verifyRun(run, needsReplay, attempts),
    }),
  };
}
