import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import { checkTxnHistory } from './check-transactions.ts';

type Micro = [f: string, key: Value, value?: Value];
interface Txn {
  readonly micros: Micro[];
  readonly start: number;
  readonly end: number;
  readonly type: 'ok' | 'fail' | 'info';
}

function toHistory(txns: readonly Txn[]): History {
  const events = txns
    .flatMap(({ micros, start, end, type }, process) => {
      const invoked = micros.map((micro) =>
        micro[0].startsWith('r') ? micro.with(2, null) : micro,
      );
      return [
        { process, type: 'invoke', f: 'txn', value: invoked, time: start },
        { process, type, f: 'txn', value: type === 'ok' ? micros : invoked, time: end },
      ];
    })
    .toSorted((a, b) => a.time - b.time)
    .map((event, index) => ({ ...event, index }) as HistoryEvent);
  return { header: { hermes: 1 }, events, nemesis: [] };
}

const check = (txns: readonly Txn[], model: string) =>
  checkTxnHistory(toHistory(txns), { consistencyModels: [model] });
const concurrent = (...all: Micro[][]): Txn[] =>
  all.map((micros, i) => ({ micros, start: i, end: 100 + i, type: 'ok' }));

/** Runs a transaction on a state, and returns it with its results. */
function execute(micros: readonly Micro[], state: Map<Value, number>): Micro[] {
  return micros.map(([f, key, value]): Micro => {
    if (f === 'r') return [f, key, state.get(key) ?? null];
    if (f === 'delete') return (state.delete(key), [f, key]);
    if (f !== 'rp') return (state.set(key, value as number), [f, key, value as number]);
    const [name, a = 0, b] = (key === 'true' ? [key] : key) as [string, number?, number?];
    const rows = [...state].filter(
      ([, its]) => name === 'true' || (name === '=' ? its === a : its % a === b),
    );
    return [f, key, rows.toSorted(([x], [y]) => Number(x) - Number(y))];
  });
}

/** Tries every serial order, with and without each indeterminate transaction. */
function isSerializable(
  txns: readonly Txn[],
  strict: boolean,
  state = new Map<Value, number>(),
): boolean {
  const pending = txns.filter(({ type }) => type !== 'fail');
  if (pending.every(({ type }) => type === 'info')) return true;
  return pending.some((txn) => {
    if (strict && pending.some(({ type, end }) => type === 'ok' && end < txn.start)) return false;
    const next = new Map(state);
    const results = execute(txn.micros, next);
    const agrees = txn.type === 'info' || JSON.stringify(results) === JSON.stringify(txn.micros);
    return (
      agrees &&
      isSerializable(
        pending.filter((other) => other !== txn),
        strict,
        next,
      )
    );
  });
}

/** Each transaction reads from a random earlier state and may miss a row, so that some histories have anomalies. */
function generate(source: Random): Txn[] {
  const states = [new Map<Value, number>()];
  let written = 0;
  const drawMicro = (): Micro => {
    const key = source.below(2);
    const predicate = source.pick<Value>([
      'true',
      ['=', 1 + source.below(4)],
      ['mod', 2, source.below(2)],
    ]);
    const f = source.pick(['rp', 'rp', 'rp', 'w', 'w', 'insert', 'r', 'delete']);
    return f === 'rp' ? [f, predicate] : [f, key, f === 'w' || f === 'insert' ? ++written : null];
  };
  return Array.from({ length: 3 + source.below(3) }, (_, i) => {
    const planned = Array.from({ length: 1 + source.below(3) }, drawMicro);
    const snapshot = new Map(source.chance(1, 3) ? states.at(-1) : source.pick(states));
    if (source.chance(1, 2)) snapshot.delete(source.below(2));
    const micros = execute(planned, snapshot);
    const type = source.pick(['ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'fail', 'info'] as const);
    if (type !== 'fail')
      execute(planned, states[states.push(new Map(states.at(-1))) - 1] as Map<Value, number>);
    return { micros, type, start: 10 * i, end: 10 * i + 1 + 10 * source.below(3) };
  });
}

test.each(['serializable', 'strict-serializable'])(
  '%s agrees with brute force over all serial orders',
  (model) => {
    const counts = { true: 0, false: 0, unknown: 0 };
    const total = cases(300);
    for (let i = 0; i < total; i++) {
      const txns = generate(random(`${TEST_SEED} ${i}`));
      if (!JSON.stringify(txns).includes('rp')) continue;
      const verdict = check(txns, model);
      const expected = isSerializable(txns, model !== 'serializable');
      const isVacuous = verdict.valid === 'unknown' && verdict.reason === 'nothing-to-check';
      expect(isVacuous || verdict.valid, JSON.stringify({ txns, verdict })).toBe(expected);
      counts[`${verdict.valid}`]++;
    }
    expect(Math.min(counts.true, counts.false)).toBeGreaterThan(total / 50);
    expect(counts.unknown).toBeLessThan(total / 3);
  },
);

const DOUBLE_BOOKING = concurrent(
  [
    ['rp', ['=', 7], []],
    ['insert', 'a', 7],
  ],
  [
    ['rp', ['=', 7], []],
    ['insert', 'b', 7],
  ],
);

test('write skew through predicates is G2, which only serializability forbids', () => {
  const verdict = check(DOUBLE_BOOKING, 'serializable');
  expect(verdict).toMatchObject({
    anomalies: [
      {
        type: 'G2',
        form: 'phantom',
        why: expect.stringContaining("T1's predicate read [= 7] omitted key"),
      },
    ],
    consistency: { not: ['serializable'], found: { G2: 1 } },
  });
  expect(check(DOUBLE_BOOKING, 'snapshot-isolation').valid).toBe(true);
  expect(check(DOUBLE_BOOKING, 'repeatable-read').valid).not.toBe(false);
});

test('a row that appears between two reads is a phantom, which repeatable read allows', () => {
  const txns = concurrent(
    [['insert', 'a', 7]],
    [
      ['rp', 'true', []],
      ['rp', 'true', [['a', 7]]],
    ],
  );
  expect(check(txns, 'snapshot-isolation')).toMatchObject({
    anomalies: expect.arrayContaining([expect.objectContaining({ form: 'phantom' })]),
  });
  expect(check(txns, 'repeatable-read').valid).toBe(true);
});

test.each<[Micro[], string]>([
  [
    [
      ['insert', 'a', 1],
      ['rp', ['=', 2], [['a', 1]]],
    ],
    'predicate-mismatch',
  ],
  [
    [
      ['insert', 'a', 1],
      ['rp', ['=', 1], []],
    ],
    'predicate-read-miss',
  ],
])('a wrong result is invalid at every level (%#)', (micros, type) => {
  expect(check(concurrent(micros), 'read-committed')).toMatchObject({ anomalies: [{ type }] });
});
