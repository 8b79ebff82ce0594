import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { rememberCredentials } from '../../base/secrets.ts';
import { redactHistory } from '../../history/redact-history.ts';
import type { Verdict } from '../verdict.ts';
import { checkSerial } from './check-serial.ts';
import { listDecisions } from './difference-text.ts';
import { addNoise, HistoryBuilder, type Observe } from './executions.case.ts';
import type { ComparisonScope } from './serial-events.ts';

const countCalls: Observe = ({ calls }) => ({
  n: calls.filter(({ outcome }) => outcome === 'ok').length,
});
const loseUpdate: Observe = () => ({ n: 1 });

function check(
  fill: (builder: HistoryBuilder) => unknown,
  scope?: Partial<ComparisonScope>,
  serial = countCalls,
  sequences?: string[],
): Verdict {
  const builder = new HistoryBuilder(scope);
  builder.addSerial(serial, sequences);
  fill(builder);
  builder.addSerial(serial, sequences);
  return checkSerial(redactHistory(builder.history))!;
}

test('a result is reported if and only if no allowed order of a random state machine has it', async () => {
  const transitions = fc.array(fc.nat(3), { minLength: 4, maxLength: 4 });
  const mark = fc.constantFrom('', '!', '?');
  const property = fc.property(
    transitions,
    transitions,
    mark,
    mark,
    fc.nat(3),
    fc.nat(),
    (a, b, markA, markB, result, seed) => {
      const source = random(seed);
      const apply = (actions: string[]): number =>
        actions.reduce((state, action) => (action === 'a' ? a : b)[state]!, 0);
      const allows = (order: string, action: string, outcome: string): boolean =>
        outcome !== (order.includes(action) ? '!' : '');
      const isSerial = ['', 'a', 'b', 'ab', 'ba'].some(
        (order) =>
          allows(order, 'a', markA) &&
          allows(order, 'b', markB) &&
          apply(order.split('')) === result,
      );
      const verdict = check(
        (builder) =>
          builder.addExperiment(`a${markA} b${markB}`, (each) => addNoise(result, each, source)),
        { atomic: {} },
        (each) => addNoise(apply(each.calls.map(({ action }) => action)), each, source),
      );
      expect(verdict.valid === false).toBe(!isSerial);
    },
  );
  await fc.assert(property, { numRuns: cases(24) });
});

test('a difference is unknown until the test decides it, and the lines to paste keep its exemptions', () => {
  const race = (builder: HistoryBuilder) => builder.addExperiment('b a', loseUpdate);
  expect(check(race)).toMatchObject({
    valid: 'unknown',
    reason: 'not-atomic',
    comparison: {
      differences: [{ explanation: ['state.n is 1. In either serial order, it is 2.'] }],
    },
  });
  const verdict = check(race, { atomic: { except: ['c'] } });
  expect(verdict).toMatchObject({ valid: false, anomalies: [{ form: 'state of a + b' }] });
  expect(listDecisions(verdict.comparison!).map(([, line]) => line)).toEqual([
    "atomic: { except: ['c', 'a + b'] },",
    "atomic: { except: ['c'], ignore: ['state.n'] },",
  ]);
});

test('a seat that is sold twice is a difference of outcome', () => {
  const owner: Observe = ({ calls }) => calls[0]?.id ?? null;
  const compare = (words: string) =>
    check(
      (builder) => builder.addExperiment(words, ({ calls }) => calls[1]!.id),
      { pairs: [] },
      owner,
      ['', 'a', 'a a!'],
    );
  expect(compare('a a').comparison?.differences).toMatchObject([{ kind: 'outcome' }]);
  expect(compare('a! a').valid).toBe(true);
});

test.each([
  ['a?', 0, 0],
  ['a?', 1, 0],
  ['a?', 0.5, 1],
  ['a', 0, 1],
  ['a', 2, 1],
  ['a!', 1, 1],
])('the interrupted call %s that leaves %d gives %d differences', (words, n, expected) => {
  const { comparison } = check((builder) => builder.addExperiment(words, () => ({ n })));
  expect(comparison?.differences).toHaveLength(expected);
});

test('a difference needs two recurrences, and serial runs after them', () => {
  const weak = { valid: true, weakReason: expect.stringContaining('a + b was not confirmed') };
  expect(check((builder) => builder.addExperiment('a b', loseUpdate, 1))).toMatchObject(weak);
  const builder = new HistoryBuilder();
  builder.addSerial(countCalls);
  builder.addExperiment('a b', loseUpdate);
  expect(checkSerial(builder.history)).toMatchObject(weak);
});

test('with atomic, a difference that is neither confirmed nor refuted is unknown', () => {
  const verdict = check((builder) => builder.addExperiment('a b', loseUpdate, 0), { atomic: {} });
  expect(verdict).toMatchObject({
    valid: 'unknown',
    reason: 'not-confirmed',
    why: expect.stringContaining('state.n is 1. In either serial order, it is 2.'),
  });
});

test('a state that has been repaired by its second observation is no difference', () => {
  const verdict = check((builder) =>
    builder.record({ ...builder.addExperiment('a b', loseUpdate), state: { n: 2 } }),
  );
  expect(verdict).toMatchObject({ valid: true, comparison: { unmet: [] } });
});

test.each(['a b', 'a'])(
  'a random flag in the serial runs of "%s" leaves the pair inconclusive',
  (words) => {
    const observe =
      (flag: boolean): Observe =>
      ({ calls }) => ({ n: calls.length, flag });
    const verdict = check(
      (builder) => {
        builder.addExperiment('a b', observe(true));
        builder.addSerial(observe(true), [words]);
      },
      {},
      observe(false),
    );
    expect(verdict).toMatchObject({
      reason: 'nothing-to-check',
      comparison: {
        subjects: [{ status: 'inconclusive', why: 'equal serial runs differ at state.flag' }],
      },
    });
  },
);

test('a pass needs overlapping calls that both change the normalized state', () => {
  const empty = { valid: 'unknown', reason: 'nothing-to-check' };
  expect(
    check((builder) => builder.addExperiment('a b', countCalls, 0, { isSequential: true })),
  ).toMatchObject(empty);
  expect(check((builder) => builder.addExperiment('a! b!', countCalls))).toMatchObject(empty);
  const onlyA: Observe = ({ calls, key }) => ({
    a: calls.some(({ action }) => action === 'a'),
    b: key,
  });
  expect(check((builder) => builder.addExperiment('a b', onlyA), {}, onlyA)).toMatchObject({
    ...empty,
    comparison: { blind: ['b'], masked: ['state.b'] },
  });
});

test('an untried pair makes a pass weak', () => {
  const verdict = check((builder) => builder.addExperiment('a b', countCalls), {
    pairs: [['b', 'b']],
  });
  expect(verdict).toMatchObject({
    valid: true,
    weakReason: expect.stringContaining('did not try b + b'),
  });
  expect(verdict.properties?.[0]?.figures).toMatchObject({ untried: 1 });
});

test('differences that share a statement are adjacent, and those of outcome come last', () => {
  const verdict = check(
    (builder) => {
      builder.addExperiment('a!', loseUpdate, 2, { statement: 'X' });
      builder.addExperiment('a a', loseUpdate, 2, { statement: 'X' });
      builder.addExperiment('b b', loseUpdate, 2, { statement: 'Y' });
      builder.addExperiment('a b', loseUpdate, 2, { statement: 'X' });
    },
    {},
    countCalls,
    ['', 'a', 'b', 'a a', 'b b', 'a b', 'b a'],
  );
  expect(verdict.comparison?.differences.map(({ subject }) => subject)).toEqual([
    'a + a',
    'a + b',
    'b + b',
    'interrupted a',
  ]);
});

test('masked secrets keep their equality', () => {
  const holder =
    (name: string): Observe =>
    ({ prepared, calls }) => {
      for (const token of Object.values(prepared)) rememberCredentials({ token });
      return { n: calls.length, token: prepared[`prepared.${name}`]! };
    };
  const compare = (name: string) =>
    check(
      (builder) => {
        builder.addExperiment('a b', holder(name));
        expect(JSON.stringify(redactHistory(builder.history))).not.toContain('usr_');
      },
      {},
      holder('owner'),
    );
  expect(compare('owner')).toMatchObject({ valid: true, comparison: { masked: [] } });
  expect(compare('guest').comparison?.differences).toMatchObject([{ paths: ['state.token'] }]);
});

test('a secret in a statement is masked', () => {
  rememberCredentials({ token: 'hushhush' });
  const verdict = check((builder) =>
    builder.addExperiment('a b', loseUpdate, 2, { statement: 'SET session:hushhush' }),
  );
  expect(verdict.comparison?.differences[0]?.statement).toMatch(/^SET session:\*{3}/);
});

test('an error of observe is a difference, but never a pass', () => {
  const fail: Observe = ({ calls }) => (calls.length > 0 ? 'observe failed: HTTP 500' : null);
  const race = (builder: HistoryBuilder) => builder.addExperiment('a b', fail);
  expect(check(race)).toMatchObject({ reason: 'not-atomic' });
  expect(check(race, {}, fail)).toMatchObject({ reason: 'nothing-to-check' });
});

test('an action that is always rejected makes a pass weak', () => {
  const verdict = check((builder) => {
    builder.addExperiment('a b', countCalls);
    builder.addSerial(countCalls, ['c?']);
  });
  expect(verdict).toMatchObject({ weakReason: expect.stringContaining('c succeeded in no') });
});

test('the line to paste has only paths that a test may ignore', () => {
  const observe =
    (n: number): Observe =>
    () => ({ 'tags[0]': n });
  const { comparison } = check(
    (builder) => builder.addExperiment('a b', observe(1)),
    {},
    observe(2),
  );
  expect(listDecisions(comparison!).join()).not.toContain('ignore');
});
