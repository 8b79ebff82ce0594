import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DEMOS, type Outcome, demoExitCode, formatOutcomes } from './demos.ts';
import { WORKLOADS } from './workloads/workloads.ts';

test('has an example node for every workload', () => {
  expect(DEMOS.map(({ workload }) => workload).toSorted()).toEqual(
    WORKLOADS.map(({ name }) => name).toSorted(),
  );
  expect(DEMOS.flatMap(({ args }) => args).filter((file) => !existsSync(file))).toEqual([]);
});

test.each<[Outcome[], number]>([
  [['successes'], 0],
  [['successes', 'failures'], 1],
  [['failures', 'unknown'], 2],
  [['unknown', 'crashed', 'failures'], 255],
])('outcomes %s give exit code %i', (outcomes, code) => {
  expect(demoExitCode(new Map(outcomes.map((outcome, i) => [`${i}`, outcome])))).toBe(code);
});

test('lists and counts the tests by outcome', () => {
  const text = formatOutcomes(
    new Map<string, Outcome>([
      ['store/a', 'failures'],
      ['store/b', 'successes'],
    ]),
  );
  expect(text).toBe(
    '# Successful tests\n\nstore/b\n\n# Failed tests\n\nstore/a\n\n1 successes\n0 unknown\n0 crashed\n1 failures',
  );
});
