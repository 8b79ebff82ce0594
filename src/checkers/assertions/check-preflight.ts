/** Explains a run that ended before its first operation, because the functions of its test did not work. */
import { describeOwnStall } from '../../base/own-stall.ts';
import type { History } from '../../history/event.ts';
import type { Verdict } from '../verdict.ts';
import type { FailedPreflight } from './observations.ts';
import { adviseOnTimeouts } from './timeout-advice.ts';

export function checkPreflight({ observer }: History): Verdict | undefined {
  const event = observer?.find(({ f }) => f === 'failed-preflight');
  if (event === undefined) return undefined;
  const { errors, stallMs = 0 } = event.value as unknown as FailedPreflight;
  const failures = Object.entries(errors).map(
    ([subject, error]) => `${subject} never succeeded (${error})`,
  );
  const advice = adviseOnTimeouts(Object.values(errors));
  const stall = advice && describeOwnStall(stallMs);
  const why = `Nothing could be tested, because ${failures.join(', and ')}.${advice}${stall ? ` ${stall}` : ''}`;
  return {
    checker: 'preflight',
    operations: 0,
    keys: 0,
    valid: 'unknown',
    reason: 'no-response',
    why,
  };
}
