import { expect, test } from 'vitest';
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { LateUpdates } from './late-updates.ts';

const PAUSE = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'pause',
  shape: 'one',
  nodes: ['worker'],
  links: [],
  params: {},
} as unknown as Fault;

/** Each call is its action, the second of its invocation, and its error if it fails. */
test.each<[string, [string, number, string?][], boolean]>([
  [
    'only refusals',
    [
      ['book', 1],
      ['book', 8, 'HTTP 409'],
    ],
    true,
  ],
  [
    'a refusal and a read',
    [
      ['book', 7, 'HTTP 409'],
      ['get', 8],
    ],
    true,
  ],
  [
    'a success',
    [
      ['book', 6],
      ['book', 8, 'HTTP 409'],
    ],
    false,
  ],
  [
    'no response',
    [
      ['book', 1, 'HTTP 409'],
      ['book', 8, 'connect ECONNREFUSED api'],
    ],
    false,
  ],
])('decides on a fault with %s in its second half', (_, calls, hasNote) => {
  const updates = new LateUpdates();
  updates.begin(PAUSE.id, 0);
  for (const [f, seconds, error] of calls) {
    const invocation = { f, time: seconds * 1e9 } as HistoryEvent;
    updates.take(
      { ...invocation, ...(error ? { type: 'fail', error } : { type: 'ok' }) },
      invocation,
    );
  }
  updates.end(PAUSE, 10e9);
  expect(updates.listNotes()).toEqual(
    hasNote ? [expect.stringContaining('the pause of worker')] : [],
  );
});

test.each<unknown>([false, { ok: false }, { status: 409 }])(
  'the result %j is a refusal',
  (result) => {
    const updates = new LateUpdates();
    const invocation = { f: 'book', time: 8e9 } as HistoryEvent;
    updates.begin(PAUSE.id, 0);
    updates.take({ ...invocation, type: 'ok', result: result as Value }, invocation);
    updates.end(PAUSE, 10e9);
    expect(updates.listNotes()).toHaveLength(1);
  },
);
