/** Implements `hermes replay` for a scenario file, which runs on replicas of the requested protocol. */
import { prepareTest } from '../../extensions/extensions.ts';
import { fuzzRun } from '../../runner/fuzz-run.ts';
import type { FuzzObserver, FuzzRunOptions } from '../../runner/fuzz-types.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { ReplayResult } from '../../search/replay/replay-run.ts';
import { type Scenario, type ScenarioRead, scenarioPlan, scenarioReads } from './scenario.ts';

export type ScenarioResult = ReplayResult & { readonly seen: readonly ScenarioRead[] };

export async function replayScenario(
  path: string,
  scenario: Scenario,
  { protocol, runtime }: Pick<PlanRequest, 'protocol' | 'runtime'>,
  options: Omit<FuzzRunOptions, 'plan'>,
  observer: FuzzObserver,
): Promise<ScenarioResult> {
  const setup = await prepareTest({ protocol, runtime, workload: 'append', nemesis: ['none'] });
  const plan = scenarioPlan(scenario, setup);
  const result = await fuzzRun(setup, plan.seed, { ...options, plan }, observer);
  const seen = scenarioReads(scenario, result.history.events);
  return { result, of: path, before: null, same: null, otherVersion: false, notes: [], seen };
}

export function formatReads(reads: readonly ScenarioRead[]): string {
  return reads
    .map(({ node, atMs, messages }) => `  ${node} read     ${atMs} ms: ${JSON.stringify(messages)}`)
    .join('\n');
}
