/** Tests the code that only long histories reach: the radix sort, sampling in the self-check, and narrowed evidence. */
import { expect, test } from 'vitest';
import { indices, sortByKey } from '../../base/sort-indices.ts';
import type { Value } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { NEVER } from '../calls.ts';
import { callsByKey } from '../pair-calls.ts';
import { checkLinearizability } from '../linearizable.ts';
import { counterFamily, listFamily, randomEvents } from '../random-history.case.ts';
import type { Verdict } from '../verdict.ts';
import { listPositions } from './append-list.ts';
import { type Positions, checkChain } from './chain.ts';
import { counterPositions } from './counter.ts';
import { prefixPositions } from './mutate-positions.ts';
import { compactRanks } from './ranks.ts';

type Step = readonly [f: string, argument: Value, result?: Value];

function checkSequence(model: string, steps: readonly Step[]): Verdict {
  const events: HistoryEvent[] = [];
  for (const [f, value, result = value] of steps) {
    events.push({ index: events.length, process: 0, type: 'invoke', f, value, time: 0 });
    events.push({ index: events.length, process: 0, type: 'ok', f, value: result, time: 0 });
  }
  return checkLinearizability({ header: { hermes: 1, model }, events, nemesis: [] });
}

const range = (n: number): number[] => [...indices(n)];

test('sorts stably by keys of any size', () => {
  const r = random('radix');
  for (const limit of [5, 5000, NEVER]) {
    const key = indices(1000).map(() => r.below(limit));
    const expected = range(1000).toSorted((x, y) => (key[x] as number) - (key[y] as number));
    expect([...sortByKey(indices(1000), key)]).toEqual(expected);
  }
});

test('renumbers sparse ranks in order', () => {
  const call = Int32Array.of(1000, 2000, 5000);
  const ret = Int32Array.of(3000, NEVER, 9000);
  expect(compactRanks(call, ret)).toBeLessThan(7);
  expect([...call, ...ret]).toEqual([0, 1, 3, 2, NEVER, 4]);
});

test.each([
  [counterFamily(1, 0, 5), counterPositions],
  [listFamily(10), listPositions],
] as const)('every prefix of the positions of a valid %o is valid', (family, toPositions) => {
  for (let i = 0; i < 100; i++) {
    const events = randomEvents(random(`prefix/${i}`), family, { operationsMax: 20, sound: true });
    const positions = toPositions(callsByKey(events)[0]?.calls ?? [], family.initial);
    for (let n = 1; 'n' in positions && n < positions.n; n++)
      expect(checkChain(prefixPositions(positions as Positions, n)).type).toBe('valid');
  }
});

test('runs the self-check on a long set that is read only at the end', () => {
  const elements = range(10_100);
  const adds = elements.map((element): Step => ['add', element]);
  expect(checkSequence('set', [...adds, ['read', null, elements]])).toMatchObject({
    valid: true,
    power: { planted: 3, found: 3 },
  });
});

test('reduces a violation in a deep stack to the elements involved', () => {
  const pushes = range(2000).map((element): Step => ['push', element]);
  const pops = range(2000).map((i): Step => ['pop', null, 1999 - i]);
  expect(checkSequence('stack', [...pushes, ...pops]).valid).toBe(true);
  const swapped = pops.with(700, pops[701] as Step).with(701, pops[700] as Step);
  expect(checkSequence('stack', [...pushes, ...swapped])).toMatchObject({
    valid: false,
    anomalies: [
      {
        operations: expect.arrayContaining([2596, 2598, 5400]),
        why: expect.stringContaining('was not on top of the stack'),
        detail: { conflict: 'buried', confirmed: true },
      },
    ],
  });
});

test('finds evidence in a long history of registers that are accessed together', () => {
  const txn = (f: string, value: Value): Value => [
    [f, 'x', value],
    [f, 'y', value],
  ];
  const writes = range(50_001).map((value): Step => ['txn', txn('w', value)]);
  const [nilRead, staleRead] = [null, 7].map((value): Step => [
    'txn',
    txn('r', null),
    txn('r', value),
  ]) as [Step, Step];
  expect(checkSequence('multi-register', [nilRead, ...writes, staleRead])).toMatchObject({
    valid: false,
    anomalies: [
      {
        operations: expect.arrayContaining([100_004]),
        detail: { algorithm: 'parts', confirmed: true },
      },
    ],
  });
});

test('finds evidence in a long history of a set with removals and many reads', () => {
  const reads = range(50_001).map((): Step => ['read', null, [2]]);
  const updates: Step[] = [
    ['add', 1],
    ['add', 2],
    ['remove', 1],
  ];
  expect(checkSequence('set', [...updates, ...reads, ['read', null, [1, 2]]])).toMatchObject({
    valid: false,
    anomalies: [{ operations: expect.arrayContaining([100_008]), detail: { confirmed: true } }],
  });
});
