import { expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { simulatePlan } from './simulate-plan.ts';

const LIMITS = { batchBytes: 64, messageBytes: 192 };

/** Returns the verdict of a short run with restarts, on links that carry only a few entries per message. */
async function run(flags: PlanRequest) {
  const request = {
    runtime: 'sim',
    workload: 'register',
    nodes: 3,
    keys: 50,
    ops: 300,
    timeLimitS: 3,
    nemesis: ['kill:one'],
    knobs: false,
    ...flags,
  };
  const plan = makePlan(request, 2, (await prepareTest(request)).context);
  const { verdict } = await simulatePlan({ ...plan, sim: { ...plan.sim!, limits: LIMITS } });
  return verdict;
}

const STUCK = { valid: false, anomalies: [{ type: 'stuck' }] };

test.each([
  ['hermes', 'kill:one'],
  ['craq', 'kill:one'],
  ['raft', 'kill:one'],
  ['zab', 'kill:one'],
  // After all nodes have restarted, a promise reports the whole log.
  ['paxos', 'kill:all'],
])(
  '%s recovers from %s only if it limits its batches',
  { timeout: 60_000 },
  async (protocol, fault) => {
    const flags = { protocol, nemesis: [fault] };
    expect(await run(flags)).toMatchObject({ valid: true });
    expect(await run({ ...flags, options: ['batchBytes=0'] })).toMatchObject(STUCK);
  },
);

test('the bug unbounded-batch leaves a follower behind', { timeout: 60_000 }, async () => {
  expect(await run({ bugs: ['unbounded-batch'] })).toMatchObject(STUCK);
});
