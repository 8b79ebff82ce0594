/** Lists the rounds with which a hunt starts, so that a short one tests every workload. */
import { given } from '../../base/given.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { listDisturbances, NO_DISTURBANCE } from './disturbances.ts';
import { configure, type SearchSpace } from './draw-request.ts';
import { hasSingleRuns, mustRunAlone, type Round } from './draw-round.ts';
import { listFirstSuiteRequests } from './draw-suite.ts';
import { listFirstTestRequests } from './draw-test.ts';
import { listLoads, USUAL_LOAD } from './loads.ts';

/** This limit keeps a round below the 100 connections that many servers allow by default. */
const MAX_CONTENDED_RUNS = 4;
const CONTENDED = {
  keys: 1,
  opsPerKey: 50,
  concurrency: '10',
  timeLimitS: 2,
  ops: 3000,
  races: true,
  nemesis: ['none'],
};

/** On real nodes, these rounds are the first try of the usual load without a disturbance. */
export function listFirstRounds(space: SearchSpace): Round[] {
  const { fixed, suiteFaults, test } = space;
  if (suiteFaults) return listFirstSuiteRequests(fixed, suiteFaults).map((request) => [request]);
  if (test) return listFirstTestRequests(fixed, test).map((request) => [request]);
  if (hasSingleRuns(space) || !listLoads(space).includes(USUAL_LOAD)) return [];
  const disturbances = listDisturbances(space);
  if (!disturbances.includes(NO_DISTURBANCE)) return [];
  return listContendedRounds(space, disturbances.length === 1 ? Infinity : 1);
}

/** Returns rounds without faults, in which the clients race on one key, for the first modes of each workload. */
function listContendedRounds(space: SearchSpace, modeCount: number): Round[] {
  const { fixed, workloads, nodeCounts } = space;
  const flags = { nodes: nodeCounts[0], ...CONTENDED, ...given(fixed), ...configure([], fixed) };
  const requests = workloads.flatMap(({ name: workload, modes }) =>
    modes
      .slice(0, modeCount)
      .map(({ name }): PlanRequest => given({ mode: name, workload, ...flags })),
  );
  const alone = requests.filter((request) => mustRunAlone(request, space));
  const byMode = Map.groupBy(
    requests.filter((request) => !alone.includes(request)),
    ({ mode }) => mode,
  );
  const groups = [...byMode.values()].flatMap((same) => [
    ...Map.groupBy(same, (_, i) => Math.floor(i / MAX_CONTENDED_RUNS)).values(),
  ]);
  return [...groups, ...alone.map((request) => [request])] as unknown as Round[];
}
