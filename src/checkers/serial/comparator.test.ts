/** Tests the decisions of the comparator one at a time, without a history. */
import { expect, test } from 'vitest';
import type { Json } from '../../base/operation.ts';
import { Comparator, type Result } from './comparator.ts';
import { EPOCH_MS, type Observe, createExecution } from './executions.case.ts';
import { listOrders } from './match-orders.ts';
import { runSelfCheck } from './self-check.ts';
import type { CompletedCall, Execution, ScheduledExecution } from './serial-events.ts';

const SEQUENCES = ['', 'a', 'b', 'a b', 'b a'];
const countCalls: Observe = ({ calls }) => ({ n: calls.length });
const listActions: Observe = ({ calls }) => calls.map(({ action }) => action).join('');

class Comparison {
  readonly comparator = new Comparator();
  #nextKey = 1;

  /** Adds two serial runs of each sequence. */
  addSerial(observe: Observe, sequences = SEQUENCES, amend = (run: Execution) => run): this {
    for (const words of [...sequences, ...sequences])
      this.comparator.add(amend(createExecution(this.#nextKey++, words, observe)));
    return this;
  }

  addExperiment(
    words: string,
    state: Json | undefined,
    more: Partial<Execution> = {},
  ): ScheduledExecution {
    const { state: _, ...execution } = createExecution(this.#nextKey++, words, () => null);
    const [first, second = first] = execution.calls as [CompletedCall, CompletedCall?];
    const kind = first === second ? 'kill' : 'race';
    const schedule = { kind, before: [], first, second, point: 'UPDATE', side: 'request' } as const;
    const scheduled = { ...execution, ...(state !== undefined && { state }), schedule, ...more };
    this.comparator.add(scheduled);
    return scheduled;
  }

  match(words: string, state: Json | undefined, more: Partial<Execution> = {}) {
    const { key } = this.addExperiment(words, state, more);
    return this.comparator.listResults([key])[0]?.match;
  }

  listSuspects() {
    return [...this.comparator.groupSuspects(this.comparator.listResults()).values()].flat();
  }
}

test.each([
  ['a b', ['If A runs before B', 'If B runs before A']],
  ['a b!', ['If A runs before B', 'If B runs before A', 'If only A runs']],
  [
    'a? b!',
    [
      'If A runs before B',
      'If B runs before A',
      'If only A runs',
      'If only B runs',
      'If neither call runs',
    ],
  ],
  ['a', ['If the call runs undisturbed']],
  ['a?', ['If the call runs undisturbed', 'If the call does not run']],
])('the calls %s may be explained %j', (words, names) => {
  const execution = new Comparison().addExperiment(words, null);
  expect(listOrders(execution).map(({ name }) => name)).toEqual(names);
});

test('the calls before an experiment begin every order', () => {
  const { calls, schedule } = new Comparison().addExperiment('c a b', null);
  const orders = listOrders({ calls, schedule: { ...schedule, before: calls.slice(0, 1) } });
  expect(orders.map((order) => order.calls.map(({ action }) => action).join(''))).toEqual([
    'cab',
    'cba',
  ]);
});

test.each<[string, Observe, Json, string[]]>([
  [
    'a b',
    listActions,
    'x',
    [
      'state is "x". If A runs before B, it is "ab".',
      'state is "x". If B runs before A, it is "ba".',
    ],
  ],
  ['a b', countCalls, { n: 7 }, ['state.n is 7. In either serial order, it is 2.']],
  ['a?', () => 0, 7, ['state is 7. With or without the call, it is 0.']],
  ['a? b', () => 0, 7, ['state is 7. In every serial order, it is 0.']],
  ['a', () => 0, 7, ['state is 7. If the call runs undisturbed, it is 0.']],
  [
    'a b',
    () => ({}),
    { p: 1, q: 1, r: 1, s: 1 },
    ['p', 'q', 'r'].map((name) => `state.${name} is 1. In either serial order, it is absent.`),
  ],
  [
    'a b',
    (run) => ({ n: 0, last: listActions(run) }),
    { n: 1, last: 'x' },
    [
      'state.n is 1. In either serial order, it is 0.',
      'state.last is "x". If A runs before B, it is "ab".',
    ],
  ],
  [
    'a b',
    (run) => ({ p: listActions(run), q: listActions(run) }),
    { p: 'ba', q: 'x' },
    [
      'state.q is "x". If B runs before A, it is "ba".',
      'state.p is "ba". If A runs before B, it is "ab".',
    ],
  ],
])('a state of %s that no order leaves is explained (%#)', (words, observe, state, explanation) => {
  expect(new Comparison().addSerial(observe).match(words, state)).toMatchObject({
    kind: 'state',
    explanation,
  });
});

test('among the orders that leave the state, one with equal outcomes is preferred', () => {
  const comparison = new Comparison().addSerial(() => 1, ['', 'a', 'b', 'a b!', 'b a!']);
  expect(comparison.match('a! b', 1)).toEqual({ kind: 'serial' });
  expect(comparison.match('a b', 1)).toEqual({
    kind: 'outcome',
    paths: [],
    explanation: ['Both calls succeeded. If A runs before B, B (b) fails with HTTP 409.'],
  });
});

test.each([
  ['a!', ['', 'a'], 'A (a) failed with HTTP 409. If the call runs undisturbed, it succeeds.'],
  ['a', ['', 'a!'], 'A (a) succeeded. If the call runs undisturbed, it fails with HTTP 409.'],
])('the outcome of the single call %s is explained', (words, sequences, sentence) => {
  const comparison = new Comparison().addSerial(countCalls, sequences);
  expect(comparison.match(words, { n: 1 })).toMatchObject({ explanation: [sentence] });
});

test('an execution is inconclusive without a state, or without two agreeing serial runs of each order', () => {
  const why = (comparison: Comparison, state?: Json) => comparison.match('a b', state);
  expect(why(new Comparison().addSerial(countCalls))).toMatchObject({
    kind: 'inconclusive',
    why: 'observe kept failing or was too slow',
  });
  const once = new Comparison().addSerial(countCalls, ['a b']);
  const run = createExecution(90, 'b a', countCalls);
  const { state: _, ...unobserved } = createExecution(91, 'b a', countCalls);
  for (const each of [run, run, unobserved]) once.comparator.add(each);
  expect(why(once, { n: 2 })).toMatchObject({
    kind: 'inconclusive',
    why: 'too few serial runs were completed',
  });
  expect(
    why(new Comparison().addSerial(countCalls, [...SEQUENCES, 'b a!']), { n: 2 }),
  ).toMatchObject({
    why: 'equal serial runs have different outcomes',
  });
});

test('a difference is excused only if the serial runs are unstable at every one of its paths', () => {
  const observe =
    (flag: boolean): Observe =>
    ({ calls }) => ({ n: calls.length, flag });
  const comparison = new Comparison()
    .addSerial(observe(false), [...SEQUENCES, 'c'])
    .addSerial(observe(true), ['c']);
  expect(comparison.match('a b', { n: 2, flag: true })).toMatchObject({
    kind: 'inconclusive',
    why: 'equal serial runs differ at state.flag',
  });
  expect(comparison.match('a b', { n: 1, flag: true })).toMatchObject({
    kind: 'state',
    paths: ['state.flag', 'state.n'],
  });
});

test('a later observation replaces an earlier one only if it has a state', () => {
  const comparison = new Comparison().addSerial(countCalls);
  const { state: _, ...unobserved } = comparison.addExperiment('a b', { n: 1 });
  comparison.comparator.add(unobserved);
  expect(comparison.comparator.listResults([unobserved.key, 999])).toMatchObject([
    { match: { kind: 'state' } },
  ]);
});

test('a difference is confirmed only after serial runs of every order have followed two recurrences', () => {
  const comparison = new Comparison().addSerial(countCalls);
  const replayOf = comparison.addExperiment('a b', { n: 1 }).key;
  const confirms = (): boolean | undefined => comparison.listSuspects()[0]?.isConfirmed;
  // Neither a serial result nor a difference elsewhere is a recurrence.
  for (const state of [{ n: 1 }, { n: 2 }, { n: 2, other: 1 }])
    comparison.addExperiment('a b', state, { replayOf });
  comparison.addSerial(countCalls);
  expect(confirms()).toBe(false);
  comparison.addExperiment('a b', { n: 0, other: 1 }, { replayOf });
  comparison.addSerial(countCalls, ['a b']);
  expect(confirms()).toBe(false);
  comparison.addSerial(countCalls, ['b a']);
  expect(comparison.listSuspects()).toMatchObject([
    { isConfirmed: true, replays: { runs: 4, failures: 2 } },
  ]);
});

test('an exact time is required only if serial runs of every order enclose the experiment', () => {
  const stamp = (offsetMs: number): Json => ({ at: new Date(EPOCH_MS + offsetMs).toISOString() });
  const comparison = new Comparison().addSerial(() => stamp(1));
  comparison.addExperiment('a b', stamp(2001));
  const decide = ({ comparator } = comparison): string =>
    comparator.excuseClock(comparator.listResults()[0] as Result).match.kind;
  expect(decide()).toBe('serial');
  comparison.addSerial(() => stamp(1), ['a b']);
  expect(decide()).toBe('serial');
  comparison.addSerial(() => stamp(1), ['b a']);
  expect(decide()).toBe('state');
  const early = new Comparison();
  early.addExperiment('a b', stamp(2001));
  expect(decide(early.addSerial(() => stamp(1)))).toBe('serial');
});

test.each<[Partial<CompletedCall>, number, object]>([
  [{ form: ['id', 'status', 'status=done'] }, 1, { kind: 'state' }],
  [{ form: ['id', 'status', 'status=taken'] }, 1, { kind: 'inconclusive' }],
  [{ form: ['id', 'status', 'status=done'], error: 'taken' }, 1, { kind: 'serial' }],
  [
    { form: ['id', 'status', 'status=done', 'note'] },
    1,
    { kind: 'inconclusive', why: 'an unusual result may be a rejection' },
  ],
  [{ form: ['id', 'status', 'status=done', 'note'] }, 2, { kind: 'serial' }],
  [{ form: ['id', 'status', 'status=done', 'note'] }, 7, { kind: 'state' }],
])('a call with the result %j that leaves %d gives %j', (result, n, expected) => {
  const succeed = (call: CompletedCall): CompletedCall => ({
    ...call,
    form: ['id', 'status', 'status=done'],
  });
  const comparison = new Comparison().addSerial(countCalls, SEQUENCES, (run) => ({
    ...run,
    calls: run.calls.map(succeed),
  }));
  const [a, b] = createExecution(50, 'a b', countCalls).calls as [CompletedCall, CompletedCall];
  expect(
    comparison.match('a b', { n }, { calls: [succeed(a), { ...b, ...result }] }),
  ).toMatchObject(expected);
});

test('a state that equals only one of two disagreeing serial runs is inconclusive', () => {
  const comparison = new Comparison().addSerial(() => true).addSerial(() => false, ['a b']);
  expect(comparison.match('a b', true)).toMatchObject({ kind: 'inconclusive' });
});

const hash = (n: number): string => n.toString(16).padStart(40, 'a');

test.each<[string, (own: Json, noise: Json) => Json, string]>([
  ['alone at its path', (own) => ({ h: own }), 'serial'],
  ['beside a varying value', (own, noise) => ({ h: [own, noise] }), 'state'],
])('a hash that varies in another sequence, and is %s', (_, shape, kind) => {
  const observe: Observe = ({ key, calls }) =>
    shape(hash(calls.length === 2 ? 1 : 100 + key), hash(500 + key));
  const match = new Comparison().addSerial(observe).match('a b', shape(hash(2), hash(3)));
  expect(match?.kind).toBe(kind);
});

test.each([
  ['a hash', (calls: number) => hash(calls), true],
  ['a distant time', (calls: number) => EPOCH_MS + calls * 86_400_000, true],
  ['a recent time', (calls: number) => EPOCH_MS + calls * 1000, false],
])('a call that changes only %s', (_, value, hasEffect) => {
  const { model } = new Comparison().addSerial(({ calls }) => ({
    v: value(calls.length),
  })).comparator;
  const [run] = model.listRuns([{ action: 'a', input: null }]);
  expect(model.changesState(run as Execution)).toBe(hasEffect);
});

test('the clock does not excuse a difference of outcome', () => {
  const observe: Observe = ({ calls }) => ({
    at: EPOCH_MS + (calls[0]?.action === 'a' ? 0 : 1000),
  });
  const comparison = new Comparison().addSerial(observe, ['', 'a', 'b', 'a b!', 'b a']);
  const { comparator } = comparison;
  comparison.addExperiment('a b', { at: EPOCH_MS });
  expect(comparator.excuseClock(comparator.listResults()[0] as Result).match.kind).toBe('outcome');
});

test.each([
  [10, ['state.rows']],
  [1000, []],
])(
  'a part with an ambiguous key is named only if no later key (up to %i) explains it',
  (last, paths) => {
    const { model } = new Comparison().addSerial(({ name, calls }) => ({
      n: calls.length,
      rows: [`${name}1`, 'run-x1-999999', ...(calls.length > 0 ? [`${name}77777`] : [])],
    })).comparator;
    expect(runSelfCheck(model, last).uncompared).toEqual(paths);
  },
);

test('a time is required even at a path that has a varying hash in another sequence', () => {
  const day = (n: number): number => EPOCH_MS + n * 86_400_000;
  const observe: Observe = ({ key, calls }) => ({ v: calls.length === 2 ? day(60) : hash(key) });
  expect(new Comparison().addSerial(observe).match('a b', { v: day(30) })?.kind).toBe('state');
});
