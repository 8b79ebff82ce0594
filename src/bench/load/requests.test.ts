import { expect, test } from 'vitest';
import { DEFAULT_MIX } from '../mix.ts';
import {
  drawRequests,
  fillRequests,
  numberedKeys,
  READ,
  type Requests,
  RMW,
  WRITE,
} from './requests.ts';

const COUNT = 200_000;

function share({ kinds }: Requests, kind: number): number {
  return kinds.filter((each) => each === kind).length / kinds.length;
}

test('draws operations in the proportions of the mix, with uniform keys', () => {
  const mix = { ...DEFAULT_MIX, keys: 10, writes: 20, rmws: 5 };
  const requests = drawRequests(mix, 'a', COUNT);
  expect(share(requests, WRITE)).toBeCloseTo(0.2, 2);
  expect(share(requests, RMW)).toBeCloseTo(0.05, 2);
  for (let key = 0; key < 10; key++)
    expect(requests.keys.filter((each) => each === key).length / COUNT).toBeCloseTo(0.1, 2);
  expect(drawRequests(mix, 'a', COUNT)).toEqual(requests);
  expect(drawRequests(mix, 'b', COUNT).keys).not.toEqual(requests.keys);
});

test('draws Zipfian keys with the frequencies computed from their ranks', () => {
  const requests = drawRequests({ ...DEFAULT_MIX, keys: 1000, chosen: 0.99 }, 'a', COUNT);
  const weights = Array.from({ length: 1000 }, (_, rank) => (rank + 1) ** -0.99);
  const total = weights.reduce((sum, weight) => sum + weight);
  for (const rank of [0, 1, 5, 50]) {
    const expected = (weights[rank] as number) / total;
    const found = requests.keys.filter((key) => key === rank).length / COUNT;
    expect(Math.abs(found / expected - 1)).toBeLessThan(0.15);
  }
});

test('latest: writes add keys, and reads favour the newest', () => {
  const { kinds, keys, names } = drawRequests(
    { ...DEFAULT_MIX, keys: 1000, writes: 5, chosen: 'latest' },
    'a',
    COUNT,
  );
  let newest = 999;
  let ofNewest = 0;
  let wrong = 0;
  for (const [i, key] of keys.entries()) {
    if (kinds[i] === WRITE && key !== ++newest) wrong++;
    if (kinds[i] === READ && key > newest) wrong++;
    if (kinds[i] === READ && key === newest) ofNewest++;
  }
  expect(wrong).toBe(0);
  expect(ofNewest / COUNT).toBeGreaterThan(0.1);
  expect(names.starts).toHaveLength(newest + 2);
});

test('the generators together write each key exactly once', () => {
  const all = [0, 1, 2].flatMap((one) => [...fillRequests(numberedKeys(100), one, 3).keys]);
  expect(all.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 100 }, (_, i) => i));
  const { names } = fillRequests(numberedKeys(100), 0, 3);
  expect(names.bytes.toString('latin1', names.starts[42], names.starts[43])).toBe('k0000042');
});
