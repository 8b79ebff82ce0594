import { expect, test } from 'vitest';
import type { HistoryEvent } from '../history/event.ts';
import { callsByKey } from './pair-calls.ts';
import { filterCalls, forEachCall } from './prefetch.ts';

/** Returns sequential writes, and the positions of the events that have been read through the list. */
function observedHistory(keys: number, indexOf: (position: number) => number) {
  const positions: number[] = [];
  const events = Array.from({ length: 4000 }, (_, at): HistoryEvent => {
    const [type, value] = [at % 2 === 0 ? 'invoke' : 'ok', at >> 1] as const;
    return { index: indexOf(at), process: 0, type, f: 'write', key: value % keys, value, time: at };
  });
  const observed = new Proxy(events, {
    get(target, name) {
      if (/^\d+$/.test(String(name))) positions.push(Number(name));
      return Reflect.get(target, name);
    },
  });
  const calls = callsByKey(observed)[0]?.calls ?? [];
  positions.length = 0;
  return { calls, positions };
}

test('scans the events of a dense list once, in order, and ahead of the pass', () => {
  const { calls, positions } = observedHistory(1, (at) => at);
  forEachCall(calls, ({ end }) => expect(positions.at(-1)).toBeGreaterThanOrEqual(end?.index ?? 0));
  expect(positions).toEqual(positions.toSorted((a, b) => a - b));
  expect(positions.length).toBeLessThan(4100);
});

test('does not scan the history for a key that has few of its events', () => {
  const { calls, positions } = observedHistory(20, (at) => at);
  expect(filterCalls(calls, () => true)).toEqual(calls);
  expect(positions).toEqual([]);
});

test('visits every call even if the indices are out of order', () => {
  const { calls } = observedHistory(1, (at) => (at * 7919) % 4001);
  const isEven = ({ invoke }: (typeof calls)[number]) => Number(invoke.value) % 2 === 0;
  expect(filterCalls(calls, isEven)).toEqual(calls.filter(isEven));
});
