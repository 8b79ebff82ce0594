import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type Ts,
  ZERO,
  compareTs,
  compareVersions,
  ownerOf,
  parseTs,
  formatTs,
  virtualId,
} from './timestamp.ts';

const ts: fc.Arbitrary<Ts> = fc.record({ v: fc.nat(3), c: fc.nat(130), g: fc.nat(2) });
const large: fc.Arbitrary<Ts> = fc.record({ v: fc.maxSafeNat(), c: fc.nat(), g: fc.nat() });

test('orders timestamps totally and lexicographically', async () => {
  const list = (t: Ts) => [t.v, t.c, t.g];
  await fc.assert(
    fc.property(ts, ts, ts, (a, b, c) => {
      const different = list(a).findIndex((x, i) => x !== list(b)[i]);
      const reference = different < 0 ? 0 : list(a)[different]! < list(b)[different]! ? -1 : 1;
      expect(Math.sign(compareTs(a, b))).toBe(reference);
      expect(Math.sign(compareTs(b, a))).toBe(reference === 0 ? 0 : -reference);
      if (compareTs(a, b) <= 0 && compareTs(b, c) <= 0)
        expect(compareTs(a, c)).toBeLessThanOrEqual(0);
      expect(compareTs(ZERO, a)).toBeLessThanOrEqual(0);
    }),
  );
});

test('treats equal versions as equal without the tie-break', async () => {
  await fc.assert(
    fc.property(ts, ts, (a, b) => {
      expect(Math.sign(compareVersions(a, b))).toBe(Math.sign(a.v - b.v));
    }),
  );
});

test('gives each node disjoint virtual ids that identify it', () => {
  const drawn = new Map<number, number>();
  for (let id = 0; id < 64; id++)
    for (let k = 0; k < 20; k++) {
      const c = virtualId(id, k);
      expect(drawn.has(c)).toBe(false);
      drawn.set(c, id);
      expect(ownerOf(c)).toBe(id);
    }
});

test('round-trips timestamps through distinct strings', async () => {
  await fc.assert(
    fc.property(fc.oneof(ts, large), fc.oneof(ts, large), (a, b) => {
      if (compareTs(a, ZERO) === 0) expect(formatTs(a)).toBe('0');
      expect(parseTs(formatTs(a))).toEqual(a);
      expect(formatTs(a) === formatTs(b)).toBe(compareTs(a, b) === 0);
    }),
  );
  expect(formatTs({ v: 2, c: 1, g: 1 })).toBe('2.1');
  expect(formatTs({ v: 2, c: 1, g: 3 })).toBe('2.1/3');
  expect(() => parseTs('2')).toThrow('Invalid timestamp: 2');
});
