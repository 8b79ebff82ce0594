import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { KeyPool, MAX_INFO_PER_KEY } from './key-pool.ts';

test('replaces a key that has too many indeterminate operations', () => {
  const pool = new KeyPool({ keys: 3, opsPerKey: 0, distribution: 'uniform' });
  pool.recordInvocation(1);
  for (let i = 1; i < MAX_INFO_PER_KEY; i++) pool.unknown(1);
  expect(pool.at(1)).toBe(1);
  pool.unknown(1);
  expect(pool.at(1)).toBe(3);
  expect([pool.at(0), pool.at(2)]).toEqual([0, 2]);
  // A late result for a retired key must not retire its replacement.
  pool.unknown(1);
  expect(pool.at(1)).toBe(3);
  expect(pool.used).toEqual([1]);
});

test('retires a key after its quota of operations', () => {
  const pool = new KeyPool({ keys: 1, opsPerKey: 4, distribution: 'uniform' });
  const keys = Array.from({ length: 10 }, () => {
    const key = pool.at(pool.pickSlot(random(1)));
    pool.recordInvocation(key);
    return key;
  });
  expect(keys).toEqual([0, 0, 0, 0, 1, 1, 1, 1, 2, 2]);
});

test('a refund returns a key that its quota has retired, but no other', () => {
  const pool = new KeyPool({ keys: 1, opsPerKey: 2, distribution: 'uniform' });
  pool.recordInvocation(0);
  pool.recordInvocation(0);
  expect([pool.at(0), pool.remaining(0)]).toEqual([1, 0]);
  pool.refund(0);
  expect([pool.at(0), pool.remaining(0)]).toEqual([0, 1]);
  pool.retire(0);
  pool.refund(0);
  expect(pool.remaining(0)).toBe(0);
});
