/** Lists the user's files that a plan needs to run again. */
import { isAbsolute } from 'node:path';
import type { Plan } from './plan.ts';

export interface PlanFile {
  readonly path: string;
  /** The checksum at the time of the run, if the plan records it. */
  readonly sha256?: string | undefined;
}

/** Leaves out the server's executable, and the certificates and keys, which must not be passed on. */
export function listPlanFiles({
  target,
  workload,
  checkFiles = [],
  client,
  flags,
}: Plan): PlanFile[] {
  const { module = '', sha256 } = workload;
  const others = [client ?? flags?.client, flags?.compose, flags?.kubernetes].flat();
  return [target ?? [], { path: module, sha256 }, checkFiles, others.map((path = '') => ({ path }))]
    .flat()
    .filter(({ path }) => isAbsolute(path));
}
