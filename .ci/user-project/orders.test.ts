// A test file inside a test runner. `.ci/package` copies the example application into this project.
import { explain, fuzz } from 'hermes';
import { expect, test } from 'vitest';
import orders from './examples/applications/shop/orders.hermes.ts';

test('finds the duplicate orders of the shop', { timeout: 300_000 }, async () => {
  const { verdict } = await fuzz(orders, { seed: 1 });
  expect(verdict.valid, explain(verdict)).toBe(false);
  expect(explain(verdict)).toContain('"a key has at most one order" was false');
  expect(explain(verdict)).toContain('is held before this reaches db: INSERT INTO orders');
});
