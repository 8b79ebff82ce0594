/**
 * Tests edge cases that have caused bugs in other transaction checkers: nil lists, reads without a result, unusual
 * value types and empty histories.
 */
import { describe, expect, test } from 'vitest';
import type { Value } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { blocksToColumns } from '../../history/columnar-text.case.ts';
import { TXN_KINDS, type TxnKind, type Txns } from '../../history/columnar/txns.ts';
import { parseHistory } from '../../history/read.ts';
import { analyzeTxns } from './analyze.ts';
import { checkTxnHistory } from './check-transactions.ts';
import { LEVELS, type Level, runStore } from './store.case.ts';
import { type MicroOp, toTxnColumns } from './txns.ts';

function store(seed: number, kind: TxnKind): HistoryEvent[] {
  const r = random(`traps/${seed}`);
  const level = LEVELS[r.below(LEVELS.length)] as Level;
  const shape = { clients: 4, keys: 3, microsMax: 4, crashed: 5, aborted: 10 };
  return runStore(r, { kind, level, txns: 25, ...shape });
}

function verdictOn(events: readonly HistoryEvent[], kind: TxnKind) {
  return checkTxnHistory({ header: { hermes: 1 }, events, nemesis: [] }, { kind });
}

function changed(
  events: readonly HistoryEvent[],
  change: (micro: MicroOp, event: HistoryEvent) => MicroOp,
): HistoryEvent[] {
  return events.map((event) => ({
    ...event,
    value: (event.value as unknown as MicroOp[]).map((m) => change(m, event) as Value),
  }));
}

const found = (txns: Txns): Record<string, number> => Object.fromEntries(analyzeTxns(txns).found);

test('treats a nil list as empty', () => {
  let bad = 0;
  for (let seed = 0; seed < 60; seed++) {
    const events = store(seed, 'list-append');
    const nil = changed(events, ([f, k, v]) => [
      f,
      k,
      Array.isArray(v) && v.length === 0 ? null : v,
    ]);
    const expected = found(toTxnColumns(events, 'list-append'));
    expect(found(toTxnColumns(nil, 'list-append'))).toEqual(expected);
    if (Object.keys(expected).length > 0) bad++;
  }
  expect(bad).toBeGreaterThan(10);
});

describe.each(TXN_KINDS)('%s', (kind) => {
  test('ignores the read results of indeterminate and aborted transactions', () => {
    let changes = 0;
    for (let seed = 0; seed < 60; seed++) {
      const events = store(seed, kind);
      const lying = changed(events, ([f, k, v], { type }) => {
        if (f !== 'r' || (type !== 'info' && type !== 'fail')) return [f, k, v];
        changes++;
        return [f, k, kind === 'list-append' ? [99, 98] : 99];
      });
      expect(found(toTxnColumns(lying, kind))).toEqual(found(toTxnColumns(events, kind)));
    }
    expect(changes).toBeGreaterThan(50);
  });

  const words = ['a', 'Ü b', '"', '-1', 'nil', ':x', 'r', '[1]'];
  const renamed: [string, (v: Value) => Value][] = [
    ['strings', (v) => `${words[Number(v) % words.length]}${Number(v)}`],
    ['negative numbers', (v) => -Number(v)],
    ['large numbers', (v) => 2 ** 40 + Number(v)],
    ['fractions', (v) => Number(v) + 0.5],
    ['lists', (v) => [v]],
    ['a mixture', (v) => (Number(v) % 2 === 0 ? v : `${Number(v)}`)],
  ];
  test.each(renamed)('checks values that are %s in the same way as small numbers', (_, name) => {
    const rename = (v: Value): Value =>
      v === null ? null : Array.isArray(v) ? (v as readonly Value[]).map(name) : name(v);
    for (let seed = 0; seed < 40; seed++) {
      const events = store(seed, kind);
      const other = changed(events, ([f, k, v]) => [f, k, rename(v)]);
      expect(verdictOn(other, kind).valid).toBe(verdictOn(events, kind).valid);
      expect(found(toTxnColumns(other, kind))).toEqual(found(toTxnColumns(events, kind)));
    }
  });

  test('accepts EDN keywords as keys and values with both readers', () => {
    let fasts = 0;
    for (let seed = 0; seed < 40; seed++) {
      const events = store(seed, kind);
      const edn = jsonToEdn(events);
      const { history } = parseHistory(edn, 'history.edn');
      const slow = toTxnColumns(history.events, kind);
      expect(found(slow)).toEqual(found(toTxnColumns(events, kind)));
      const fast = blocksToColumns([Buffer.from(edn)], { model: kind })?.txns;
      if (fast === undefined) continue;
      fasts++;
      expect(found(fast)).toEqual(found(slow));
    }
    expect(fasts).toBe(40);
  });

  test.each<[string, readonly unknown[][]]>([
    ['an empty history', []],
    ['empty transactions', [[], []]],
    ['only writes', [[[kind === 'list-append' ? 'append' : 'w', 1, 1]]]],
    ['reads of values that were never written', [[['r', 1, null]], [['r', 2, null]]]],
  ])('returns unknown rather than valid for %s', (_, values) => {
    const events = values.flatMap((value, i) =>
      (['invoke', 'ok'] as const).map((type, at): HistoryEvent => ({
        index: 2 * i + at,
        process: 0,
        type,
        f: 'txn',
        value: value as Value,
        time: 0,
      })),
    );
    expect(verdictOn(events, kind)).toMatchObject({ valid: 'unknown', reason: 'nothing-to-check' });
  });
});

/** Formats the history as Jepsen EDN, using a keyword for every key and value. */
function jsonToEdn(events: readonly HistoryEvent[]): string {
  const word = (v: Value): string =>
    v === null
      ? 'nil'
      : Array.isArray(v)
        ? `[${v.map((x) => word(x as Value)).join(' ')}]`
        : `:v${Number(v)}`;
  return events
    .map(({ process, type, value, index }) => {
      const micros = (value as unknown as MicroOp[]).map(
        ([f, k, v]) => `[:${f} :k${Number(k)} ${word(v)}]`,
      );
      return `{:process ${process}, :type :${type}, :f :txn, :value [${micros.join(' ')}], :index ${index}}\n`;
    })
    .join('');
}
