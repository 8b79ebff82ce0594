/** Checks `--max-outage`: the longest time for which the clients of all nodes together got no response. */
import { duration, formatSeconds } from '../../base/format.ts';
import { isResponse } from '../../base/outcomes.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { getShapeSpec, KINDS } from '../../nemesis/kinds.ts';
import type { Plan } from '../plan/plan.ts';
import type { FaultRecord } from './fault-record.ts';

/** Returns an anomaly if an outage reached the plan's limit. A time in which the clients were merely idle is no outage. */
export function findLongOutage(
  { maxOutageMs, ops }: Pick<Plan, 'maxOutageMs' | 'ops'>,
  events: readonly HistoryEvent[],
  faults: readonly Pick<FaultRecord, 'fault' | 'startNs' | 'endNs'>[],
): Anomaly | undefined {
  if (maxOutageMs === undefined) return undefined;
  // A client cannot invoke anything while its node is down, so such a fault also starts an outage.
  const silencing = faults.filter(
    ({ fault }) => (KINDS[fault.kind].silences ?? getShapeSpec(fault)?.silences) === true,
  );
  let longest = { fromNs: 0, lengthNs: 0 };
  let invoked = 0;
  let servedNs = 0;
  let waitingSinceNs: number | undefined;
  for (const [i, event] of events.entries()) {
    const { type, time } = event;
    if (type === 'invoke' && waitingSinceNs === undefined) {
      const stopped =
        invoked < ops
          ? silencing.find(({ startNs = -1 }) => startNs >= servedNs && startNs < time)
          : undefined;
      waitingSinceNs =
        stopped !== undefined && time >= (stopped.endNs ?? Infinity) ? stopped.startNs : time;
    }
    if (type === 'invoke') invoked++;
    if (!isResponse(event.f, event) && i < events.length - 1) continue;
    if (waitingSinceNs !== undefined && time - waitingSinceNs > longest.lengthNs)
      longest = { fromNs: waitingSinceNs, lengthNs: time - waitingSinceNs };
    [waitingSinceNs, servedNs] = [undefined, time];
  }
  const outageMs = Math.round(longest.lengthNs / 1e6);
  if (outageMs < maxOutageMs) return undefined;
  const why = `No client was served for ${duration(outageMs)}, beginning ${formatSeconds(longest.fromNs, 1)} into the run. --max-outage is ${duration(maxOutageMs)}.`;
  return { type: 'outage', why, operations: [], detail: { outageMs, fromNs: longest.fromNs } };
}
