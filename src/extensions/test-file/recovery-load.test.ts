import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import { RecoveryLoad } from './recovery-load.ts';

function call(load: RecoveryLoad, second: number, f: string, error?: string): void {
  const invocation = { type: 'invoke', f, node: 'api', time: second * 1e9 } as HistoryEvent;
  load.take(invocation, invocation);
  load.take({ ...invocation, type: error ? 'info' : 'ok', error } as HistoryEvent, invocation);
}

test.each([
  ['succeeds again', 4, 'add'],
  ['is no longer invoked', 9, 'ping'],
])('a failing action prevents the recovery until it %s', (_, second, f) => {
  const load = new RecoveryLoad(100);
  call(load, 0, 'add');
  call(load, 2, 'add', 'HTTP 500');
  call(load, 3, 'ping');
  expect(load.countServing(1e9)).toBe(0);
  call(load, second, f);
  expect(load.countServing(1e9)).toBe(1);
});

test('a generator may end before its operations are used up', () => {
  const load = new RecoveryLoad(100);
  call(load, 1, 'add');
  expect([load.hasEnded(2e9), load.hasEnded(9e9)]).toEqual([false, true]);
});
