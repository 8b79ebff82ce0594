import { expect, test } from 'vitest';
import { prepareTest } from '../../extensions/extensions.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { simulatePlan } from './simulate-plan.ts';

/** Counts the chunks of snapshots that leaders send in a default run. */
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

test('with the extreme settings, some lagging followers get the log and others a snapshot', async () => {
  const { request, context } = await prepareTest({ runtime: 'sim', protocol: 'raft' });
  const plan = makePlan(request, 1, context);
  expect(plan.options).toMatchObject({ compact: 5 });
  const chunkTimesUs: number[] = [];
  const { runRecord } = await simulatePlan(plan, {
    invariants: 0,
    trace: (event) => {
      if (event.type === 'send' && event.kind === 'PIECE') chunkTimesUs.push(event.at);
    },
  });
  // A takeover needs the nodes that the previous handover had cut off, so they must have caught up.
  const takeovers = runRecord.faults.filter(({ counters }) => 'takeoverMs' in counters);
  const withSnapshot = takeovers.filter(({ startNs = 0, endNs = 0 }) =>
    chunkTimesUs.some((us) => us * 1000 >= startNs && us * 1000 < endNs),
  );
  expect(withSnapshot.length).toBeGreaterThan(1);
  expect(takeovers.length - withSnapshot.length).toBeGreaterThan(1);
});
