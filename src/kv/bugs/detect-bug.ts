/** Searches for an injected bug with the two fast methods: model checking a small configuration, and simulation. */
import { explore } from '../explore/explore.ts';
import { parseConfiguration } from '../explore/configurations.ts';
import { buildModel } from '../explore/build-model.ts';
import type { BugInfo } from '../protocols/bug-info.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { protocolWithBug } from '../protocols/protocols.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { simulatePlan } from '../simulate/simulate-plan.ts';
import { prepareTest } from '../../extensions/extensions.ts';

/** Describes how a bug was detected and how much work that took. */
export interface Detection {
  /** The number of states explored, seeds simulated or real runs performed before the bug was detected. */
  readonly effort: number;
  readonly seconds: number;
  /** The violated invariant, or the anomaly found in the history. */
  readonly broke: string;
  /** The length of the shortest counterexample, for model checking only. */
  readonly steps?: number;
}

/** The detection methods. `clients` is simulation without invariants, where only the history is checked. */
export const DETECTION_METHODS = ['explore', 'sim', 'clients', 'real'] as const;
export type DetectionMethod = (typeof DETECTION_METHODS)[number];

/** For each method, the effort to detect the bug or the number of unsuccessful attempts. */
export type Detections = Partial<
  Record<DetectionMethod, Detection | { readonly tried: number; readonly seconds: number }>
>;

/**
 * Explores the bug's configuration breadth first. Returns undefined if the bug has no configuration or no state
 * violates an invariant.
 */
export async function detectByExploration(
  bug: BugInfo,
  limits: { readonly states: number },
): Promise<Detection | undefined> {
  const protocol = protocolWithBug(bug.name) as Protocol;
  const bounds =
    typeof bug.explore === 'string' ? parseConfiguration(bug.explore, protocol) : undefined;
  if (bounds === undefined) return undefined;
  const options = { ...bounds.options, ...bug.options };
  const model = buildModel(protocol, { ...bounds, options, bugs: [bug.name] });
  const { counterexample, search, seconds } = await explore(model, { limits });
  if (counterexample === undefined) return undefined;
  const { violation, steps } = counterexample;
  return { effort: search.distinct, seconds, broke: violation.name, steps: steps.length };
}

export interface SimulationBudget {
  /** The number of seeds to try, starting at 1. */
  readonly seeds: number;
  readonly seconds: number;
  /** Whether to check protocol invariants in addition to the history. */
  readonly invariants: boolean;
}

/** Simulates consecutive seeds until a run is invalid or the time limit is reached. */
export async function detectBySimulation(
  bug: BugInfo,
  { seeds, seconds, invariants }: SimulationBudget,
): Promise<Detection | { readonly tried: number; readonly seconds: number }> {
  const setup = await prepareTest(simulatedRequest(bug));
  const startedAt = performance.now();
  const elapsedSeconds = (): number => (performance.now() - startedAt) / 1000;
  for (let seed = 1; seed <= seeds; seed++) {
    if (elapsedSeconds() > seconds) return { tried: seed - 1, seconds: elapsedSeconds() };
    const plan = makePlan(setup.request, seed, setup.context);
    const { verdict, failure } = await simulatePlan(plan, { invariants: invariants ? 1 : 0 });
    if (verdict.valid !== false) continue;
    const violation = failure?.name ?? verdict.anomalies[0]?.type ?? verdict.checker;
    return { effort: seed, seconds: elapsedSeconds(), broke: violation };
  }
  return { tried: seeds, seconds: elapsedSeconds() };
}

/** Builds a request for short runs with all fault types, unless the bug requires other settings. */
export function simulatedRequest({ name, sim, needsMoves }: BugInfo): PlanRequest {
  if (needsMoves) return { bugs: [name], runtime: 'sim' };
  const { nemesis = 'swarm', ...needs } = sim ?? {};
  return {
    concurrency: '10',
    ops: 400,
    ...needs,
    // A server setting such as frequent snapshots may replace the code that has the bug.
    knobs: false,
    nemesis: [nemesis],
    bugs: [name],
    runtime: 'sim',
  };
}

/** The results of `npm run bugs`, keyed by bug number (such as `M2`). */
export interface DetectionResults {
  /** A one-line description of the hardware. */
  readonly machine: string;
  readonly bugs: Readonly<Record<string, Detections>>;
}
