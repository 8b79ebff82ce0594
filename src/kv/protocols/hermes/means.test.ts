import { expect, test } from 'vitest';
import { hermes } from './hermes.ts';
import { means } from './means.ts';

test('has an explanation for every invariant', () => {
  for (const name of Object.keys(hermes.machine.invariants))
    expect(means(name, ''), name).toMatch(/^[a-z][^.]+[a-z]$/);
  expect(means('nope', '')).toBeUndefined();
});

test('names the node from the violation message', () => {
  expect(means('I8', 'k3 4.1 was seen, but n4 would answer 3.2')).toBe(
    'n4 would answer with an older value than one already seen',
  );
});
