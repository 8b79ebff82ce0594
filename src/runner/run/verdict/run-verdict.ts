/** The rules that combine the verdict on a history with everything else that happened in the run. */
import type { Verdict } from '../../../checkers/verdict.ts';
import { explainWeakness } from '../../../checkers/weak.ts';
import { UNSCALED_ROUND_TRIP_MS, longestRoundTripMs } from '../../../cluster/regions/regions.ts';
import { decide, type Finding } from '../../requirements/finding.ts';
import { explainUnmet, listWeaknesses } from '../../requirements/requirement.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Span } from '../../plan/sim-conditions.ts';
import { excuseAbortedSocket } from './aborted-socket.ts';
import { beyondPromise } from './damaged-nodes.ts';
import { explainWeakExits, groupExits } from './excused-exits.ts';
import { excuseFailedSyncs } from './failed-syncs.ts';
import { excuseExhaustion } from './payload-verdict.ts';
import { findInternal, findStuck, listCrashes, listViolations } from './run-anomalies.ts';
import type { RunContext, RunEvents, RunFacts } from './run-facts.ts';
import { listUnmet, type PassCriteria } from './run-requirements.ts';
import * as doubts from './unknown-reasons.ts';
import { excuseUnsupportedCall } from './unsupported-call.ts';

type Rule<F = Finding> = F extends Finding
  ? readonly [F['effect'], (facts: RunFacts) => F['value'] | readonly F['value'][] | undefined]
  : never;

/** The rules are in order of precedence, except that a premise or an excuse overrides the findings before it. */
const RULES: readonly Rule[] = [
  ['unknown', doubts.supervisorExited],
  ['invalid', ({ damagedValue }) => damagedValue],
  ['invalid', listViolations],
  ['invalid', listCrashes],
  ['invalid', findInternal],
  ['invalid', ({ anomalies }) => anomalies],
  ['invalid', ({ outage }) => outage],
  ['unknown', doubts.livelock],
  ['unknown', doubts.allLost],
  ['invalid', findStuck],
  // A broken client or a port conflict explains why the checker had nothing to check.
  ['unknown', doubts.wrongResponse],
  ['unknown', doubts.portTaken],
  ['unknown', doubts.noResponse],
  ['unknown', doubts.notChecked],
  ['unknown', doubts.checkersDisagree],
  ['unknown', doubts.notUpgraded],
  ['unknown', doubts.podsNotRecovered],
  ['unknown', doubts.notRecovered],
  ['unknown', doubts.notWritable],
  ['unknown', doubts.notServed],
  ['unknown', doubts.notReplicated],
  ['unknown', ({ unmet }) => explainUnmet(true, unmet)],
  ['premise', ({ unmet, verdict }) => explainUnmet(verdict.valid, unmet)],
  ['excuse', beyondPromise],
  ['excuse', excuseFailedSyncs],
  ['excuse', doubts.clockMoved],
  ['excuse', excuseAbortedSocket],
  ['excuse', excuseUnsupportedCall],
  ['excuse', excuseExhaustion],
  [
    'weak',
    ({ verdict }) => (verdict.valid === true && verdict.weak ? explainWeakness(verdict) : []),
  ],
  ['weak', ({ excusedExits }) => explainWeakExits(groupExits(excusedExits))],
  ['weak', ({ unmet }) => listWeaknesses(unmet)],
];

export function decideRunVerdict(
  checked: Verdict,
  run: RunEvents,
  options: PassCriteria & RunContext,
): Verdict {
  const facts = { ...run, ...options, checked, unmet: listUnmet(run, options) };
  let findings: readonly Finding[] = [];
  for (const [effect, find] of RULES) {
    const found = find({ ...facts, findings, verdict: decide(checked, findings) }) ?? [];
    findings = findings.concat([found].flat().map((value) => ({ effect, value }) as Finding));
  }
  return decide(checked, findings);
}

/**
 * Returns whether a run must recover after its faults. A simulated one must, unless `--time-scale` has made its timeouts
 * too short for its latencies, in which case no protocol makes progress.
 */
export function mustServe({
  sim,
  regions,
  timing,
}: Pick<Plan, 'sim' | 'regions' | 'timing'>): boolean {
  if (sim === undefined) return false;
  const longestMs = ([from, over]: Span): number => (from + over) / 1000;
  const localMs = 2 * longestMs(sim.link.us) + longestMs(sim.fsyncUs);
  const roundTripMs = Math.max(localMs, regions === undefined ? 0 : longestRoundTripMs(regions));
  return roundTripMs <= UNSCALED_ROUND_TRIP_MS * timing.scale;
}
