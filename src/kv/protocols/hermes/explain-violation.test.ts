import { expect, test } from 'vitest';
import { hermes } from './hermes.ts';
import { explainViolation } from './explain-violation.ts';

test('has an explanation for every invariant', () => {
  for (const name of Object.keys(hermes.machine.invariants))
    expect(explainViolation(name, ''), name).toMatch(/^[a-z][^.]+[a-z]$/);
  expect(explainViolation('nope', '')).toBeUndefined();
});

test('names the node from the violation message', () => {
  expect(explainViolation('I8', 'k3 4.1 was observed, but n4 would return 3.2')).toBe(
    'n4 would return a value older than one that was already observed',
  );
});
