import { expect, test } from 'vitest';
import { TEST_SEED, cases } from '../base/cases.case.ts';
import { random } from '../base/random.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import { checkText } from './analyze/external.case.ts';
import { checkHistory } from './check.ts';

interface Store {
  readonly add: (sum: number, units: number) => number;
  readonly show: (sum: number) => number;
}

type Operation = Partial<HistoryEvent> & { f: string; argument?: HistoryEvent['value'] };

/** Each store holds an amount in its own way. The amounts arrive as integers in units of the last decimal place. */
const STORES: Record<'decimal' | 'binary', (scale: number) => Store> = {
  decimal: (scale) => ({ add: (sum, units) => sum + units, show: (sum) => sum / scale }),
  binary: (scale) => ({ add: (sum, units) => sum + units / scale, show: (sum) => sum }),
};

function toHistory(operations: readonly Operation[]): History {
  const events = operations.flatMap(({ f, argument = null, ...response }) => [
    { process: 0, type: 'invoke', f, value: argument },
    { process: 0, type: 'ok', f, value: argument, ...response },
  ]);
  const numbered = events.map((event, index) => ({ ...event, index, time: index }) as HistoryEvent);
  return { header: { hermes: 1 }, nemesis: [], events: numbered };
}

function draw(seed: number) {
  const r = random(`${TEST_SEED}/${seed}`);
  const scale = 10 ** r.between(1, 6);
  const largest = r.pick([10, 10_000, 1e9]);
  // The first amount has all the places, so that an error of one unit is an amount that was not recorded.
  const amounts = [1, ...Array.from({ length: 60 }, () => r.between(-largest, largest))];
  return { r, scale, amounts, name: r.pick(['decimal', 'binary'] as const), error: seed % 2 };
}

test.each(['linearizable', 'counter', 'pn-counter'])(
  '%s accepts decimal and binary sums, and rejects an error of one unit',
  (checker) => {
    for (let seed = 0; seed < cases(200, 30); seed++) {
      const { r, scale, amounts, name, error } = draw(seed);
      const { add, show } = STORES[name](scale);
      const hasResults = r.chance(1, 2);
      let sum = 0;
      const operations = amounts.map((units): Operation => {
        sum = add(sum, units);
        return { f: 'add', argument: units / scale, ...(hasResults && { result: show(sum) }) };
      });
      operations.push({ f: 'read', value: show(add(sum, error)), final: true });
      const { valid } = checkHistory(toHistory(operations), { checkers: [checker] });
      expect(valid, `seed ${seed}, ${name}`).toBe(error === 0);
    }
  },
);

test('bank accepts decimal and binary balances, and rejects an error of one unit', () => {
  for (let seed = 0; seed < cases(200, 30); seed++) {
    const { r, scale, amounts, name, error } = draw(seed);
    const { add, show } = STORES[name](scale);
    const start = r.pick([7, 100_000_000_001]);
    const balances = [0, 1, 2].map(() => add(0, start)) as [number, number, number];
    const operations = amounts.flatMap((units, i): Operation[] => {
      const [from, to] = r.shuffle([0, 1, 2] as const) as [0 | 1 | 2, 0 | 1 | 2];
      balances[from] = add(balances[from], -units);
      balances[to] = add(balances[to], units + (i === 50 ? error : 0));
      return [
        { f: 'transfer', argument: [from, to, units / scale] },
        { f: 'read', value: balances.map(show) },
      ];
    });
    const totalAmount = r.pick([undefined, (3 * start) / scale]);
    const request = { checkers: ['bank'], allowNegativeBalances: true, totalAmount };
    expect(checkHistory(toHistory(operations), request).valid, `seed ${seed}`).toBe(error === 0);
  }
});

test.each([
  ['10.30', 'true'],
  ['10.299999999999999', 'true'],
  ['1.03E1', 'true'],
  ['103e-01', 'true'],
  ['10.31', 'false'],
  ['10.1', 'false'],
])('a table in which 10.10 + 0.20 is read as %s', async (read, verdict) => {
  const rows = ['0,write,x,10.10,1,5', '0,add,x,0.20,10,20', `1,read,x,${read},30,40`];
  const [found] = (await checkText(['client,op,key,value,start,end', ...rows].join('\n'))).split(
    '\n',
  );
  expect(found).toBe(verdict);
});

test.each([0, 0.01])('a bank in single precision with an error of %d', (error) => {
  const balances = [599.39, 400.61].map(Math.fround) as [number, number];
  const operations = Array.from({ length: 30 }, (_, i): Operation[] => {
    const amount = (101 + 37 * i) / 100;
    balances[0] = Math.fround(balances[0] - amount);
    balances[1] = Math.fround(balances[1] + amount + (i === 20 ? error : 0));
    // Most languages print a float with at most nine digits.
    const value = balances.map((balance) => Number(balance.toPrecision(8)));
    return [
      { f: 'transfer', argument: [0, 1, amount] },
      { f: 'read', value },
    ];
  });
  const request = { checkers: ['bank'], totalAmount: 1000 };
  expect(checkHistory(toHistory(operations.flat()), request).valid).toBe(error === 0);
});
