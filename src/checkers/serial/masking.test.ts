/** Pins the limits of each mask, because a mask that matches too much hides a difference. */
import { expect, test } from 'vitest';
import type { Json } from '../../base/operation.ts';
import { EPOCH_MS, type Observe, createExecution } from './executions.case.ts';
import { listGenerated, maskGenerated } from './generated-values.ts';
import { Normalizer } from './normalizer.ts';
import { compilePath, isIgnorable, withoutLetters } from './paths.ts';
import { SerialModel } from './serial-model.ts';

const DAY_MS = 86_400_000;
const toIso = (offsetMs: number): string => new Date(EPOCH_MS + offsetMs).toISOString();

test.each([
  'just now',
  '12s ago',
  '5 min ago',
  'less than a minute ago',
  'about a minute ago',
  'a few moments ago',
  '2026-09-21 14:13:20',
  '2026-09-21T14:13:20,123+0200',
  '2026-09-21 14:13:20.5 -08:00',
  '2026-09-18T10:00:00Z',
  '2026-09-24T10:00:00Z',
  '2030-05-01T10:01:00Z',
  '2030-05-01T10:00:00.001Z',
  'Mon, 1 Sep 2026 14:13:20',
  'Mon, 21 Sep 2026 14:13:20',
  ...[1e-3, 1, 1e3, 1e6].map((unit) => String((EPOCH_MS + 399 * DAY_MS) * unit)),
])('%s is masked as a time', (text) => {
  expect(maskGenerated(text, EPOCH_MS)).toBe('<time>');
});

test.each([
  '2 days ago',
  'adjust now',
  '20 minutes',
  '2026-09-21',
  'a'.repeat(31),
  'g'.repeat(32),
  '2026-09-15T10:00:00Z',
  '2026-09-28T10:15:00.000Z',
  '2026-10-21T10:30:00Z',
  '2027-09-21T10:45:00Z',
  ...[401, -401].map((days) => String(EPOCH_MS + days * DAY_MS)),
])('%s is not masked', (text) => {
  expect(maskGenerated(text, EPOCH_MS)).toBe(text);
  expect(listGenerated(text, EPOCH_MS)).toEqual([]);
});

test.each(['0a'.repeat(16), '0A'.repeat(20), '123e4567-e89b-12d3-a456-426614174000'])(
  '%s is masked as a random identifier',
  (text) => {
    expect(maskGenerated(`id ${text}.`, EPOCH_MS)).toBe('id <random>.');
    expect(listGenerated(`id ${text}.`, EPOCH_MS)).toEqual([{ text }]);
  },
);

test.each([
  ['state.a', ['state.a'], ['state.ab', 'state.a.b', 'xstate.a', 'state_a']],
  ['state.*.n', ['state.ab.n', 'state[].value.n'], ['state.a.b.n', 'state.n']],
  ['state.a*', ['state.a', 'state.abc'], ['state.a.b']],
  ['state.a[].n', ['state.a[].n'], ['state.a.n']],
])('the ignored path %s matches %j, but not %j', (pattern, matched, others) => {
  expect([...matched, ...others].filter((path) => compilePath(pattern).test(path))).toEqual(
    matched,
  );
});

test('only a path to a member can be ignored', () => {
  const ignorable = ['state.ab', 'state[][].a.b', 'state.a[].b'];
  const others = ['state', 'state[]', 'other.state.a', 'state.a.', 'state.a[0]'];
  expect([...ignorable, ...others].filter(isIgnorable)).toEqual(ignorable);
  expect(withoutLetters('<A>/<B>/<c>')).toBe('<id>/<id>/<c>');
});

test.each<[Observe, Json, string[]]>([
  [({ calls }) => [calls[1]!.id, `${calls[0]!.id}0`], ['72501200', '<B>'], []],
  [({ prepared }) => `/${prepared['prepared.guest']}`, '/<prepared.guest>', []],
  [() => ['RUN_X1_12', 'run-x1-123'], ['KEY', 'KEY3'], []],
  [
    () => ['run-x1-12', 'run-x1-123', 'run-x1-p4', 'shared'],
    ['KEY', 'shared'],
    ['state (other keys)'],
  ],
  [() => ['run-x1-12 and run-x1-4'], ['KEY and <other key>'], []],
  [() => ({ 'run-x1-12': 1, 'run-x1-4': 2 }), { KEY: 1 }, ['state (other keys)']],
  [() => [{ n: 1, all: ['run-x1-4'] }], [{ all: [], n: 1 }], ['state[].all (other keys)']],
  [() => ({ at: toIso(1), n: 3, is: true }), { at: '<time>', is: true, n: 3 }, ['state.at']],
])('a state is normalized (%#)', (observe, state, masked) => {
  const normalizer = new Normalizer();
  expect(JSON.stringify(normalizer.normalize(createExecution(12, 'a b', observe)))).toBe(
    JSON.stringify(state),
  );
  expect([...normalizer.masked]).toEqual(masked);
});

test('what is learned applies to a state that was normalized before', () => {
  const normalizer = new Normalizer();
  const learn = (key: number, observe: Observe): void =>
    normalizer.learn(createExecution(key, 'a', observe), createExecution(key + 1, 'a', observe));
  const execution = createExecution(9, 'a', () => ({ tags: ['open', 'v1'], byId: { 7: 7 } }));
  expect(normalizer.normalize(execution)).toEqual(execution.state);
  learn(1, ({ key }) => ({ tags: [key] }));
  expect(normalizer.normalize(execution)).toEqual({
    tags: ['<varies>', '<varies>'],
    byId: { 7: 7 },
  });
  learn(3, () => ({ tags: ['open', 'v1'] }));
  expect(normalizer.normalize(execution)).toEqual({ tags: ['<varies>', 'open'], byId: { 7: 7 } });
  learn(5, ({ key }) => ({ byId: { [key]: 7 } }));
  expect(normalizer.normalize(execution)).toMatchObject({ byId: [{ name: '<varies>', value: 7 }] });
});

const HOUR_MS = 3_600_000;
const expire =
  (offsetMs: number): Observe =>
  ({ epochMs }) =>
    epochMs + offsetMs;

test.each<[string, Observe, Observe, string[]]>([
  ['an equal expiry', expire(HOUR_MS), expire(HOUR_MS + 290_000), []],
  [
    'another expiry',
    expire(HOUR_MS),
    expire(4 * HOUR_MS),
    ['state is 4 hours ahead, but is 60 minutes ahead'],
  ],
  [
    'another age',
    expire(-3 * DAY_MS),
    expire(-2 * DAY_MS),
    ['state is 48 hours ago, but is 3 days ago'],
  ],
  [
    'another fixed time',
    () => toIso(1),
    () => toIso(1001),
    [`state is ${toIso(1001)}, but is ${toIso(1)}`],
  ],
  [
    'two times for one',
    (run) => [run.epochMs, run.epochMs + 1],
    (run) => [run.epochMs, run.epochMs - HOUR_MS],
    ['state[] lacks 0 minutes ahead, but has 0 minutes ahead'],
  ],
  [
    'a number beside a generated one',
    ({ key }) => [key, 50],
    ({ key }) => [key, 60],
    ['state[] lacks 50, but has 50'],
  ],
  [
    'many numbers',
    ({ key }) => [key, 51, 52, 53, 54],
    ({ key }) => [key, 1, 1, 1, 1],
    ['state[] lacks 51, 52, 53, …, but has 51, 52, 53, …'],
  ],
])('a masked value that the serial runs share is compared: %s', (_, serial, other, sentences) => {
  const model = new SerialModel();
  const runs = [2, 3].map((key) => createExecution(key, 'a', serial));
  for (const run of runs) model.add(run);
  const mismatches = model.constants.diff(createExecution(4, 'a', other), runs, false);
  expect(
    mismatches.map(({ path, actual, expected }) => `${path} ${actual}, but ${expected}`),
  ).toEqual(sentences);
});
