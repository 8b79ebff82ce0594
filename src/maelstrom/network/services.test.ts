import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import type { Body } from '../../cluster/wire/node-protocol/message.ts';
import { type Service, createServices } from './services.ts';

const named = (name: string, seed = 1): Service =>
  createServices(random(seed)).get(name) as Service;
const read = (key: unknown): Body => ({ type: 'read', key });
const write = (key: unknown, value: unknown): Body => ({ type: 'write', key, value });

test('lin-kv compares keys and values deeply and reports missing keys', () => {
  const kv = named('lin-kv');
  expect(kv.handle('a', read('x'))).toMatchObject({ type: 'error', code: 20 });
  const cas = { type: 'cas', key: { a: 1, b: 2 }, from: 0, to: [1] };
  expect(kv.handle('a', cas)).toMatchObject({ type: 'error', code: 20 });
  expect(kv.handle('a', { ...cas, create_if_not_exists: true })).toEqual({ type: 'cas_ok' });
  expect(kv.handle('a', read({ b: 2, a: 1 }))).toEqual({ type: 'read_ok', value: [1] });
  expect(kv.handle('a', { ...cas, from: [2] })).toMatchObject({ type: 'error', code: 22 });
  expect(kv.handle('a', { type: 'ts' })).toMatchObject({ type: 'error', code: 10 });
});

test('lin-tso returns increasing timestamps', () => {
  const tso = named('lin-tso');
  expect([1, 2, 3].map(() => tso.handle('a', { type: 'ts' })['ts'])).toEqual([0, 1, 2]);
});

test('seq-kv allows stale reads, but reads are monotonic and a writer sees the latest state', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.array(fc.nat(3), { minLength: 40, maxLength: 120 }), (seed, turns) => {
      const kv = named('seq-kv', seed);
      const seen = new Map<number, number>();
      turns.forEach((client, i) => {
        if (client === 0) kv.handle('0', write('x', i));
        else {
          const { value = -1 } = kv.handle(String(client), read('x')) as { value?: number };
          expect(value).toBeGreaterThanOrEqual(seen.get(client) ?? -1);
          seen.set(client, value);
        }
        if (client === 0) expect(kv.handle('0', read('x'))['value']).toBe(i);
      });
    }),
  );
  const stale = Array.from({ length: 50 }, (_, seed) => {
    const kv = named('seq-kv', seed);
    kv.handle('a', write('x', 1));
    kv.handle('a', write('x', 2));
    return kv.handle('b', read('x'))['value'];
  });
  expect(new Set(stale)).toEqual(new Set([undefined, 1, 2]));
});

test('lww-kv converges on the later write, which reads may miss until then', () => {
  const first = Array.from({ length: 30 }, (_, seed) => {
    const kv = named('lww-kv', seed);
    const reads = (): unknown[] =>
      Array.from({ length: 60 }, () => kv.handle('b', read('x'))['value']);
    kv.handle('a', write('x', 1));
    expect(new Set(reads().slice(-20))).toEqual(new Set([1]));
    kv.handle('a', write('x', 2));
    const after = reads();
    expect(new Set(after.slice(-20))).toEqual(new Set([2]));
    return after[0];
  });
  expect(new Set(first)).toEqual(new Set([1, 2]));
});
