import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { extendListing, keysAfter, newListing, RUN_KEYS } from './listing.ts';

const ordered = (keys: readonly string[]): string[] =>
  keys.toSorted((a, b) => Buffer.compare(Buffer.from(a, 'latin1'), Buffer.from(b, 'latin1')));

const toTable = (keys: readonly string[]) => ({
  size: keys.length,
  rowCount: keys.length,
  keyAt: (i: number) => keys[i]!,
});

function listed(keys: readonly string[], cursor: string | null, runKeys?: number): string[] {
  const listing = newListing(1, toTable(keys));
  while (!extendListing(listing, runKeys));
  // An earlier merge leaves the runs at other positions.
  for (const key of keysAfter(listing, null)) if (key === keys[0]) break;
  return [...keysAfter(listing, cursor)];
}

describe('key listing', () => {
  test('yields all keys after the cursor in byte order, however they are split into runs', async () => {
    const key = fc.string({
      unit: fc.integer({ min: 0, max: 255 }).map((c) => String.fromCharCode(c)),
      maxLength: 3,
    });
    await fc.assert(
      fc.property(
        fc.uniqueArray(key),
        fc.option(key),
        fc.integer({ min: 1, max: 5 }),
        (keys, cursor, size) => {
          const shuffled = keys.toReversed();
          const expected = ordered(keys).filter(
            (k) => cursor === null || (ordered([cursor, k])[1] === k && k !== cursor),
          );
          expect(listed(shuffled, cursor, size)).toEqual(expected);
        },
      ),
    );
  });

  test('grows by one run at a time', () => {
    const keys = Array.from({ length: 2 * RUN_KEYS + 1 }, (_, i) => `key ${(i * 7919) % 100_000}`);
    const listing = newListing(3, toTable(keys));
    expect([
      extendListing(listing),
      extendListing(listing),
      extendListing(listing),
      extendListing(listing),
    ]).toEqual([false, false, true, true]);
    expect(listing.runs.map((run) => run.indexes.length)).toEqual([RUN_KEYS, RUN_KEYS, 1]);
    expect([...keysAfter(listing, null)]).toEqual(ordered(keys));
  });

  test('is complete and empty when there are no keys', () => {
    expect(listed([], null)).toEqual([]);
    expect(listed(['a'], 'a')).toEqual([]);
  });
});
