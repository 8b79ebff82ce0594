import { describe, expect, test } from 'vitest';
import { checkHistory } from './check.ts';
import { checkLinearizable } from './user-checks.ts';
import type { Checker, Model } from './checker.ts';
import { parseTestHistory } from './history.case.ts';
import { runCustomChecker } from './custom-code.ts';

const history = parseTestHistory('0 invoke write 1\n0 ok write 1\n1 invoke read\n1 ok read 1');

describe('a custom checker', () => {
  const checkCalls = (check: () => unknown) =>
    runCustomChecker({ name: 'mine', check } as unknown as Checker, history);

  test('returns one of three verdicts, with missing fields filled in', () => {
    expect(checkCalls(() => ({ valid: true }))).toMatchObject({
      valid: true,
      checker: 'mine',
      operations: 2,
      keys: 1,
      onlyProperties: true,
      properties: [{ name: 'mine', valid: true }],
    });
    const anomaly = { type: 'odd', why: 'it is', operations: [2], key: 1, detail: { a: 1 } };
    expect(checkCalls(() => ({ valid: false, anomalies: [anomaly] }))).toMatchObject({
      valid: false,
      anomalies: [anomaly],
    });
    expect(checkCalls(() => ({ valid: 'unknown', why: 'too short.' }))).toMatchObject({
      reason: 'not-applicable',
      why: 'mine: too short.',
    });
  });

  test.each([
    [
      'throws',
      () => {
        throw new Error('oh');
      },
      'failed: oh',
    ],
    ['is async', async () => ({ valid: true }), 'must not be async'],
    [
      'rejects',
      async () => {
        throw new Error('oh');
      },
      'must not be async',
    ],
    ['returns nothing', () => undefined, 'returned undefined'],
    ['returns a string', () => 'valid', 'returned valid'],
    ['returns valid: yes', () => ({ valid: 'yes' }), 'valid: "yes"'],
    ['returns valid: 1', () => ({ valid: 1 }), 'valid: 1'],
    ['omits valid', () => ({ anomalies: [] }), 'valid: undefined'],
  ])('yields unknown if it %s', (_, check, why) => {
    const verdict = checkCalls(check);
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'crashed-check' });
    expect(verdict.valid === 'unknown' && verdict.why).toContain(why);
  });

  test('yields invalid even if its explanation is malformed', () => {
    const anomaly = { type: 'mine', why: 'The checker mine gave no reason.', operations: [] };
    for (const anomalies of [undefined, [], 'all', [null]])
      expect(checkCalls(() => ({ valid: false, anomalies }))).toMatchObject({
        valid: false,
        anomalies: [anomaly],
      });
    expect(
      checkCalls(() => ({ valid: false, anomalies: [{ operations: ['x', 2] }] })),
    ).toMatchObject({
      anomalies: [{ operations: [2] }],
    });
  });
});

describe('a custom model', () => {
  const model: Model<number | null> = {
    name: 'mine',
    init: null,
    step: (s, { f, value }, result) =>
      f === 'write'
        ? (value as number)
        : result.type === 'ok' && result.value !== s
          ? undefined
          : s,
    key: String,
  };
  const check = (more: object) => checkLinearizable(history, { ...model, ...more } as Model);

  test('checks a history, including when it is a class instance', () => {
    expect(check({}).valid).toBe(true);
    class Register implements Model<number | null> {
      readonly name = 'class';
      readonly init = null;
      readonly empty = 'none';
      step(...args: Parameters<typeof model.step>) {
        return model.step(...args);
      }
      key(s: number | null) {
        return s ?? this.empty;
      }
    }
    expect(checkLinearizable(history, new Register()).valid).toBe(true);
  });

  test.each([
    [
      'throws',
      {
        step: () => {
          throw new Error('oh');
        },
      },
      'oh',
    ],
    ['has no step()', { step: undefined }, 'no step() function'],
    ['has no key()', { key: undefined }, 'no key() function'],
    ['is async', { step: async () => 1 }, 'must not be async'],
    ['returns no key', { key: () => undefined }, 'key() of the model mine returned undefined'],
    ['has objects as keys', { key: () => ({}) }, 'a string or number that identifies the state'],
    ['returns NaN as a key', { key: () => Number.NaN }, 'returned NaN'],
  ])('yields unknown if it %s', (_, more, why) => {
    const verdict = check(more);
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'crashed-check' });
    expect(verdict.valid === 'unknown' && verdict.why).toContain(why);
  });
});

test('elle runs beside a custom checker even if the header names no model', () => {
  const { events } = parseTestHistory('0 invoke txn [["r",1,null]]\n0 ok txn [["r",1,[7]]]');
  const header = { hermes: 1, checks: ['elle', 'custom:mine'] } as const;
  const customCheckers: Checker[] = [{ name: 'mine', check: () => ({ valid: true }) }];
  expect(checkHistory({ header, events, nemesis: [] }, { customCheckers }).valid).toBe(false);
});
