import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import { aggregateLatencies } from './latencies.ts';
import { pairOperations } from './operations.ts';

const GRID = { columns: 100, rows: 40 };

function events(count: number, ms: (i: number) => number, type = 'ok'): HistoryEvent[] {
  return Array.from({ length: count }, (_, i) => {
    const of = { process: i, f: 'read', key: 1, value: null } as const;
    const time = i * 1e6;
    return [
      { ...of, index: 2 * i, type: 'invoke', time },
      { ...of, index: 2 * i + 1, type, time: time + ms(i) * 1e6 },
    ] as HistoryEvent[];
  }).flat();
}

test('computes quantiles per interval and bounds that are powers of ten', () => {
  const all = pairOperations({ events: events(1200, (i) => (i % 10 === 0 ? 50 : 2)) });
  const drawn = aggregateLatencies(all, 1200e6, GRID);
  expect([drawn.fromMs, drawn.toMs, drawn.operations]).toEqual([1, 100, 1200]);
  expect(new Set(drawn.p50Ms)).toEqual(new Set([2]));
  expect(new Set(drawn.p99Ms)).toEqual(new Set([50]));
});

test('draws at most one dot per cell and outcome for any number of operations', () => {
  const all = pairOperations({ events: events(50_000, (i) => 1 + (i % 97)) });
  const drawn = aggregateLatencies(all, 50e9, GRID);
  expect(drawn.dots).toBeLessThanOrEqual(4000);
  expect(drawn.cells.get('ok')).toHaveLength(drawn.dots);
  const failed = aggregateLatencies(
    pairOperations({ events: events(3, () => 1, 'info') }),
    3e6,
    GRID,
  );
  expect([...failed.cells.keys()]).toEqual(['info']);
  expect(new Set(failed.p50Ms)).toEqual(new Set([null]));
});

test('handles an empty history and operations that never completed', () => {
  expect(aggregateLatencies([], 1, GRID)).toMatchObject({
    operations: 0,
    dots: 0,
    fromMs: 1,
    toMs: 10,
  });
  const open = pairOperations({
    events: events(3, () => 1).filter(({ type }) => type === 'invoke'),
  });
  expect(aggregateLatencies(open, 3e6, GRID).operations).toBe(0);
});
