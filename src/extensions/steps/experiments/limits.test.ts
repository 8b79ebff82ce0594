import { expect, test } from 'vitest';
import type { Outcome } from '../../../base/operation.ts';
import type { PlannedCall } from '../../../checkers/steps/step-events.ts';
import { findRefusal, Limits } from './limits.ts';
import type { Oracle } from './oracle.ts';
import type { PerformedCall } from './performed.ts';
import { listAssertedRounds, type Round } from './rounds.ts';

const REFUSED = Symbol('refused');

function complete(call: PlannedCall, result: unknown): PerformedCall {
  const outcome =
    result === REFUSED ? { type: 'fail', error: 'HTTP 409' } : { type: 'ok', value: null, result };
  return { ...call, id: 1, outcome: outcome as Outcome };
}

test.each<[unknown[], number | undefined]>([
  [[1, 2, REFUSED], 2],
  [[true, true, true, false, false], 3],
  [[{ status: 201 }, { status: 201 }, { status: 409 }], 2],
  [[{ sold: true }, { sold: true }, { sold: false }, { sold: false }], 2],
  [[{ left: 1 }, { left: 0 }, { error: 'sold out' }], 2],
  [
    [
      { sold: 1, left: 1 },
      { sold: 1, left: 0 },
      { sold: 0, left: 0 },
    ],
    2,
  ],
  [['booked', 'booked', 'full', 'full'], 2],
  [[2, 1, 0, null, null], 3],
  [[2, 1, 0, -1], 3],
  [[null, null, null, { reason: 'quota exceeded' }], 3],
  [['ticket 1', 'ticket 2', 'sold out'], 2],
  [[{ balance: 5 }, { balance: 0 }, { balance: 0, declined: true }], 2],
  [[{ id: 'a1', sold: true }, { id: 'bb', sold: true }, { id: 'c3' }, { id: 'dd' }], 2],
  [['red', 'green', 'blue', 'black'], undefined],
  [[1, 2, 3], undefined],
  [[null, null], undefined],
])('the first refusal among %j is at %j', (results, expected) => {
  const calls = results.map((result) => complete({ action: 'buy', input: null }, result));
  expect(findRefusal(calls)).toBe(expected);
});

/** `accepts` receives the inputs of the earlier calls on the key. */
async function probe(
  rounds: Round[],
  accepts: (input: unknown, earlier: readonly unknown[]) => boolean,
): Promise<(Round | undefined)[]> {
  const run = (calls: readonly PlannedCall[]) => ({
    calls: calls.map((call, i) => {
      const earlier = calls.slice(0, i).map(({ input }) => input);
      return complete(call, accepts(call.input, earlier) ? null : REFUSED);
    }),
  });
  const limits = new Limits({
    rounds,
    serialRuns: { list: (calls: readonly PlannedCall[]) => [run(calls)] },
    executor: { runSerially: async (calls: readonly PlannedCall[]) => run(calls) },
    review: async () => {},
  } as unknown as Oracle);
  const found: (Round | undefined)[] = [];
  for (const round of rounds) limits.plan(round);
  while (limits.probes.length > 0) found.push(await limits.probe(() => true));
  return found;
}

test('an action that rejects duplicates reaches its limit with other inputs', async () => {
  let next = 0;
  const rounds = listAssertedRounds({ actions: ['join'], drawInput: () => next++ });
  const [round] = await probe(rounds, (user, users) => !users.includes(user) && users.length < 3);
  expect(round?.before.map(({ input }) => input)).toEqual([0, 1]);
  expect(round?.pairs.map((pair) => pair.map(({ input }) => input))).toEqual([[2, 3]]);
});

test('two actions with a limit also race with each other', async () => {
  const rounds = listAssertedRounds({ actions: ['pay', 'withdraw'], drawInput: () => null });
  const [, round] = await probe(rounds, (_, earlier) => earlier.length < 3);
  expect(round?.pairs.map((pair) => pair.map(({ action }) => action).join())).toEqual([
    'withdraw,withdraw',
    'withdraw,pay',
  ]);
});

test('a replay searches for no limit', async () => {
  const call = { action: 'buy', input: null };
  const stored = {
    kind: 'race',
    before: [],
    first: call,
    second: call,
    point: 'A',
    side: 'request',
  } as const;
  const rounds = listAssertedRounds({ actions: ['buy'], drawInput: () => null }, stored);
  expect(await probe(rounds, (_, earlier) => earlier.length < 3)).toEqual([]);
});
