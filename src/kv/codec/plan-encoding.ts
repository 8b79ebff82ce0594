/** Derives the value encoding from a plan and its workload. */
import type { ValueEncoding } from './translate.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import type { Plan } from '../../runner/plan/plan.ts';

export function encodingForPlan(
  { workload: { valueBytes } }: Plan,
  { elementBytes = 0, numbered }: Pick<Workload, 'elementBytes' | 'numbered'>,
): Omit<ValueEncoding, 'keyPrefix'> {
  return { elementBytes, valueBytes, ...(numbered === true && { numbered }) };
}
