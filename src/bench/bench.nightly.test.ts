import { expect, test } from 'vitest';
import { bench } from './bench.ts';
import { DEFAULT_MIX } from './mix.ts';
import { protocolSubject } from './subject.ts';

test('benchmarks two protocols in turn, and both serve requests', async () => {
  const load = {
    mix: { ...DEFAULT_MIX, keys: 500, rmws: 10 },
    clients: 6,
    depth: 4,
    warmMs: 100,
    measureMs: 400,
    rate: undefined,
    cores: undefined,
  };
  const steps: string[] = [];
  const rows = await bench(
    {
      subjects: ['hermes', 'raft:local'].map((name) => protocolSubject(name, false)),
      nodes: [3],
      loads: [load],
      rounds: 2,
    },
    {
      signal: new AbortController().signal,
      progress: (text) => void steps.push(text),
      makeGroup: undefined,
    },
  );
  expect(rows.map(({ store, durability, nodes }) => [store, durability, nodes])).toEqual([
    ['hermes', 'in memory', 3],
    ['raft:local', 'not synced', 3],
  ]);
  for (const row of rows) {
    expect(row.perSecond.all).toHaveLength(2);
    expect(row.perSecond.least).toBeGreaterThan(0);
    expect(row.latencyMs['50']).toBeGreaterThan(0);
    const { read, write, rmw } = row.byKind ?? {};
    expect(read?.count).toBeGreaterThan(rmw?.count ?? Infinity);
    expect(write?.p99Ms.all).toHaveLength(2);
    expect(read?.p99Ms.median).toBeGreaterThan(read?.p50Ms.median ?? Infinity);
    expect(row).toMatchObject({ failed: 0, error: null, unordered: true });
  }
  const turns = steps.filter((text) => text.includes('round')).map((text) => text.split(':')[0]);
  expect(turns).toEqual(['hermes', 'raft', 'hermes', 'raft']);
});
