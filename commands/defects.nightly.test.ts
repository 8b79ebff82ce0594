/** Runs the second half of the table of defects and circumstances. */
import { expect, test } from 'vitest';
import {
  expectVerdict,
  fuzzStore,
  HALVES,
  WITHOUT_FUSE,
} from '../src/runner/run/fixtures/defect-table.case.ts';

test.each(HALVES[1] ?? [])(
  'the store with %s gets the right verdict despite %s',
  expectVerdict,
  240_000,
);

test('a defect passes cleanly if the user has left out its fault', async () => {
  const circumstance = { prefix: WITHOUT_FUSE, flags: ['--nemesis=-power'] };
  expect(await fuzzStore('never-syncs', circumstance)).toMatchObject({
    exitCode: 0,
    weakReason: '',
  });
});
