import { describe, expect, test } from 'vitest';
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Verdict } from '../verdict.ts';
import { checkTxnHistory } from './check-transactions.ts';

/** Builds a history of sequential, non-overlapping transactions. */
function sequential(...values: Value[]): HistoryEvent[] {
  return values.flatMap((value, i) =>
    (['invoke', 'ok'] as const).map((type, at): HistoryEvent => ({
      index: 2 * i + at,
      process: i,
      type,
      f: 'txn',
      value,
      time: 0,
    })),
  );
}

function verdict(events: HistoryEvent[], initial: Value, model = 'strict-serializable'): Verdict {
  const header = { hermes: 1, initial } as const;
  return checkTxnHistory({ header, events, nemesis: [] }, { consistencyModels: [model] });
}

describe('registers with an initial value', () => {
  test.each<[Value]>([[0], ['empty'], [-1], [[1, 2]]])('%j', (first) => {
    const events = sequential([['r', 'x', first]], [['w', 'x', 5]], [['r', 'x', 5]]);
    expect(verdict(events, first)).toMatchObject({ valid: true });
    expect(verdict(events, 7)).toMatchObject({ valid: false });
  });

  test('treats the initial value as the oldest version, so a later read of it is stale', () => {
    const events = sequential([['w', 'x', 5]], [['r', 'x', 0]]);
    const result = verdict(events, 0);
    expect(result).toMatchObject({ valid: false, anomalies: [{ type: 'G-single-item-realtime' }] });
    const shown = JSON.stringify(result);
    expect(shown).toContain('[r x 0]');
    expect(shown).toContain('in its initial state');
    expect(verdict(events, 0, 'serializable')).toMatchObject({ valid: true });
  });

  test('prefers the flag to the header', () => {
    const history = {
      header: { hermes: 1, initial: 3 },
      events: sequential([['r', 'x', 0]], [['w', 'x', 1]]),
      nemesis: [],
    } as const;
    expect(checkTxnHistory(history).valid).toBe(false);
    expect(checkTxnHistory(history, { initial: 0 }).valid).toBe(true);
  });

  test('returns unknown if the initial value is both rewritten and read', () => {
    const again = sequential([['w', 'x', 0]], [['r', 'x', 0]]);
    expect(verdict(again, 0)).toMatchObject({ valid: 'unknown', reason: 'not-applicable' });
    const unread = sequential([['w', 'x', 0]], [['w', 'x', 1]], [['r', 'x', 1]]);
    expect(verdict(unread, 0)).toMatchObject({ valid: true });
  });
});

test('checks a single transaction for internal consistency', () => {
  const own: Value = [
    ['append', 'x', 1],
    ['r', 'x', [1]],
  ];
  expect(verdict(sequential(own), null)).toMatchObject({ valid: true });
  const wrong: Value = [
    ['append', 'x', 1],
    ['r', 'x', []],
  ];
  expect(verdict(sequential(wrong), null)).toMatchObject({
    valid: false,
    anomalies: [{ type: 'internal' }],
  });
});
