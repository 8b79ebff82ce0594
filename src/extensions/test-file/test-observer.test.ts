import { afterEach, expect, test, vi } from 'vitest';
import { decideSettlement } from './settling.ts';
import { TestObserver } from './test-observer.ts';

afterEach(() => vi.useRealTimers());

/** Waits for 200 keys that have not been observed yet. Each observation takes a second, and has the given outcome. */
async function awaitKeys(outcome: object) {
  vi.useFakeTimers({ now: 0 });
  const nowNs = (): number => Date.now() * 1e6;
  const system = {
    nodes: ['api'],
    nowNs,
    at: (ns: number, fn: () => void) => setTimeout(fn, (ns - nowNs()) / 1e6),
    session: () => ({
      onUp: (fn: () => void) => fn(),
      submit: (_: unknown, done: (outcome: object) => void) => setTimeout(done, 1000, outcome),
    }),
  };
  const run = {
    plan: { clients: { timeoutMs: 5000 } },
    recorder: { observe() {} },
    nowNs,
    isRetired: () => false,
    isEndingEarly: () => false,
  };
  const clients = {
    test: { observe() {}, eventually: { 'the job runs': () => true } },
    nameKey: String,
    takeValues() {},
    isAbandoned: () => false,
    isPrepared: () => true,
  };
  const observer = new TestObserver(run as never, system as never, clients as never);
  for (let key = 0; key < 200; key++) {
    const invocation = { type: 'invoke', f: 'add', key, index: 2 * key, time: 0, value: null };
    observer.take(invocation as never);
    observer.take({ ...invocation, type: 'ok', index: 2 * key + 1 } as never, invocation as never);
  }
  const last = observer.awaitKeys((round) => decideSettlement(round, 5000) !== undefined);
  const result = last.then((round) => ({ round, tookMs: Date.now() }));
  await vi.advanceTimersByTimeAsync(120_000);
  return result;
}

test('keys that only wait for a slow observation do not count as stuck', async () => {
  expect(await awaitKeys({ type: 'ok', value: [] })).toEqual({ round: undefined, tookMs: 50_000 });
});

test('the wait does not try every key if all observations fail', async () => {
  const { round, tookMs } = await awaitKeys({ type: 'info', error: 'timeout' });
  expect(round?.isPending).toBe(true);
  expect(tookMs).toBeLessThan(20_000);
});
