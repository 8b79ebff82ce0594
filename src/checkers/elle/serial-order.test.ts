/** A serial order must be found and replayed exactly when one exists, and its absence must come with evidence. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { TXN_KINDS, type TxnKind } from '../../history/columnar/txns.ts';
import { analyzeTxns } from './analyze.ts';
import { checkTxnColumns } from './check-transactions.ts';
import { refutedModels } from './models.ts';
import { NO_SERIAL_ORDER } from './no-serial-order.ts';
import { quickOrder, serialOrder } from './serial-order.ts';
import { LEVELS, type Level, corrupt, runStore } from './store.case.ts';
import { bruteSerial } from './reference.case.ts';
import { toTxnColumns } from './txns.ts';
import { verifyAnomalies } from './verify-anomaly.ts';
import { verifySerialOrder } from './verify-serial-order.ts';

const CASES = cases(400);

function small(i: number, kind: TxnKind): HistoryEvent[] {
  const r = random(`serial-order/${i}`);
  const level = LEVELS[r.below(LEVELS.length)] as Level;
  const events = runStore(r, {
    kind,
    level,
    txns: 3 + r.below(5),
    clients: 1 + r.below(5),
    keys: 1 + r.below(3),
    microsMax: 3,
    crashed: r.below(2) * 20,
    aborted: r.below(2) * 15,
  });
  return r.below(3) === 0 ? corrupt(r, events) : events;
}

describe.each(TXN_KINDS)('%s', (kind) => {
  test('finds an order for a small history if and only if brute force does', () => {
    const met = { found: 0, none: 0 };
    for (let i = 0; i < CASES; i++) {
      const events = small(i, kind);
      const txns = toTxnColumns(events, kind);
      const { inference, order: walked, found } = analyzeTxns(txns);
      if (refutedModels(found.keys()).has('strong-serializable')) continue;
      const order = serialOrder(inference, walked);
      const verdicts = `case ${i}: ${JSON.stringify(events)}`;
      expect('found' in order, verdicts).toBe(bruteSerial(events, kind, true));
      if ('found' in order) {
        met.found++;
        expect(verifySerialOrder(txns, order.found), verdicts).toBeUndefined();
      } else {
        met.none++;
        expect(order.missing, verdicts).toBe('none');
      }
    }
    expect(met.found).toBeGreaterThan(CASES / 10);
    if (kind === 'rw-register') expect(met.none).toBeGreaterThan(CASES / 150);
    else expect(met.none).toBe(0);
  });

  test.each([
    ['a few long-lived keys', { keys: 3, clients: 12, microsMax: 3 }],
    ['many clients on many keys', { keys: 30, clients: 60, microsMax: 4, writesPerKey: 32 }],
    ['one key', { keys: 1, clients: 10, microsMax: 1 }],
    ['many indeterminate transactions', { keys: 5, clients: 10, microsMax: 4, crashed: 5 }],
    ['long transactions', { keys: 8, clients: 10, microsMax: 12 }],
  ])('proves the history of a serial store valid: %s', (_, shape) => {
    const options = { kind, level: 'serial', crashed: 0.5, aborted: 2, txns: 4000 } as const;
    const events = runStore(random('serial-order/large'), { ...options, ...shape });
    const verdict = checkTxnColumns(toTxnColumns(events, kind));
    expect(verdict.valid).toBe(true);
    expect(verdict.checker).toContain('strong-serializable is proved');
  });
});

test('finds a small counterexample for a store with stale reads that Elle misses, even in a long history', () => {
  let shown = 0;
  for (const txns of [40, 400, 4000])
    for (let i = 0; i < 8; i++) {
      const shape = { kind: 'rw-register', level: 'serial', clients: 5, keys: 4 } as const;
      const more = { microsMax: 3, crashed: 0, aborted: 2, writesPerKey: 20, txns };
      const events = corrupt(
        random(`old/${i}`),
        runStore(random(`old/${i}`), { ...shape, ...more }),
      );
      const columns = toTxnColumns(events, 'rw-register');
      const verdict = checkTxnColumns(columns);
      if (verdict.valid !== false || verdict.anomalies[0]?.type !== NO_SERIAL_ORDER) continue;
      shown++;
      const [anomaly] = verdict.anomalies;
      expect(verdict.consistency).toMatchObject({ not: ['strong-serializable'], alsoNot: [] });
      expect(anomaly.operations.length).toBeLessThan(8);
      expect(checkTxnColumns(columns, { verdictOnly: true }).valid).toBe(false);
      expect(checkTxnColumns(columns, { consistencyModels: ['serializable'] }).valid).toBe(true);
      // Removing any one transaction makes the rest serializable.
      const { operations } = anomaly;
      for (const gone of operations)
        expect(
          verifyAnomalies(columns, [
            { ...anomaly, operations: operations.filter((event) => event !== gone) },
          ]),
        ).toBe('no-serial-order: they have a serial order');
    }
  expect(shown).toBeGreaterThan(5);
});

test('finds the same orders with and without immediate full propagation', () => {
  const met = { found: 0, none: 0 };
  for (let i = 0; i < CASES; i++) {
    const r = random(`closer/${i}`);
    const shape = { txns: 20 + r.below(60), clients: 4 + r.below(8), keys: 2 + r.below(4) };
    const more = { microsMax: 4, crashed: r.below(2) * 5, aborted: 2 };
    const events = runStore(r, { kind: 'rw-register', level: 'serial', ...shape, ...more });
    const txns = toTxnColumns(r.below(2) === 0 ? corrupt(r, events) : events, 'rw-register');
    const { inference, found } = analyzeTxns(txns);
    if (refutedModels(found.keys()).has('strong-serializable')) continue;
    const never = quickOrder(inference, {
      propagateAfter: Infinity,
      radius: 0,
      maxBacktracks: 1e5,
    });
    const atOnce = quickOrder(inference, {
      propagateAfter: 1,
      radius: 1 + r.below(4),
      maxBacktracks: 1e5,
    });
    if ('found' in atOnce) expect(verifySerialOrder(txns, atOnce.found), `${i}`).toBeUndefined();
    if ('missing' in never && never.missing === 'unknown') continue;
    const result = 'found' in never ? 'found' : 'none';
    expect('found' in atOnce ? 'found' : atOnce.missing, `case ${i}`).toBe(result);
    met[result]++;
  }
  expect(met.found).toBeGreaterThan(CASES / 4);
  expect(met.none).toBeGreaterThan(CASES / 40);
});
