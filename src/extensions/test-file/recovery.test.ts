import { afterEach, expect, test, vi } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import { findUnmet } from '../../runner/requirements/requirement.ts';
import { ALL_INSTANCES, EARLIER_RECOVERY, RECOVERY, RecoveryCheck } from './recovery.ts';

afterEach(() => vi.useRealTimers());

function create(outcomes: (string | Promise<string>)[], preflight = true, addressed = 1) {
  const events: unknown[] = [];
  const timeoutsMs: number[] = [];
  const paused = new Set<string>();
  const createPausable = (name: string) => ({
    pause: () => (paused.add(name), () => void paused.delete(name)),
  });
  const run = {
    plan: {
      ops: 0,
      faults: [{ healing: { checksRecovery: true } }],
      clients: { preflight },
      final: { timeoutMs: 1000 },
    },
    recorder: { observe: (_: string, value: unknown) => events.push(value) },
    stop: () => events.push('stop'),
    nowNs: () => 0,
    hasCrash: () => false,
    isEndingEarly: () => false,
    load: createPausable('load'),
    suspendFaults: createPausable('faults').pause,
    announce() {},
    enter() {},
  };
  const probe = {
    instances: 1,
    addressed,
    take() {},
    async run({ timeoutMs }: { timeoutMs: number }) {
      timeoutsMs.push(timeoutMs);
      return [{ action: 'add', outcome: await outcomes.shift() }];
    },
  };
  const services = { restarts: 0, async settle() {}, async awaitStarts() {} };
  const observers = createPausable('observers');
  const check = new RecoveryCheck(run as never, probe as never, services, observers, 0);
  const listUnmet = () =>
    findUnmet([RECOVERY, EARLIER_RECOVERY, ALL_INSTANCES], check.evidence).map(({ name }) => name);
  return { check, events, paused, timeoutsMs, listUnmet };
}

test.each(['unavailable', 'recovered', 'interrupted'])(
  'an outage ends the faults, and cannot pass if the last attempts are %s',
  async (outcome) => {
    const { check, events, listUnmet } = create(['recovered', 'unavailable', outcome]);
    expect([await check.confirm('the pause'), listUnmet()]).toEqual([true, []]);
    expect(await check.confirm('the kill')).toBe(false);
    await check.conclude();
    expect(events).toEqual(['stop', { fault: 'the kill', actions: [{ action: 'add', outcome }] }]);
    expect(listUnmet()).toEqual([RECOVERY.name]);
  },
);

test('the extra time applies only to its own fault, also if the final check has to confirm that', async () => {
  const { check, timeoutsMs } = create(['recovered', 'recovered', 'recovered']);
  await check.confirm('the outage', 10_000);
  await check.confirm('the pause');
  check.stop();
  await check.confirm('the outage', 10_000);
  await check.conclude();
  expect(timeoutsMs).toEqual([11_000, 1000, 11_000]);
});

test('a fault that follows an unseen recovery makes the pass weak', async () => {
  const { check, listUnmet } = create([], false);
  await check.confirm('the pause');
  expect(listUnmet()).toEqual([]);
  await check.confirm('the kill');
  expect(listUnmet()).toEqual([EARLIER_RECOVERY.name]);
});

test('an instance that did not have to recover makes the pass weak', async () => {
  const { check, listUnmet } = create(['recovered'], true, 2);
  expect(listUnmet()).toEqual([]);
  await check.confirm('the pause');
  expect(listUnmet()).toEqual([ALL_INSTANCES.name]);
});

test('without a preflight, the first fault waits for the first call on each instance', () => {
  const { check, paused } = create([], false, 2);
  const invoke = (node: string) => {
    const invocation = { type: 'invoke', f: 'add', node, time: 0 } as HistoryEvent;
    check.take(invocation);
    return () => check.take({ ...invocation, type: 'ok' }, invocation);
  };
  const complete = invoke('api1');
  expect([...paused]).toEqual(['faults']);
  complete();
  invoke('api1');
  check.disturb();
  invoke('api2');
  expect([...paused]).toEqual([]);
});

test.each(['the recovery', 'a stop'])(
  'pauses the observers, and later the load, until %s',
  async (end) => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const attempt = Promise.withResolvers<string>();
    const { check, paused } = create([attempt.promise]);
    const confirmed = check.confirm('the pause');
    expect([...paused]).toEqual(['observers']);
    await vi.advanceTimersByTimeAsync(5000);
    expect([...paused]).toEqual(['observers', 'load']);
    if (end === 'a stop') check.stop();
    else await (attempt.resolve('recovered'), confirmed);
    expect([...paused]).toEqual([]);
  },
);
