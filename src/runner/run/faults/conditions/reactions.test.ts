import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { HistoryEvent } from '../../../../history/event.ts';
import type { Fault } from '../../../../nemesis/fault.ts';
import { Reactions } from './reactions.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

function create(leader?: () => Promise<string>): Reactions {
  const at = (ns: number, fn: () => void) => {
    setTimeout(fn, ns / 1e6 - Date.now());
    return () => {};
  };
  return new Reactions({ nowNs: () => Date.now() * 1e6, at, ...(leader && { leader }) });
}

/** Returns the whole seconds after which a fault of n1 is healed, if reads succeed and writes fail for `outageS`. */
async function measure(
  reactions: Reactions,
  outageS: number,
  more: Partial<Fault> = {},
  onHeal: (reactionNs?: number) => void = () => {},
) {
  const end = { type: 'reaction', unnoticedNs: 2e9, offsetNs: 1e8 };
  const fault = { kind: 'pause', shape: 'one', links: [], forNs: 10e9, end, ...more } as Fault;
  const startMs = Date.now();
  let seconds: number | undefined;
  reactions.watch(fault, ['n1'], (reactionNs) => {
    seconds ??= Math.floor((Date.now() - startMs) / 1000);
    onHeal(reactionNs);
  });
  for (let ms = 0; ms < 12_000; ms += 100) {
    for (const f of ['read', 'write'])
      for (const type of ['invoke', f === 'write' && ms < outageS * 1000 ? 'fail' : 'ok'])
        reactions.observe({ f, type } as HistoryEvent, f === 'read' ? 'read' : 'attempt');
    await vi.advanceTimersByTimeAsync(100);
  }
  return seconds;
}

test.each([
  [0, 2],
  [1, 1],
  [5, 5],
  [11, undefined],
])('an outage of %i s ends the fault after %s s', async (outageS, expected) => {
  expect(await measure(create(), outageS)).toBe(expected);
});

test('the reaction time is reported only if an outage ended during the fault', async () => {
  const reported: unknown[] = [];
  for (const outageS of [0, 3]) await measure(create(), outageS, {}, (ns) => reported.push(ns));
  expect(reported).toEqual([undefined, 3e9]);
});

test('a fault ends after twice the earlier reaction time if the system does not react', async () => {
  const reactions = create();
  expect([await measure(reactions, 3), await measure(reactions, 11)]).toEqual([3, 6]);
});

test('a fault of a majority does not wait for a failover', async () => {
  expect(await measure(create(), 11, { shape: 'majority' })).toBe(2);
});

test('a fault of a leader that keeps serving lasts until it is replaced', async () => {
  expect(
    await measure(
      create(async () => (Date.now() < 6000 ? 'n1' : 'n2')),
      0,
    ),
  ).toBe(6);
});

test('a negative offset ends a fault before the reaction, once its time is known', async () => {
  const reactions = create();
  const end = { type: 'reaction', unnoticedNs: 2e9, offsetNs: -1e8 } as const;
  expect(await measure(reactions, 5, { end })).toBe(5);
  expect(await measure(reactions, 5, { end })).toBe(4);
});
