import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import { checkProperty } from './check-property.ts';
import { invariants } from './invariants.ts';

/** A capital letter invokes a transaction and a small one commits it. `?` and `!` are evaluations, and `!` finds a row. */
function check(steps: string, keyOf = (_process: string) => 0) {
  const events = steps.split('').flatMap((step) => {
    const process = step.toLowerCase();
    const base = { process, key: keyOf(process), value: null };
    if (/\w/.test(step)) return [{ ...base, f: 'book', type: step === process ? 'ok' : 'invoke' }];
    const result = step === '!' ? [['unique', 1, ['room'], [['4']]]] : [];
    return [
      { ...base, f: 'invariants', type: 'invoke' },
      { ...base, f: 'invariants', type: 'ok', result },
    ];
  });
  const indexed = events.map((event, index) => ({ ...event, index, time: index }) as HistoryEvent);
  return checkProperty(
    { header: { hermes: 1, keyed: true }, events: indexed, nemesis: [] },
    invariants,
  );
}

test('a row of an invariant is a violation, even if it later disappears', () => {
  expect(check('Aa!?')).toMatchObject({
    anomalies: [{ form: 'unique', detail: { rows: [['4']] } }],
  });
});

test('a pass needs overlapping transactions on one key, and an evaluation after them', () => {
  expect(check('ABab?')).toMatchObject({ valid: true, power: { found: 1 } });
  expect(check('AaBb?')).toMatchObject({ why: expect.stringContaining('overlapped') });
  expect(check('ABab?', (process) => process.charCodeAt(0)).valid).toBe('unknown');
  expect(check('ABa?b')).toMatchObject({ why: expect.stringContaining('after the last') });
});
