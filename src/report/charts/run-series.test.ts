import { expect, test } from 'vitest';
import { figureInput, withFaults } from './run.case.ts';
import { runSeries } from './run-series.ts';

const { history, samples } = figureInput();

test('counts responses by interval and node until all faults are healed', () => {
  const series = runSeries(history, samples);
  expect(series.endNs).toBe(3e9);
  expect(series.stepNs).toBe(100e6);
  expect(series.total).toHaveLength(30);
  expect(series.total.slice(0, 10)).toEqual(Array.from({ length: 10 }, () => 200));
  expect(series.total.slice(10, 20)).toEqual(Array.from({ length: 10 }, () => 100));
  // A compare-and-set that saw a different value also counts as a response.
  expect(series.byNode.get('n1')?.at(-1)).toBe(110);
  expect(series.byNode.get('n2')?.slice(10, 20)).toEqual(Array.from({ length: 10 }, () => 0));
});

test('ends faults at their stop request, counts each view once and tracks outages per node', () => {
  const { faults, views, outages } = runSeries(history, samples);
  const times = { fromNs: 1e9, toNs: 1.8e9 };
  const did = { counters: { killed: 1 }, tookEffect: undefined };
  expect(faults).toMatchObject([{ id: 1, kind: 'kill', text: 'kill one {n2}', ...times, ...did }]);
  expect(views).toEqual([
    { atNs: 0, epoch: 1 },
    { atNs: 1.2e9, epoch: 2 },
    { atNs: 1.9e9, epoch: 3 },
  ]);
  expect(outages).toEqual([{ node: 'n2', state: 'silent', fromNs: 1.05e9, toNs: 2e9 }]);
});

test('extends an unfinished fault to the end and uses longer intervals for a long run', () => {
  const cut = { ...history, nemesis: history.nemesis.slice(0, 1) };
  expect(runSeries(cut, samples).faults[0]?.toNs).toBe(3e9);
  const long = [...samples.slice(0, 9), { time: 600e9, type: 'phase', phase: 'rejoining' }];
  const series = runSeries(history, long);
  expect(series.stepNs).toBe(700e6);
  expect(series.total.length * series.stepNs).toBeGreaterThanOrEqual(series.endNs);
});

test('uses shorter intervals for a short run without distorting the rates', () => {
  const events = history.events.slice(0, 20).map((event, i) => ({ ...event, time: i * 1e3 }));
  const series = runSeries({ header: { hermes: 1 }, events, nemesis: [] }, []);
  expect(series.stepNs).toBe(2000);
  expect(series.total.reduce((sum, rate) => sum + (rate * series.stepNs) / 1e9, 0)).toBeCloseTo(19);
});

test('builds the series from a history alone', () => {
  const bare = { header: { hermes: 1 } as const, events: history.events, nemesis: [] };
  const series = runSeries(bare, []);
  expect(series.nodes).toEqual(['n1', 'n2']);
  expect(series.endNs).toBe(3.2e9);
  expect([series.views, series.outages, series.faults]).toEqual([[], [], []]);
  expect(runSeries({ ...bare, events: [] }, []).total).toEqual([0]);
});

test('includes the final phases if they have faults', () => {
  const partitioned = withFaults(['kill', 1000, 2000], ['partition', 3100, 3900]).history;
  expect(runSeries(partitioned, samples)).toMatchObject({ loadEndNs: 3e9, endNs: 3.9e9 });
});

test('finds the period of cited operations, a crash and an outage, also after the load', () => {
  const events = [0.5, 0.6, 3.3, 3.4].map((s, index) => ({
    ...history.events[0]!,
    index,
    type: index % 2 === 0 ? ('invoke' as const) : ('ok' as const),
    time: s * 1e9,
  }));
  const exits = [1, 2].map((id) => ({ time: id * 1e9, type: 'exit', node: `n${id}` }));
  const find = (type: string, operations: number[], detail = {}) =>
    runSeries(
      { ...history, events },
      [...exits, ...samples],
      [
        { type: 'panic', operations: [], why: '' },
        { type, operations, why: '', detail },
      ],
    );
  expect(find('lost', [0, 2])).toMatchObject({
    anomaly: { fromNs: 0.5e9, toNs: 3.4e9 },
    endNs: 3.4e9,
  });
  expect(find('crash', [], { node: 'n1' }).anomaly).toEqual({ fromNs: 1e9, toNs: 1e9 });
  const outage = find('outage', [], { fromNs: 1e9, outageMs: 500 });
  expect(outage.anomaly).toEqual({ fromNs: 1e9, toNs: 1.5e9 });
  expect(find('diverged', []).anomaly).toBeUndefined();
});
