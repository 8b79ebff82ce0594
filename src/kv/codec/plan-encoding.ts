/** Derives the value encoding from a plan and its workload. */
import type { ValueEncoding } from './translate.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import type { Plan } from '../../runner/plan/plan.ts';

export function encodingForPlan(
  { workload: { valueBytes, payloads } }: Plan,
  { elementBytes = 0, numbered }: Pick<Workload, 'elementBytes' | 'numbered'>,
): Omit<ValueEncoding, 'keyPrefix'> {
  if (payloads !== undefined)
    return {
      elementBytes: elementBytes > 0 ? payloads.bytes : 0,
      valueBytes: 0,
      integers: { elementBytes, numbered },
    };
  return { elementBytes, valueBytes, ...(numbered === true && { numbered }) };
}
