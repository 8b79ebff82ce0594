/** Asks the target of a finished run whether its caveat about failovers applies. */
import { raceAbort } from '../../../base/aborted.ts';
import { outlivesRun } from '../../../base/deployment-facts.ts';
import { given } from '../../../base/given.ts';
import { abortAfter } from '../../../base/timers.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import type { Target } from '../../../cluster/target.ts';
import type { FailoverResults } from '../../plan/caveat.ts';
import { removeCaveat } from '../../plan/plan-checks.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunRecord } from '../run-record.ts';

const TIMEOUT_MS = 3000;

/** Returns undefined if a failover occurred or if that is unknown, so that the caveat stays. */
export async function ruleOutFailover(
  plan: Pick<Plan, 'caveat' | 'runtime'>,
  { gone, leaderChanges = 0 }: Pick<RunRecord, 'gone' | 'leaderChanges'>,
  { failoverCaveat }: Pick<Target, 'failoverCaveat'>,
  nodes: readonly NodeInfo[] | undefined,
): Promise<FailoverResults | undefined> {
  const { caveat } = plan;
  if (failoverCaveat === undefined || !caveat?.includes(failoverCaveat.text)) return undefined;
  // The plan lacks the settings of a cluster that was already running, so their effects would look like a bug.
  if (nodes === undefined || gone !== undefined || outlivesRun(plan)) return undefined;
  // Polling can miss a failover, but one that it saw counts even if a disk fault has erased the nodes' record of it.
  if (leaderChanges > 0) return undefined;
  const signal = abortAfter(TIMEOUT_MS);
  const ask = async (): Promise<boolean> => failoverCaveat.applies(nodes, signal);
  if ((await raceAbort(ask(), signal).catch(() => true)) !== false) return undefined;
  return { noFailover: true, ...given({ caveat: removeCaveat(caveat, failoverCaveat.text) }) };
}
