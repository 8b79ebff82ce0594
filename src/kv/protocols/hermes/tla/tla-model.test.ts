/**
 * The real state machines, configured as the published specifications, must have exactly as many states as the
 * specifications themselves. The expected counts come from two independent enumerations of the specifications.
 */
import { describe, expect, test } from 'vitest';
import { selectVariants } from '../../../../base/cases.case.ts';
import { Search } from '../../../explore/search.ts';
import { Space } from '../../../explore/space.ts';
import { type TlaBounds, parseTlaBounds, tlaModel } from './tla-model.ts';
import { project } from './tla-node.ts';

/** Each row has the number of distinct states and the number of states on the longest shortest path. */
const PUBLISHED: readonly (readonly [string, number, number])[] = [
  ['tla-2x1', 31, 10],
  ['tla-2x2', 216, 18],
  ['tla-2x3', 1236, 26],
  ['tla-2x4', 6742, 34],
  ['tla-3x1', 14_835, 28],
  ['tla-2x1-rmw', 16, 7],
  ['tla-2x2-rmw', 152, 15],
  ['tla-2x3-rmw', 1385, 23],
  ['tla-2x4-rmw', 14_292, 31],
  ['tla-3x1-rmw', 9155, 22],
];

function runSearch(bounds: TlaBounds): Search {
  const search = new Search(new Space(tlaModel(bounds)), 'bfs');
  while (!search.advance(10_000));
  return search;
}

/** These counts come from the same enumerations. The last two took minutes. */
const LARGE: typeof PUBLISHED = [
  ['tla-2x5', 36_348, 42],
  ['tla-2x5-rmw', 153_160, 39],
  ['tla-3x2', 974_062, 46],
  ['tla-3x2-rmw', 1_427_355, 38],
];

function expectStateCount(name: string, distinct: number, depth: number): void {
  const search = runSearch(parseTlaBounds(name) as TlaBounds);
  expect(search.end).toEqual({ type: 'complete' });
  expect({ distinct: search.distinct, depth: search.depth + 1 }).toEqual({ distinct, depth });
}

test.each(PUBLISHED)('%s', { timeout: 60_000 }, expectStateCount);

describe('large configurations', () => {
  test.each(selectVariants(LARGE))('%s', { timeout: 900_000 }, expectStateCount);
});

describe('distinguishing states by all saved bytes yields more states but the same projections', () => {
  test.each([
    ['tla-2x3', 1236],
    ['tla-2x3-rmw', 1385],
    ['tla-3x1', 14_835],
    ['tla-3x1-rmw', 9155],
  ])('%s', { timeout: 60_000 }, (name, distinct) => {
    const search = runSearch({ ...(parseTlaBounds(name) as TlaBounds), identity: 'machine' });
    expect(search.end).toEqual({ type: 'complete' });
    expect(search.distinct).toBeGreaterThanOrEqual(distinct);
    expect(new Set(projections(search)).size).toBe(distinct);
  });
});

/** Projects each state onto the variables of the specification. */
function projections(search: Search): string[] {
  const { endpoints, machines, environments, width } = search.space;
  return Array.from({ length: search.distinct }, (_, at) => {
    const state = search.path(at).at(-1) as Uint32Array;
    const nodes = Array.from(state.subarray(0, width - 2), (post) => {
      const { state: node } = machines.locals[endpoints.locals[post] as number]!;
      return `${project(node as never)} / ${endpoints.inbox(post).join()}`;
    });
    return `${nodes.join('; ')} ${JSON.stringify(environments[state[width - 1] as number])}`;
  });
}

/**
 * The actions in which our rules differ from the specification, and the resulting state counts (docs/store/tla.md).
 */
const RULE_VARIANTS: readonly (readonly [string, Partial<TlaBounds>, number])[] = [
  ['tla-2x2', { without: ['write-plus-one'] }, 31],
  ['tla-2x2', { without: ['complete-on-higher-val'] }, 178],
  ['tla-3x1', { without: ['complete-on-higher-val'] }, 11_349],
  ['tla-2x3-rmw', { without: ['ack-own-replay'] }, 1247],
  ['tla-3x1-rmw', { without: ['ack-own-replay'] }, 7307],
  ['tla-3x1-rmw', { options: { x3: true } }, 8959],
];

test.each(RULE_VARIANTS)(
  '%s with one of our rules: %j',
  { timeout: 60_000 },
  (name, ours, distinct) => {
    const search = runSearch({ ...(parseTlaBounds(name) as TlaBounds), ...ours });
    expect(search.end).toEqual({ type: 'complete' });
    expect(search.distinct).toBe(distinct);
  },
);

test('the pre-2024 specification keeps acknowledgements after a failure and violates its invariant (F6)', () => {
  const bounds = { ...(parseTlaBounds('tla-3x1-rmw') as TlaBounds), bugs: ['keep-rmw-acks'] };
  const { end } = runSearch(bounds);
  expect(end).toMatchObject({ type: 'violation', violation: { name: 'HRSemanticsRMW' } });
});

test("violates the specification's invariant when stale read-modify-writes are acknowledged", () => {
  const bounds = { ...(parseTlaBounds('tla-3x1-rmw') as TlaBounds), bugs: ['ack-stale-rmw'] };
  expect(runSearch(bounds).end).toMatchObject({
    type: 'violation',
    violation: { name: 'HRSemanticsRMW' },
  });
});

test('parses configuration names', () => {
  expect(parseTlaBounds('tla-3x2-rmw')).toEqual({ nodes: 3, maxVersion: 2, rmws: true });
  expect(parseTlaBounds('w110')).toBeUndefined();
});
