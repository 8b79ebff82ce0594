/** Tests which algorithm checks a key, and that neither suspending it nor omitting operations changes the result. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { RecordedCall } from '../calls.ts';
import type { ModelName } from '../models/models.ts';
import {
  counterFamily,
  mixedFamily,
  multiRegisterFamily,
  mutexFamily,
  randomEvents,
  registerFamily,
  setFamily,
} from '../random-history.case.ts';
import { OnlineKey } from './online-key.ts';
import { stream } from './stream.case.ts';

/** Checks the key after every completion, and then calls `afterCheck`. */
function checkOnline(
  events: Iterable<HistoryEvent>,
  model: ModelName | undefined,
  { initial }: { readonly initial: Value } = { initial: null },
  afterCheck: (key: OnlineKey) => void = () => {},
): OnlineKey {
  const key = new OnlineKey(model, initial);
  const open = new Map<unknown, RecordedCall>();
  for (const event of events) {
    if (key.isOver) return key;
    if (event.type === 'invoke') open.set(event.process, key.invoke(event));
    else {
      key.complete(open.get(event.process) as RecordedCall, event);
      key.check();
      afterCheck(key);
    }
  }
  if (!key.isOver) key.check(true);
  return key;
}

type Line = readonly [process: number, type: HistoryEvent['type'], f: string, value: Value];

function toEvents(lines: readonly Line[]): HistoryEvent[] {
  return lines.map(([process, type, f, value], index) => {
    return { index, process, type, f, key: 1, value, time: index };
  });
}

/** Returns the lines of an operation that overlaps no other. */
function perform(f: string, value: Value): Line[] {
  return [
    [0, 'invoke', f, f === 'read' ? null : value],
    [0, 'ok', f, value],
  ];
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

describe('a suspended key resumes with the same result', () => {
  test.each([
    ['register', registerFamily(4, 1)],
    ['register', mixedFamily(0)],
    ['set', setFamily(true)],
    ['mutex', mutexFamily()],
    ['multi-register', multiRegisterFamily()],
  ] as const)('%s: %o', (kind, family) => {
    const seen = { fine: 0, wrong: 0 };
    for (let i = 0; i < cases(300, 20); i++) {
      const shape = { operationsMin: 5, operationsMax: 40, processesMax: 4, sound: i % 2 === 0 };
      const events = randomEvents(random(`rest/${i}`), family, shape);
      const awake = checkOnline(events, kind, family);
      const suspended = checkOnline(events, kind, family, (key) => key.suspend());
      expect(suspended.culprit?.invoke.index, `seed ${i}`).toBe(awake.culprit?.invoke.index);
      expect(suspended.left).toBe(awake.left);
      seen[awake.culprit === undefined ? 'fine' : 'wrong']++;
    }
    expect(seen.fine).toBeGreaterThan(cases(50, 0));
    expect(seen.wrong).toBeGreaterThan(cases(50, 0));
  });
});

describe('the window', () => {
  test.each([
    ['register', registerFamily(0)],
    ['counter', counterFamily(1, 0)],
  ] as const)('of a %s stays small', (model, family) => {
    const events = stream(random('window'), { family, operations: cases(3000, 300), clients: 5 });
    let largest = 0;
    const key = checkOnline(
      events,
      model,
      family,
      ({ cost }) => (largest = Math.max(largest, cost)),
    );
    expect(key.isOver).toBe(false);
    expect(largest).toBeGreaterThan(0);
    expect(largest).toBeLessThan(100);
  });

  test.each(upTo(20))('is extended if a read shows that the write of %d was the last', (last) => {
    const events = toEvents([
      ...upTo(20).map((value): Line => [value, 'invoke', 'write', value]),
      ...upTo(20).map((value): Line => [value, 'ok', 'write', value]),
      ...perform('read', last),
      ...perform('read', (last % 20) + 1),
    ]);
    expect(checkOnline(events.slice(0, -2), 'register').isOver).toBe(false);
    expect(checkOnline(events, 'register').culprit?.end).toBe(events.at(-1));
  });

  test('does not omit an open write that was read, because it may still fail', () => {
    const events = toEvents([
      [1, 'invoke', 'write', 100],
      ...perform('read', 100),
      ...upTo(50).flatMap((value) => perform('write', value)),
      [1, 'fail', 'write', 100],
    ]);
    expect(checkOnline(events.slice(0, -1), 'register').isOver).toBe(false);
    expect(checkOnline(events, 'register').culprit?.invoke.index).toBe(1);
  });
});

describe('switching to the search', () => {
  const writeAndRead = (values: readonly number[], read: number): HistoryEvent[] =>
    toEvents([...values.flatMap((value) => perform('write', value)), ...perform('read', read)]);

  test('happens if a value is written twice', () => {
    expect(checkOnline(writeAndRead([...upTo(100), 99], 99), 'register').isOver).toBe(false);
    expect(checkOnline(writeAndRead([...upTo(100), 99], 100), 'register').culprit).toBeDefined();
  });

  test('happens for a set that is not initially empty', () => {
    const send = (value: number, result: number): HistoryEvent[] => [
      { index: 0, process: 0, type: 'invoke', f: 'contains', key: 1, value, time: 0 },
      { index: 1, process: 0, type: 'ok', f: 'contains', key: 1, value, result, time: 1 },
    ];
    const family = { initial: [7] };
    expect(checkOnline(send(7, 1), 'set', family).isOver).toBe(false);
    expect(checkOnline(send(7, 0), 'set', family).culprit).toBeDefined();
    expect(checkOnline(send(8, 1), 'set', family).culprit).toBeDefined();
  });

  test('defers the key to the final check, with a reason, if it is too late', () => {
    const events = writeAndRead([...upTo(1000), 999], 999);
    expect(checkOnline(events, 'register').left).toMatch(/written (twice|more than once)/);
  });
});

describe('a key is deferred if the final check may interpret it differently', () => {
  test('because a later add would make an absent value equivalent to 0', () => {
    const key = checkOnline(toEvents(perform('read', 0)), 'register');
    expect(key).toMatchObject({ culprit: undefined, left: expect.stringContaining('later add') });
  });

  test('because it would infer another model', () => {
    const events = toEvents([...perform('add', 5), ...perform('read', [5])]);
    expect(checkOnline(events, undefined).left).toBe('the workload names no model');
    expect(checkOnline(events, 'counter').culprit).toBeDefined();
  });
});
