/** The result of one simulated seed, as plain data. */
import { given } from '../../base/given.ts';
import type { Simulated, SimulatedFigures } from './simulate-plan.ts';
import type { Results, RunOutcome } from '../../harness/runner/results.ts';
import { verdictPart } from '../../checkers/analyze/verdict-document.ts';
import { againLine, type PlanRequest, type RunManner } from '../../harness/plan/plan-request.ts';

/** The result of a seed. Its field names match those of `results.json`. */
export interface SimulatedSeed extends RunOutcome, Pick<Results, 'bugs' | 'outcomes'> {
  readonly traceHash: string;
  readonly figures: SimulatedFigures;
  /** The number of faults that took effect, by type. 0 means that the type was planned but never took effect. */
  readonly bitten: Readonly<Record<string, number>>;
}

export function seedOf(
  simulated: Simulated,
  request: PlanRequest,
  manner: RunManner,
): SimulatedSeed {
  const { plan, verdict, driven, traceHash, figures } = simulated;
  const { valid, anomalies, reason, why } = verdictPart(verdict);
  const bitten: Record<string, number> = {};
  for (const { fault, bitten: bit } of driven.faults)
    bitten[fault.kind] = (bitten[fault.kind] ?? 0) + (bit ? 1 : 0);
  return {
    seed: plan.seed,
    valid,
    anomalies,
    ...given({ reason, why }),
    system: plan.system,
    workload: plan.workload.name,
    bugs: plan.bugs,
    durationMs: Math.round(figures.simulatedNs / 1e6),
    outcomes: driven.tally.outcomes,
    again: againLine(request, plan.seed, manner),
    traceHash,
    figures,
    bitten,
  };
}
