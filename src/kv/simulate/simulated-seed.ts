/** The result of one simulated seed, as plain data. */
import { given } from '../../base/given.ts';
import type { SimulationResult, SimulationMetrics } from './simulate-plan.ts';
import type { Results, RunOutcome } from '../../runner/run/results/results.ts';
import { findKnownFailures, revealUnknown } from '../../checkers/known-failures.ts';
import { verdictPart } from '../../checkers/analyze/verdict-document.ts';
import {
  formatRepeatCommand,
  type PlanRequest,
  type RunSettings,
} from '../../runner/plan/plan-request.ts';

/** The result of a seed. Its field names match those of `results.json`. */
export interface SimulatedSeed
  extends RunOutcome, Pick<Results, 'bugs' | 'outcomes' | 'owedFaults'> {
  readonly traceHash: string;
  readonly figures: SimulationMetrics;
  /** The number of faults that took effect, by type. 0 means that the type was planned but never took effect. */
  readonly bitten: Readonly<Record<string, number>>;
}

export function summarizeSeed(
  simulation: SimulationResult,
  request: PlanRequest,
  runOptions: RunSettings,
  knownSignatures?: readonly string[],
): SimulatedSeed {
  const { plan, runRecord, traceHash, figures } = simulation;
  const verdict = revealUnknown(simulation.verdict, knownSignatures);
  const { valid, anomalies, reason, why, weakReason } = verdictPart(verdict);
  const effectiveFaults: Record<string, number> = {};
  for (const { fault, bitten: tookEffect } of runRecord.faults)
    effectiveFaults[fault.kind] = (effectiveFaults[fault.kind] ?? 0) + (tookEffect ? 1 : 0);
  return {
    seed: plan.seed,
    valid,
    anomalies,
    ...given({ reason, why, weakReason, owedFaults: plan.owedFaults }),
    ...given({ known: findKnownFailures(verdict, knownSignatures) }),
    system: plan.system,
    workload: plan.workload.name,
    bugs: plan.bugs,
    durationMs: Math.round(figures.simulatedNs / 1e6),
    outcomes: runRecord.tally.outcomes,
    again: formatRepeatCommand(request, plan.seed, runOptions),
    traceHash,
    figures,
    bitten: effectiveFaults,
  };
}
