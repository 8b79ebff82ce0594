/** Derives the value encoding from a plan and its workload. */
import type { Wire } from './translate.ts';
import type { Workload } from '../../harness/clients/workload.ts';
import type { Plan } from '../../harness/plan/plan.ts';

export function wireOf(
  { workload: { valueBytes } }: Plan,
  { elementBytes = 0, numbered }: Pick<Workload, 'elementBytes' | 'numbered'>,
): Omit<Wire, 'keyPrefix'> {
  return { elementBytes, valueBytes, ...(numbered === true && { numbered }) };
}
