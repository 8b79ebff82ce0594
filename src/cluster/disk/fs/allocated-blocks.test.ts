import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../../base/cases.case.ts';
import { random } from '../../../base/random.ts';
import { AllocatedBlocks, PAGE } from './allocated-blocks.ts';

test('the extents agree with a set of blocks', () => {
  const rng = random(TEST_SEED);
  const draw = (pages: number): number =>
    rng.below(pages) * PAGE + rng.pick([0, 1, PAGE - 1, rng.below(PAGE)]);
  const listPages = (offset: number, length: number): number[] =>
    Array.from({ length: 40 }, (_, index) => index * PAGE).filter(
      (page) => length > 0 && page + PAGE > offset && page < offset + length,
    );
  const blocks = new AllocatedBlocks();
  let model = new Set<number>();
  for (let step = 0; step < cases(2000); step++) {
    const offset = draw(30);
    const length = draw(3);
    if (rng.chance(1, 5)) {
      blocks.truncate(offset);
      model = new Set([...model].filter((page) => page < offset));
    } else {
      blocks.add(offset, length);
      model = model.union(new Set(listPages(offset, length)));
    }
    const start = draw(30);
    const size = draw(8);
    const pages = listPages(start, size);
    const hole = pages.find((page) => !model.has(page)) ?? start + size;
    expect(blocks.countWritable(start, size)).toBe(Math.max(0, hole - start));
    expect([...blocks.list(start, start + size)]).toEqual(pages.filter((page) => model.has(page)));
  }
});
