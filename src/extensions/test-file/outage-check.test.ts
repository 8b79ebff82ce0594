import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { OutageCheck } from './outage-check.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';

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

test('the keys are checked as soon as each action has succeeded after the outage', async () => {
  // The longest wait cannot elapse, so only the calls can end it.
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const awaitKeys = vi.fn<() => Promise<void>>(async () => {});
  const check = new OutageCheck({
    run: { plan: {}, load: { pause: () => () => {} }, nowNs: () => 0 },
    monitor: { seesBackgroundWork: true, extendDeadline() {}, awaitKeys },
    recovery: { confirm: async () => true },
    disturbances: { begin: () => () => {} },
  } as never);
  const call = (f: string): void => {
    for (const type of ['invoke', 'ok']) check.take({ type, f } as never);
  };
  for (const action of ['order', 'refund']) call(action);
  const fault = {
    ...ON_SCHEDULE,
    kind: 'restart',
    nodes: ['db'],
    links: [],
    params: {},
    forNs: 10e9,
  };
  const confirmed = check.confirm(fault as never);
  call('order');
  await sleep(100);
  expect(awaitKeys).not.toHaveBeenCalled();
  call('refund');
  await confirmed;
  expect(awaitKeys).toHaveBeenCalledOnce();
});
