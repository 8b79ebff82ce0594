import { expect, test } from 'vitest';
import { Pool, type Pooled } from './pool.ts';
import { random } from './random.ts';

test('lends each object to one borrower at a time, and never again after it is abandoned', () => {
  const source = random(1);
  let created = 0;
  const pool = new Pool<Pooled>((slot) => ({ slot, serial: created++ }));
  const lent: Pooled[] = [];
  const unavailable = new Set<Pooled>();
  // The pool grows beyond the size to which it shrinks when it is idle.
  for (const target of [3, 0, 6000, 100, 5000, 0, 5000, 10]) {
    while (lent.length !== target) {
      if (lent.length === 0 || source.chance(lent.length < target ? 3 : 1, 4)) {
        const item = pool.take();
        if (unavailable.has(item) || pool.find(item.slot) !== item)
          expect.fail(`slot ${item.slot}`);
        unavailable.add(item);
        lent.push(item);
        continue;
      }
      const [item] = lent.splice(source.below(lent.length), 1) as [Pooled];
      if (source.chance(1, 100)) pool.abandon(item);
      else {
        pool.release(item);
        unavailable.delete(item);
      }
    }
    expect(pool.lent()).toEqual(lent.toSorted((a, b) => a.slot - b.slot));
  }
  expect(created).toBeLessThan(14_000);
});
