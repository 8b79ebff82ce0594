/** Keeps the values that identify a run from being masked, even if a variable of the environment has them too. */
import { rememberPublic } from '../../base/secrets.ts';
import type { Plan } from './plan.ts';

/** `others` are the run's paths and its command. */
export function rememberPublicValues(plan: Plan | undefined, ...others: readonly unknown[]): void {
  const { build, upgrade, services, flags, target, client, commit, workload } = plan ?? {};
  const own = [build, upgrade, services?.images, flags, target, client, commit, workload?.module];
  rememberPublic(JSON.stringify([...own, ...others]));
}
