import { setImmediate as tick } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { LeaderPoll } from './leader-changes.ts';

/** Polls a system that gives these responses. */
async function countChanges(leaders: (string | undefined | Error)[], isLeaderless = false) {
  let timeNs = 0;
  const nowNs = (): number => timeNs;
  const leader = async (): Promise<string | undefined> => {
    timeNs += 1e6;
    const response = leaders.shift();
    if (response instanceof Error) throw response;
    return response;
  };
  const at = (_ns: number, fn: () => void) => {
    if (leaders.length > 0) fn();
    return () => {};
  };
  const poll = new LeaderPoll(
    { leader, isLeaderless: async () => isLeaderless, nowNs, at },
    { nowNs },
  );
  poll.start();
  await tick();
  return poll.changes;
}

test('a lone survivor is not the leader of a system that declares that it has none', async () => {
  expect(await countChanges([undefined, 'n2', 'n2', undefined], true)).toBeUndefined();
  expect(await countChanges([undefined, 'n2', undefined, 'n3'], true)).toBeUndefined();
});

test('a lone survivor is not the leader of a system that names no leader before and after the faults', async () => {
  expect(await countChanges([undefined, 'n2', 'n2', undefined])).toBeUndefined();
  expect(await countChanges(['n2', 'n2', undefined])).toBe(0);
});

test('counts the changes of a leader across elections', async () => {
  expect(await countChanges(['n1', undefined, 'n1'])).toBe(0);
  expect(await countChanges(['n1', undefined, 'n2'])).toBe(1);
});

test('a first request that fails or times out does not show that there is no leader', async () => {
  expect(await countChanges([new Error('connection reset'), 'n1', 'n2'])).toBe(1);
  expect(await countChanges([undefined, 'n1', 'n2'])).toBe(1);
});
