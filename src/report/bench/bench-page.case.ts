/** The benchmark results that the tests of reports share. */
import { DEFAULT_MIX } from '../../bench/mix.ts';
import { type Row, computeSpread } from '../../bench/row.ts';

export const ABOUT = {
  hermesBench: 1,
  command: 'hermes bench <x>',
  at: '2026-01-02T03:04:05.000Z',
  machine: '2 cores',
  loadBefore: 0,
  equalCpu: true,
} as const;

export function row(
  store: string,
  writes: number,
  responses: number,
  more: Partial<Row> = {},
): Row {
  return {
    session: 1,
    store,
    durability: 'in memory',
    reads: 'linearizable',
    nodes: 5,
    mix: { ...DEFAULT_MIX, writes },
    clients: 50,
    depth: 16,
    rate: null,
    cores: 0.2,
    perSecond: computeSpread([responses, responses * 1.1, responses * 0.9]),
    p50Ms: computeSpread([1, 2, 3]),
    p99Ms: computeSpread([10]),
    latencyMs: { '99.9': 20 },
    failed: 0,
    error: null,
    cpuUs: { all: 12.34, busiest: 5 },
    limit: 'replicas',
    ...more,
  };
}
