/** Says if a run did not reach the number or the rate of operations that was requested. */
import { count } from '../../../base/format.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import type { RunRecord } from '../run-record.ts';

/** The rate varies by chance, so only a mean below this share of the requested one is reported. */
const MIN_RATE_SHARE = 0.8;

/** A run that was stopped on purpose has no shortfall. */
export function listShortfalls(
  { ops = 0, rate }: Pick<PlanRequest, 'ops' | 'rate'>,
  { tally, interrupted, violation }: Pick<RunRecord, 'tally' | 'interrupted' | 'violation'>,
  events: readonly HistoryEvent[],
): string[] {
  const { invoked } = tally;
  if (interrupted || violation?.stopped === true || invoked === 0) return [];
  // The final reads follow the operations of the workload.
  const last = events.filter(({ type }) => type === 'invoke')[invoked - 1];
  const perSecond = (invoked * 1e9) / (last?.time ?? 0);
  const shortfalls: string[] = [];
  if (invoked < ops)
    shortfalls.push(`only ${count(invoked)} of the ${count(ops)} operations were sent`);
  if (perSecond < MIN_RATE_SHARE * Number(rate))
    shortfalls.push(
      `the rate was ${perSecond.toFixed(1)} operations per second instead of ${rate}`,
    );
  return shortfalls;
}
