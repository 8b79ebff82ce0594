import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { randomPartitions } from './partitions.ts';

const names = (n: number): string[] => Array.from({ length: n }, (_, i) => `n${i}`);
const timing = { intervalS: 1, limitS: 30 };

test('draws the same partitions for equal seeds and different ones otherwise', () => {
  const cuts = (seed: string): unknown => randomPartitions(random(seed), names(5), timing);
  expect(cuts('a')).toEqual(cuts('a'));
  expect(cuts('a')).not.toEqual(cuts('b'));
});

test('every partition cuts a link and keeps a majority connected; in a ring each node sees a different majority', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.integer({ min: 2, max: 9 }), (seed, n) => {
      const nodes = names(n);
      const cuts = randomPartitions(random(seed), nodes, timing);
      for (const { at, until, kind, links } of cuts) {
        expect(until).toBeGreaterThanOrEqual(at);
        const reachable = nodes.map((node) => n - (links[node]?.length ?? 0));
        expect(Math.min(...reachable)).toBeLessThan(n);
        const whole = Math.floor(n / 2) + 1;
        if (kind === 'majorities-ring') expect(reachable).toEqual(nodes.map(() => whole));
        else if (n > 2) expect(Math.max(...reachable)).toBeGreaterThanOrEqual(whole);
      }
    }),
  );
  expect(randomPartitions(random(1), names(1), timing)).toEqual([]);
});
