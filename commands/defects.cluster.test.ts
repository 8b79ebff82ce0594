/** Runs the first half of the table of defects and circumstances. CI runs a seeded sample of it. */
import { test } from 'vitest';
import { selectVariants } from '../src/base/cases.case.ts';
import { expectVerdict, HALVES } from '../src/runner/run/fixtures/defect-table.case.ts';

test.each(selectVariants(HALVES[0] ?? [], 2))(
  'the store with %s gets the right verdict despite %s',
  expectVerdict,
  240_000,
);
