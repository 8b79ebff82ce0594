/** Tests that each gap in a comparison prevents a plain pass. */
import { expect, test } from 'vitest';
import { checkSerial } from './check-serial.ts';
import { HistoryBuilder, type Observe, createExecution } from './executions.case.ts';
import { Rejections } from './rejections.ts';
import { type Effects, findEffects, listUnmet } from './serial-coverage.ts';
import { type CompletedCall, type Execution, isExempt } from './serial-events.ts';
import { SerialModel } from './serial-model.ts';

const countCalls: Observe = ({ calls }) => ({ n: calls.length });
const NO_GAPS: Effects = { visible: new Set(), blind: [], possiblyBlind: [], rejected: [] };

test('each gap is an unmet requirement with a remedy', () => {
  const subject = (
    name: string,
    status: 'untried' | 'unconfirmed' | 'inconclusive' | 'serial',
    why = '',
  ) => ({ name, actions: [], compared: 0, status, why, remedy: `fix ${why}` }) as const;
  const subjects = [
    subject('a + a', 'serial'),
    subject('a + b', 'unconfirmed', 'n differs'),
    ...['c', 'd', 'e', 'f', 'g'].map((name) => subject(name, 'inconclusive', 'this')),
    subject('h', 'inconclusive', 'that'),
    ...['b + b', 'j', 'k', 'l', 'm', 'n'].map((name) => subject(name, 'untried')),
  ];
  const effects = { ...NO_GAPS, blind: ['p'], possiblyBlind: ['q'], rejected: ['r'] };
  const unmet = listUnmet(subjects, effects, ['state.x'], { omitted: [['a'], ['a'], ['b', 'b']] });
  expect(unmet.map(({ problem }) => problem)).toEqual([
    'a difference of a + b was not confirmed (n differs)',
    'c, d, e, f and g could not be compared, because this',
    'h could not be compared, because that',
    'the run did not try b + b, j, k, l and 2 more',
    'the run did not complete 2 experiments of interrupted a',
    'r succeeded in no serial run',
    'the calls change state.x, which is masked',
    'observe is blind to the writes of p',
    'observe shows no effect of q',
  ]);
  for (const { remedy } of unmet) expect(remedy).toBeTruthy();
  expect(listUnmet([], NO_GAPS, [], { omitted: [] })).toEqual([]);
  expect(listUnmet([], NO_GAPS, [], undefined)).toEqual([
    { problem: 'the comparison was stopped', remedy: 'let the run finish' },
  ]);
});

test('an action is visible, blind, possibly blind or rejected according to its serial runs', () => {
  const model = new SerialModel();
  const observe: Observe = ({ calls }) =>
    calls.filter(({ action }) => action.startsWith('visible')).length;
  const sequences: [string, Partial<Execution>?, Partial<CompletedCall>?][] = [
    [''],
    ['visible', { hasWritten: true }, { error: 'none' }],
    ['blind', { hasWritten: true }],
    ['visible blind', { hasWritten: false }],
    ['reader'],
    ['visible reader', { hasWritten: false }],
    ['unseen'],
    ['failing!', { hasWritten: true }],
    ['declined', { hasWritten: false }, { error: 'declined' }],
  ];
  for (const [i, [words, more, result]] of [...sequences, ...sequences].entries()) {
    const run = createExecution(i, words, observe);
    model.add({ ...run, ...more, calls: run.calls.map((call) => ({ ...call, ...result })) });
  }
  expect(findEffects(model)).toEqual({
    visible: new Set(['visible']),
    blind: ['blind'],
    possiblyBlind: ['unseen'],
    rejected: ['failing', 'declined'],
  });
});

function check(fill: (builder: HistoryBuilder) => unknown, scope = {}) {
  const builder = new HistoryBuilder(scope);
  builder.addSerial(countCalls);
  fill(builder);
  builder.addSerial(countCalls);
  return checkSerial(builder.history);
}

test('a pass reports what was compared', () => {
  const verdict = check(
    (builder) => {
      builder.addExperiment('a b', countCalls, 0, { isSequential: true });
      builder.addExperiment('b a', countCalls, 0);
      builder.addExperiment('a', countCalls, 0);
    },
    { atomic: {} },
  );
  expect(verdict).toEqual({
    valid: true,
    checker: 'atomicity 23 keys',
    keys: 23,
    operations: 29,
    onlyProperties: true,
    properties: [
      {
        name: 'atomicity',
        valid: true,
        demands: expect.stringContaining('serial order'),
        figures: { compared: 3, differences: 0 },
      },
    ],
    comparison: expect.objectContaining({
      atomic: {},
      serialRuns: 20,
      subjects: [
        { name: 'a + b', actions: ['a', 'b'], compared: 2, status: 'serial', key: 10 },
        { name: 'interrupted a', actions: ['a'], compared: 1, status: 'serial', key: 12 },
      ],
    }),
  });
});

test('a violation cites its difference', () => {
  expect(
    check((builder) => builder.addExperiment('a b', () => ({ n: 1 })), { atomic: {} }),
  ).toMatchObject({
    valid: false,
    anomalies: [
      {
        type: 'not-atomic',
        key: 10,
        why: 'The state of a + b matches no serial order: state.n is 1. In either serial order, it is 2.',
      },
    ],
    comparison: { subjects: [{ status: 'state', key: 10 }] },
  });
});

test('a comparison without a race is unknown', () => {
  expect(checkSerial({ header: { hermes: 1 }, events: [], nemesis: [] })).toBeUndefined();
  expect(check((builder) => builder.addExperiment('a', countCalls))).toMatchObject({
    valid: 'unknown',
    why: expect.stringContaining('No overlapping pair'),
  });
  expect(check(() => {}, { obstacle: 'of this' })).toMatchObject({
    why: 'Nothing was compared with serial runs, because of this.',
  });
  expect(
    check((builder) => builder.addExperiment('a b', countCalls, 0, { isSequential: true })),
  ).toMatchObject({
    comparison: { subjects: [{ status: 'inconclusive', why: 'the calls never overlapped' }] },
  });
});

test('an exemption names an action, a pair in either order, or an interruption', () => {
  const names = ['a', 'b', 'c', 'a + b', 'b + a', 'a + c', 'interrupted a'];
  const select = (...subject: string[]): string[] =>
    names.filter((name) => isExempt(subject, { except: [name] }));
  expect(select('b', 'a')).toEqual(['a', 'b', 'a + b', 'b + a']);
  expect(select('a')).toEqual(['a', 'interrupted a']);
  expect(isExempt(['a'])).toBe(false);
});

test('a result is a rejection only if it lacks what all successes have, or has an error that none has', () => {
  const call = (form: string[] | undefined, more: Partial<CompletedCall> = {}): CompletedCall => ({
    action: 'a',
    input: null,
    id: 1,
    outcome: 'ok',
    ...(form && { form }),
    ...more,
  });
  const stable = new Rejections([
    call(['id', 'id=x']),
    call(['id', 'id=y']),
    call([], { outcome: 'fail' }),
    call(undefined),
  ]);
  const results = [['id', 'id=z'], [], ['id', 'more'], undefined].map((form) => call(form));
  expect(results.map((each) => stable.classify(each))).toEqual([
    'success',
    'rejection',
    'unusual',
    'success',
  ]);
  expect(stable.classify(call([], { action: 'b' }))).toBe('success');
  const varying = new Rejections([call(['id']), call(['id', 'x'], { error: 'none' })]);
  expect(varying.classify(call(['id', 'y'], { error: 'none' }))).toBe('success');
});
