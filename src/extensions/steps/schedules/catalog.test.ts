import { expect, test } from 'vitest';
import type { Schedule } from '../../../checkers/steps/step-events.ts';
import { Catalog, type LearnedStep, listScenarioGroups, type Permission } from './catalog.ts';

const CALL = { action: 'order', input: null };
const GROUP = { before: [], first: CALL, secondCalls: [CALL] };

const step = (point: string, to: string, more = {}): LearnedStep => ({
  point,
  from: 'api',
  to,
  isDurable: true,
  isPolled: false,
  ...more,
});
const STEPS = [
  step('select', 'db', { isDurable: false }),
  step('insert', 'db'),
  step('update', 'db'),
  step('push', 'redis'),
];

function create(steps = STEPS, allows: Permission = () => true): Catalog {
  const catalog = new Catalog(allows);
  catalog.add(GROUP, steps);
  return catalog;
}

function drain(catalog: Catalog, kind: Schedule['kind']): string[] {
  const next = catalog.take(kind);
  return next === undefined ? [] : [`${next.point} ${next.side}`, ...drain(catalog, kind)];
}

test('kills fall between two writes, and after the last one', () => {
  expect(drain(create(), 'kill')).toEqual(['update request', 'push request', 'push reply']);
});

test('every step is raced, the writes first, every later write is reset, and the reply to every write is lost', () => {
  const catalog = create();
  const requests = STEPS.map(({ point }) => `${point} request`);
  expect(drain(catalog, 'race')).toEqual([...requests.slice(1), 'select request']);
  expect(drain(catalog, 'reset').toSorted()).toEqual(
    [
      ...requests.slice(2),
      'insert reply',
      'update reply',
      'push reply',
      'db idle',
      'redis idle',
    ].toSorted(),
  );
});

test('a poll is held at its reply, because its request belongs to no call', () => {
  const catalog = create([step('pop', 'redis', { isPolled: true })]);
  expect(drain(catalog, 'race')).toEqual(['pop reply']);
  expect(drain(catalog, 'reset')).not.toContain('pop request');
});

test('another input repeats the races, but not the faults on the same writes', () => {
  const catalog = create();
  const before = structuredClone(catalog.counts);
  catalog.add({ ...GROUP, first: { ...CALL, input: 1 } }, STEPS);
  expect(catalog.counts).toEqual({ ...before, race: { total: 8, covered: 0 } });
});

test('a kind that is not allowed is neither run nor counted', () => {
  const catalog = create(STEPS, (kind) => kind === 'race');
  expect([catalog.kinds, Object.keys(catalog.counts)]).toEqual([['race'], ['race']]);
});

test('a schedule that misses its step is tried once more, and does not count', () => {
  const catalog = create([step('insert', 'db')]);
  for (let attempt = 0; attempt < 2; attempt++)
    catalog.conclude(catalog.take('race') as Schedule, false);
  expect([catalog.take('race'), catalog.counts.race]).toEqual([
    undefined,
    { total: 1, covered: 0 },
  ]);
});

test('every action is tried alone first, then after each action, and races with each', () => {
  const groups = listScenarioGroups(['a', 'b'], () => null);
  const names = groups.map(({ before, first }) =>
    [...before, first].map(({ action }) => action).join(''),
  );
  expect(names).toEqual(['a', 'b', 'aa', 'ab', 'ba', 'bb']);
  for (const { secondCalls } of groups)
    expect(secondCalls.map(({ action }) => action).toSorted()).toEqual(['a', 'b']);
});
