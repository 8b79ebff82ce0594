import { expect, test } from 'vitest';
import { random, resumeRandom } from './random.ts';

const draw = (n: number, from = random(7)) => Array.from({ length: n }, () => from.next());

test('produces the same sequence for the same seed and a different one otherwise', () => {
  expect(draw(5)).toEqual(draw(5));
  expect(draw(5)).not.toEqual(draw(5, random(8)));
});

test('keeps the sequence for a seed stable, because recorded runs depend on it', () => {
  expect(draw(4)).toMatchInlineSnapshot(`
    [
      3343073170,
      3850007542,
      3693126750,
      615174439,
    ]
  `);
});

test('derives a split generator from the seed and label only', () => {
  const used = random(7);
  draw(100, used);
  expect(draw(3, used.split('network'))).toEqual(draw(3, random(7).split('network')));
  expect(draw(3, random(7).split('network'))).not.toEqual(draw(3, random(7).split('faults')));
  expect(draw(3, random(7).split('a').split('b'))).not.toEqual(
    draw(3, random(7).split('b').split('a')),
  );
});

test('resumes from a saved state', () => {
  const one = random('seed');
  draw(10, one);
  expect(draw(5, resumeRandom(one.state()))).toEqual(draw(5, one));
});

test('respects bounds and is roughly uniform', () => {
  const r = random(1);
  const counts = [0, 0, 0, 0, 0, 0, 0];
  for (let i = 0; i < 70_000; i++) counts[r.below(7)]!++;
  for (const n of counts) expect(Math.abs(n - 10_000)).toBeLessThan(500);
  for (let i = 0; i < 1000; i++) {
    const x = r.between(-3, 3);
    expect(x >= -3 && x <= 3).toBe(true);
  }
  expect(r.below(1)).toBe(0);
  expect(r.below(2 ** 32)).toBeLessThan(2 ** 32);
});

test('shuffles, picks and samples probabilities correctly', () => {
  const r = random(2);
  const items = [1, 2, 3, 4, 5];
  expect(r.shuffle(items).toSorted((a, b) => a - b)).toEqual(items);
  expect(items).toContain(r.pick(items));
  let hits = 0;
  for (let i = 0; i < 10_000; i++) if (r.chance(1, 4)) hits++;
  expect(Math.abs(hits - 2500)).toBeLessThan(200);
});
