import { expect, test } from 'vitest';
import { OutageCheck } from './outage-check.ts';

test.each([
  ['is injected once the calls have completed', false, 'injected'],
  ['is omitted if the run stops while a call is in flight', true, undefined],
])('an outage %s', async (_, stops, expected) => {
  const pausable = { pause: () => () => {} };
  const monitor = { ...pausable, async awaitKeys() {} };
  const check = new OutageCheck({ run: { load: pausable }, monitor } as never);
  check.take({ type: 'invoke' } as never);
  const result = check.whileIdle(async () => 'injected');
  if (stops) check.stop();
  else check.take({ type: 'ok' } as never);
  expect(await result).toBe(expected);
  check.stop();
});
