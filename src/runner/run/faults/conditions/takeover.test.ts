import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../../../history/event.ts';
import type { Fault } from '../../../../nemesis/fault.ts';
import type { Takeover } from '../../../../nemesis/timing.ts';
import { createClassifier } from '../../../clients/updates.ts';
import { initialState } from '../fault-state.ts';
import type { ConditionContext } from './condition.ts';
import { countHandovers, whenTakenOver } from './takeover.ts';

const NODES = ['n1', 'n2', 'n3'];

/** Watches a handover that cut off n1 at time 0. `observe` and `serve` return how often the condition has called back. */
function start(more: Partial<Takeover> = {}, nodes = NODES) {
  const end: Takeover = {
    type: 'takeover',
    updates: 1,
    awaitsRead: true,
    minNs: 2e6,
    holdNs: 9e6,
    ...more,
  };
  const fault = { nodes: ['n1'], end } as Partial<Fault> as Fault;
  const entry = { ...initialState(fault), startNs: 0 };
  const clock = { ns: 2e6 };
  const run = { system: { nodes }, nowNs: () => clock.ns, at: (_: number, fn: () => void) => fn() };
  let calls = 0;
  const takeover = whenTakenOver(end, entry, run as unknown as ConditionContext, () => calls++);
  const observe = (type: string, f: string, node: string) => {
    const event = { process: 0, type, f, node, key: 1, value: 1 } as HistoryEvent;
    takeover.observe?.(event, createClassifier({})(event));
    return calls;
  };
  const serve = (f: string, node: string, outcome = 'ok') => {
    observe('invoke', f, node);
    return observe(outcome, f, node);
  };
  return { entry, clock, observe, serve };
}

test('a handover needs an update and a read that the connected nodes serve', () => {
  const { entry, serve } = start();
  expect(serve('read', 'n1')).toBe(0);
  expect(serve('write', 'n2', 'info')).toBe(0);
  expect(serve('write', 'n2')).toBe(0);
  expect(entry.counters).toEqual({});
  expect(serve('read', 'n3')).toBe(1);
  expect(entry.counters).toEqual({ takeoverMs: 2 });
  expect(serve('read', 'n3')).toBe(1);
});

test('an update that was invoked before the partition does not count', () => {
  const { observe, serve } = start();
  expect(observe('ok', 'write', 'n2')).toBe(0);
  expect(serve('read', 'n2')).toBe(0);
});

test('with data in memory, every connected node must serve first', () => {
  const { entry, serve } = start({ awaitsCopies: true });
  serve('write', 'n2');
  expect(serve('read', 'n2')).toBe(0);
  expect(entry.counters).toEqual({ takeoverMs: 2 });
  expect(serve('read', 'n3')).toBe(1);
});

test.each([
  ['n1', 'n2', NODES],
  ['proxy', 'proxy', ['proxy']],
])('it is held for a failover if %s serves an update', (first, other, nodes) => {
  const { clock, serve } = start({}, nodes);
  serve('write', first);
  serve('write', other);
  expect(serve('read', other)).toBe(0);
  clock.ns = 9e6;
  expect(serve('read', other)).toBe(1);
});

test('only an effective partition with a takeover counts', () => {
  const counters = { takeoverMs: 400 };
  const faults = [
    { bitten: true, counters },
    { bitten: false, counters },
    { bitten: true, counters: {} },
  ];
  expect(countHandovers(faults)).toBe(1);
});
