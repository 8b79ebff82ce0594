import { expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { simulatePlan } from './simulate-plan.ts';

/** Counts the chunks of snapshots that leaders send in a plain run. */
async function countSnapshotChunks(flags: PlanRequest, seed = 1): Promise<number> {
  const { request, context } = await prepareTest({ runtime: 'sim', ...flags });
  let chunks = 0;
  const { verdict } = await simulatePlan(makePlan(request, seed, context), {
    trace: (event) => {
      if (event.type === 'send' && event.kind === 'PIECE') chunks++;
    },
  });
  expect(verdict.valid).not.toBe(false);
  return chunks;
}

test.each(['raft', 'paxos', 'zab'])(
  'a follower of %s sometimes needs a snapshot',
  async (protocol) => {
    let seed = 1;
    while (seed <= 4 && (await countSnapshotChunks({ protocol }, seed)) === 0) seed += 1;
    expect(seed).toBeLessThanOrEqual(4);
  },
);

test('none does with the default settings', async () => {
  expect(await countSnapshotChunks({ protocol: 'raft', knobs: false })).toBe(0);
});
