import { expect, test } from 'vitest';
import { reductions } from './reductions.ts';

/** Reduces `all`, where a list fails as long as it contains `needed`. Returns the result and the number of attempts. */
function reduced(all: readonly number[], needed: readonly number[]): [readonly number[], number] {
  let best = all;
  let tries = 0;
  const walk = reductions(() => best);
  for (let next = walk.next(); !next.done;) {
    const out = new Set(next.value);
    const candidate = best.filter((x) => !out.has(x));
    tries++;
    const fails = needed.every((x) => candidate.includes(x));
    if (fails) best = candidate;
    next = walk.next(fails);
  }
  return [best, tries];
}

const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

test.each([[[]], [[0]], [[999]], [[3, 4]], [[0, 500, 999]], [[7, 8, 9, 10, 400, 401, 950]]])(
  'reduces 1,000 items to exactly the necessary ones: %j',
  (needed) => {
    const [left, tries] = reduced(numbers(1000), needed);
    expect(left).toEqual(needed);
    // Allow a binary search for each necessary item and one more attempt for each that remains.
    expect(tries).toBeLessThan(40 + 60 * needed.length);
  },
);

test('never proposes an empty removal', () => {
  expect(reduced([], [])).toEqual([[], 0]);
});
