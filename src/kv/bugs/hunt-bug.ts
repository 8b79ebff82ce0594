/** Searches for a planted bug in the two fast ways: all states of a small configuration, and simulated runs. */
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

/** What it took to find a bug. */
export interface Catch {
  /** Number of states, seeds or runs. */
  readonly effort: number;
  readonly seconds: number;
  /** What was wrong: an invariant, or an anomaly of the history. */
  readonly broke: string;
  /** Explored: steps of the shortest way there. */
  readonly steps?: number;
}

/** Where bugs are caught; `clients`: simulated, by the clients' history alone. */
export const WORLDS = ['explore', 'sim', 'clients', 'real'] as const;
export type HuntingWorld = (typeof WORLDS)[number];

/** For each world what it took to find the bug, or how many tries found nothing. */
export type Caught = Partial<
  Record<HuntingWorld, Catch | { readonly tried: number; readonly seconds: number }>
>;

/** Explores the bug's configuration, breadth first. Undefined: the bug has none, or no state was wrong. */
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
  /** Seeds 1 to this one are tried. */
  readonly seeds: number;
  readonly seconds: number;
  /** False: the clients' history alone must show it. */
  readonly invariants: boolean;
}

/** Simulated runs, seed after seed, until one is invalid or the time is over. */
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

/** Small runs with all kinds of faults, unless the bug needs something else. */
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
