/** Searches for an injected bug with the two fast methods: model checking a small configuration, and simulation. */
import { explore } from '../explore/explore.ts';
import { parseConfiguration } from '../explore/configurations.ts';
import { modelOf } from '../explore/model-of.ts';
import type { BugInfo } from '../protocols/bug-info.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { protocolWithBug } from '../protocols/protocols.ts';
import { makePlan } from '../../harness/plan/make-plan.ts';
import type { PlanRequest } from '../../harness/plan/plan-request.ts';
import { simulatePlan } from '../simulate/simulate-plan.ts';
import { prepareTest } from '../../harness/plan/test-setup.ts';

/** The effort that it took to detect a bug. */
export interface Catch {
  /** The number of states, seeds or runs. */
  readonly effort: number;
  readonly seconds: number;
  /** The violated invariant, or the anomaly found in the history. */
  readonly broke: string;
  /** The length of the shortest counterexample, for model checking only. */
  readonly steps?: number;
}

/** The detection methods. `clients` is simulation without invariants, where only the history is checked. */
export const WORLDS = ['explore', 'sim', 'clients', 'real'] as const;
export type HuntingWorld = (typeof WORLDS)[number];

/** For each method, the effort to detect the bug or the number of unsuccessful attempts. */
export type Caught = Partial<
  Record<HuntingWorld, Catch | { readonly tried: number; readonly seconds: number }>
>;

/**
 * Explores the bug's configuration breadth first. Returns undefined if it has none or no state violates an invariant.
 */
export async function huntExplored(
  bug: BugInfo,
  limits: { readonly states: number },
): Promise<Catch | undefined> {
  const protocol = protocolWithBug(bug.name) as Protocol;
  const bounds =
    typeof bug.explore === 'string' ? parseConfiguration(bug.explore, protocol) : undefined;
  if (bounds === undefined) return undefined;
  const options = { ...bounds.options, ...bug.options };
  const model = modelOf(protocol, { ...bounds, options, bugs: [bug.name] });
  const { counterexample, search, seconds } = await explore(model, { limits });
  if (counterexample === undefined) return undefined;
  const { violation, steps } = counterexample;
  return { effort: search.distinct, seconds, broke: violation.name, steps: steps.length };
}

export interface SimulatedHunt {
  /** The number of seeds to try, starting at 1. */
  readonly seeds: number;
  readonly seconds: number;
  /** Whether to check protocol invariants in addition to the history. */
  readonly invariants: boolean;
}

/** Simulates consecutive seeds until a run is invalid or the time limit is reached. */
export async function huntSimulated(
  bug: BugInfo,
  { seeds, seconds, invariants }: SimulatedHunt,
): Promise<Catch | { readonly tried: number; readonly seconds: number }> {
  const setup = await prepareTest(simulatedRequest(bug));
  const began = performance.now();
  const passed = (): number => (performance.now() - began) / 1000;
  for (let seed = 1; seed <= seeds; seed++) {
    if (passed() > seconds) return { tried: seed - 1, seconds: passed() };
    const plan = makePlan(setup.request, seed, setup.context);
    const { verdict, failure } = await simulatePlan(plan, { invariants: invariants ? 1 : 0 });
    if (verdict.valid !== false) continue;
    const broke = failure?.name ?? verdict.anomalies[0]?.type ?? verdict.checker;
    return { effort: seed, seconds: passed(), broke };
  }
  return { tried: seeds, seconds: passed() };
}

/** Builds a request for short runs with all fault types, unless the bug requires other settings. */
export function simulatedRequest({ name, sim }: BugInfo): PlanRequest {
  const { nemesis = 'swarm', ...needs } = sim ?? {};
  return {
    concurrency: '10',
    ops: 400,
    ...needs,
    nemesis: [nemesis],
    bugs: [name],
    runtime: 'sim',
  };
}
