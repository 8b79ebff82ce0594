/** Checks the rankings of the simulated figures, and the statements that `explanations.ts` makes about them. */
import { beforeAll, expect, test } from 'vitest';
import type { SimulatedRow } from './results.ts';
import { simulateLoad } from './simulate-load.ts';
import { COSTS, simulatePaperFigures } from './simulate-paper-figures.ts';

let rows: readonly SimulatedRow[];

beforeAll(async () => {
  ({ rows } = await simulatePaperFigures({ signal: new AbortController().signal, progress() {} }));
}, 300_000);

/** Returns the three protocols' rows for each point of a figure that matches. */
function select(figure: SimulatedRow['figure'], matches = (_: SimulatedRow) => true) {
  const [hermes = [], craq = [], zab = []] = ['hermes', 'craq', 'zab:local'].map((store) =>
    rows.filter((row) => row.figure === figure && row.store === store && matches(row)),
  );
  expect(hermes).not.toEqual([]);
  return hermes.map((row, i) => ({ hermes: row, craq: craq[i]!, zab: zab[i]! }));
}

const ratio = (a: SimulatedRow, b: SimulatedRow): number => a.perSecond / b.perSecond;

test('without writes, every core serves reads and nothing else', () => {
  for (const { perSecond, nodes } of rows.filter(({ writes }) => writes === 0))
    expect(perSecond / ((nodes * 1e6) / COSTS.requestUs)).toBeCloseTo(1, 2);
});

test('5a: the protocols are close with few writes, and rank as in the paper with many', () => {
  for (const { hermes, craq, zab } of select('5a', ({ writes }) => writes <= 20))
    for (const other of [craq, zab]) expect(Math.abs(ratio(hermes, other) - 1)).toBeLessThan(0.15);
  for (const { hermes, craq, zab } of select('5a', ({ writes }) => writes >= 50)) {
    expect(ratio(hermes, craq)).toBeGreaterThan(1.02);
    expect(ratio(craq, zab)).toBeGreaterThan(1.1);
  }
});

test('5b: skew increases the lead of Hermes over CRAQ', () => {
  const uniform = select('5a', ({ writes }) => writes > 0);
  for (const [i, { hermes, craq }] of select('5b', ({ writes }) => writes > 0).entries())
    expect(ratio(hermes, craq)).toBeGreaterThan(1.03 * ratio(uniform[i]!.hermes, uniform[i]!.craq));
});

test('6a: Hermes has the lowest tail latency, and the highest throughput before saturation', () => {
  for (const { hermes, craq, zab } of select('6a')) {
    expect(craq.latency.all.p99Us).toBeGreaterThan(2 * hermes.latency.all.p99Us);
    expect(zab.latency.all.p99Us).toBeGreaterThan(1.5 * hermes.latency.all.p99Us);
  }
  for (const { hermes, craq, zab } of select('6a', ({ inFlight }) => inFlight <= 4))
    for (const other of [craq, zab]) expect(ratio(hermes, other)).toBeGreaterThan(1.15);
});

test.each(['6b', '6c'] as const)(
  '%s: at equal throughput, Hermes has the fastest writes',
  (figure) => {
    for (const { hermes, craq, zab } of select(figure)) {
      for (const row of [hermes, craq, zab]) expect(row.perSecond / row.rate!).toBeCloseTo(1, 1);
      const { p50Us } = hermes.latency.write!;
      expect(p50Us).toBeLessThan(1.5 * 2 * COSTS.linkUs);
      expect(craq.latency.write?.p50Us).toBeGreaterThan(2.5 * p50Us);
      expect(zab.latency.write?.p50Us).toBeGreaterThan(1.5 * p50Us);
      expect(hermes.latency.read?.p50Us ?? 0).toBeLessThan(COSTS.linkUs);
    }
  },
);

test('7: Hermes gains from more nodes, whereas ZAB loses at 20 % writes', () => {
  for (const writes of [1, 20]) {
    const [three, five, seven] = select('7', (row) => row.writes === writes);
    expect(ratio(five!.hermes, three!.hermes)).toBeGreaterThan(1.05);
    expect(ratio(seven!.hermes, five!.hermes)).toBeGreaterThan(1.05);
    expect(ratio(seven!.zab, five!.zab) > 1).toBe(writes === 1);
  }
});

test('a seed repeats its result, and another seed changes it little', () => {
  for (const row of rows.filter(
    ({ figure, writes }) => figure === '5b' && [5, 100].includes(writes),
  )) {
    expect(row).toMatchObject(simulateLoad(row, COSTS, 1));
    expect(simulateLoad(row, COSTS, 2).perSecond / row.perSecond).toBeCloseTo(1, 1);
  }
});

test('stops at the next load when it is aborted', async () => {
  const controller = new AbortController();
  let loads = 0;
  const progress = (): void => {
    loads++;
    setImmediate(() => controller.abort(new Error('interrupted')));
  };
  await expect(simulatePaperFigures({ signal: controller.signal, progress })).rejects.toThrow(
    'interrupted',
  );
  expect(loads).toBe(1);
});
