/** Tests the search on a state machine that is small enough to count its states by hand. */
import { describe, expect, test } from 'vitest';
import type { Invariant } from '../protocols/machine.ts';
import { explore } from './explore.ts';
import type { Model } from '../protocols/model/model.ts';
import { type Limits, type Order, Search } from './search.ts';
import { Space } from './space.ts';
import { type Tiny, tinyModel } from './tiny.case.ts';

function run(model: Model, order: Order = 'bfs', limits: Limits = {}): Search {
  const search = new Search(new Space(model), order, limits);
  while (!search.advance(100));
  return search;
}

const atMostOne: Invariant<Tiny, unknown, unknown> = ({ nodes }) =>
  nodes.some(({ n }) => n > 1) ? 'a number is above one' : undefined;

describe('distinct states', () => {
  test('one node with two increments has three states', () => {
    const search = run(tinyModel([2]));
    expect([search.distinct, search.generated, search.depth]).toEqual([3, 2, 2]);
  });

  test('a set network yields three states: initial, sent and delivered', () => {
    expect(run(tinyModel([1, 0])).distinct).toBe(3);
  });

  test('a bag network removes a delivered message and yields three states', () => {
    expect(run(tinyModel([1, 0], { network: 'bag' })).distinct).toBe(3);
  });

  test('one loss and one duplication yield seven states', () => {
    // After a duplicating delivery, the copy also arrives at a node that already has the value.
    const search = run(tinyModel([1, 0], { network: 'bag' }, 1));
    // The states are (n, inbox size, losses left, duplications left): initial; (0,1,1,1); lost (0,0,0,1); delivered
    // (1,0,1,1); duplicated (1,1,1,0); (1,0,1,0); (1,0,0,0).
    expect(search.distinct).toBe(7);
  });

  test('visits every interleaving of two writers in any search order', () => {
    const counts = (['bfs', 'dfs'] as const).map((order) => run(tinyModel([1, 1]), order).distinct);
    // The counter pairs are 00; 10 after one increment and 11 after its delivery; the mirror images 01 and 11; 11 after
    // both increment concurrently; 12 if n2 increments after the delivery, then 22; the mirror images 21 and 22.
    expect(counts).toEqual([counts[0], counts[0]]);
    expect(counts[0]).toBe(10);
  });
});

describe('violations', () => {
  test('finds a violation by a shortest path', async () => {
    const found = await explore(tinyModel([1, 1], { invariants: { one: atMostOne } }));
    expect(found.valid).toBe(false);
    expect(found.counterexample?.lines).toEqual([
      'n1 adds',
      'n2 receives SAY 1 from n1',
      'n2 adds',
    ]);
    expect(found.counterexample?.violation).toEqual({
      name: 'one',
      message: 'a number is above one',
    });
  });

  test.each(['dfs', 'random'] as const)('finds a violation with search order %s', async (order) => {
    const model = tinyModel([1, 1], { invariants: { one: atMostOne } });
    const found = await explore(model, { order, limits: { walks: 1000 } });
    expect(found.valid).toBe(false);
    expect(found.counterexample?.lines.at(-1)).toMatch(/adds$/);
  });

  test('reports an exception in the state machine as a violation', async () => {
    const broken = tinyModel([1, 1]);
    const machine = {
      ...broken.protocol.machine,
      step: (): void => {
        throw new Error('out of order');
      },
    };
    const found = await explore({ ...broken, protocol: { ...broken.protocol, machine } });
    expect(found.counterexample?.violation).toEqual({
      name: 'crash',
      message: 'Error: out of order',
    });
  });

  test('checks invariants on individual messages', async () => {
    const noTwo: Invariant<Tiny, { n: number }, unknown> = ({ messages }) =>
      [...messages].some(({ n }) => n === 2) ? 'SAY 2' : undefined;
    const found = await explore(tinyModel([2, 0], { invariants: { noTwo } }));
    expect(found.counterexample?.lines).toEqual(['n1 adds', 'n1 adds']);
  });
});

describe('incomplete searches', () => {
  test.each([
    [{ states: 4 }, 'states'],
    [{ depth: 1 }, 'depth'],
    [{ bytes: 1 }, 'bytes'],
    [{ walks: 2 }, 'walks'],
  ] as const)('returns unknown at the limit %j', async (limits, limit) => {
    const order = limit === 'walks' ? 'random' : 'bfs';
    const found = await explore(tinyModel([9, 9, 9]), { order, limits });
    expect([found.valid, found.end]).toEqual(['unknown', { type: 'limit', limit }]);
  });

  test('returns unknown with partial counts when interrupted', async () => {
    const found = await explore(tinyModel([100, 100, 100]), { signal: AbortSignal.abort() });
    expect([found.valid, found.end.type]).toEqual(['unknown', 'interrupted']);
    expect(found.search.distinct).toBeGreaterThan(1);
  });
});

test('repeats the same random walks for the same seed', () => {
  const walks = [1, 1, 2].map((seed) => {
    const search = new Search(new Space(tinyModel([5, 5, 5])), 'random', { walks: 3 }, seed);
    while (!search.advance(100));
    return `${search.generated} ${search.distinct}`;
  });
  expect(walks[0]).toBe(walks[1]);
  expect(walks[0]).not.toBe(walks[2]);
});
