/** Tests which online checker handles a key, and that suspending it has no effect. */
import { describe, expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { ObjectKind } from '../models/models.ts';
import {
  type Family,
  mixedFamily,
  multiRegisterFamily,
  mutexFamily,
  randomEvents,
  registerFamily,
  setFamily,
} from '../random-history.case.ts';
import { OnlineKey } from './online-key.ts';
import { SettledEvents } from './settled-events.ts';

/** Checks the events online, calling `pause` after each one. */
function follow(
  events: readonly HistoryEvent[],
  kind: ObjectKind,
  { initial }: Family,
  pause: (key: OnlineKey) => void = () => {},
): OnlineKey {
  const key = new OnlineKey(kind, initial);
  const settled = new SettledEvents(key);
  const open = new Map<unknown, ReturnType<SettledEvents['invoke']>>();
  for (const event of events) {
    const call = open.get(event.process);
    if (event.type === 'invoke') open.set(event.process, settled.invoke(event));
    else if (call !== undefined) settled.complete(call, event);
    pause(key);
  }
  settled.finish();
  return key;
}

describe('a suspended key resumes with the same result', () => {
  test.each([
    ['register', registerFamily(4, 1)],
    ['register', mixedFamily(0)],
    ['set', setFamily(true)],
    ['mutex', mutexFamily()],
    ['multi-register', multiRegisterFamily()],
  ] as const)('%s: %o', (kind, family) => {
    const seen = { fine: 0, wrong: 0 };
    for (let i = 0; i < 300; i++) {
      const shape = { operationsMin: 5, operationsMax: 40, processesMax: 4, sound: i % 2 === 0 };
      const events = randomEvents(random(`rest/${i}`), family, shape);
      const awake = follow(events, kind, family);
      const suspended = follow(events, kind, family, (key) => key.rest());
      expect(suspended.culprit?.invoke.index, `seed ${i}`).toBe(awake.culprit?.invoke.index);
      expect(suspended.left).toBe(awake.left);
      seen[awake.culprit === undefined ? 'fine' : 'wrong']++;
    }
    expect(seen.fine).toBeGreaterThan(50);
    expect(seen.wrong).toBeGreaterThan(50);
  });
});

describe('falling back to another checker', () => {
  /** Builds a history of sequential writes. */
  const writes = (values: readonly number[]): HistoryEvent[] =>
    values.flatMap((value, i) => [
      { index: 2 * i, process: 0, type: 'invoke', f: 'write', key: 1, value, time: 2 * i },
      { index: 2 * i + 1, process: 0, type: 'ok', f: 'write', key: 1, value, time: 2 * i + 1 },
    ]);
  const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

  test('happens if a value is written twice early in the history', () => {
    const events = writes([...upTo(10), 9]);
    expect(follow(events, 'register', registerFamily(0)).left).toBeUndefined();
  });

  test('happens for a set that is not initially empty', () => {
    const send = (value: number, result: number): HistoryEvent[] => [
      { index: 0, process: 0, type: 'invoke', f: 'contains', key: 1, value, time: 0 },
      { index: 1, process: 0, type: 'ok', f: 'contains', key: 1, value, result, time: 1 },
    ];
    const family = { ...setFamily(true), initial: [7] };
    expect(follow(send(7, 1), 'set', family)).toMatchObject({
      left: undefined,
      culprit: undefined,
    });
    expect(follow(send(7, 0), 'set', family).culprit).toBeDefined();
    expect(follow(send(8, 1), 'set', family).culprit).toBeDefined();
  });

  test('defers the key to the final check, with a reason, if it is too late', () => {
    const events = writes([...upTo(100), 99]);
    expect(follow(events, 'register', registerFamily(0)).left).toBe('a value is written twice');
  });
});
