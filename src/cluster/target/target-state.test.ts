import { expect, test } from 'vitest';
import { redact } from '../../base/secrets.ts';
import { StateCopy } from './target-state.ts';

test.each([
  ['unsealKey', 'correct-horse-battery', '***'],
  ['join', 'tk.l5-Zq8x7Kd2Lm9Pw4Rt6Vb1-abc', '***'],
  ['rootToken', 'hunter22', '***'],
  ['primary', 'n1.example.test', 'n1.example.test'],
])('the value of %s is masked completely if it may be a secret', async (name, value, shown) => {
  await new StateCopy().set(name, value);
  expect(redact(`got ${value} here`)).toBe(`got ${shown} here`);
});
