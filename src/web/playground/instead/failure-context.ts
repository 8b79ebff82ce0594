/** Replaces `report/failure-context.ts`, whose findings refer to files. The playground checks only histories without a plan. */
import type { Line } from '../../../report/text.ts';

export function describeFailureContext(): Line[] {
  return [];
}
