import { expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { simulatePlan } from './simulate-plan.ts';

/** Counts the chunks of snapshots that leaders send in a short run with the default schedule. */
async function countSnapshotChunks(flags: PlanRequest): Promise<number> {
  const { request, context } = await prepareTest({ runtime: 'sim', timeLimitS: 4, ...flags });
  let chunks = 0;
  const { verdict } = await simulatePlan(makePlan(request, 1, context), {
    trace: (event) => {
      if (event.type === 'send' && event.kind === 'PIECE') chunks++;
    },
  });
  expect(verdict.valid).not.toBe(false);
  return chunks;
}

test.each(['raft', 'paxos', 'zab'])('a follower of %s needs a snapshot', async (protocol) => {
  expect(await countSnapshotChunks({ protocol })).toBeGreaterThan(0);
});

test('none does with the default settings', async () => {
  expect(await countSnapshotChunks({ protocol: 'raft', knobs: false })).toBe(0);
});
