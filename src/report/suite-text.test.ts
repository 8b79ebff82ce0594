import { expect, test } from 'vitest';
import type { PropertyResult } from '../checkers/verdict.ts';
import { suiteLines } from './suite-text.ts';

test.each<[PropertyResult['valid'][], string]>([
  [[true, true], '2 held'],
  [[true, 'unknown', 'unknown'], '1 held, 2 not reached'],
  [['unknown', false, true], '1 held, 1 violated, 1 not reached'],
])('counts the assertions %j as "%s"', (results, total) => {
  const assertions = results.map(
    (valid, i) => ({ name: `a${i}`, valid, inSuite: 'assertion', figures: {} }) as PropertyResult,
  );
  expect(suiteLines(assertions)).toContainEqual(['assertions', total]);
});
