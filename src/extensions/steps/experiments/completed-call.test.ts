import { expect, test } from 'vitest';
import type { Json, Value } from '../../../base/operation.ts';
import { checkSerial } from '../../../checkers/serial/check-serial.ts';
import { HistoryBuilder, type Observe } from '../../../checkers/serial/executions.case.ts';
import type { Execution } from '../../../checkers/serial/serial-events.ts';
import { toCompleted } from './completed-call.ts';

/** Returns the status of the pair. The functions give the results of the calls. */
function compare(serial: [Observe, Json[]], race: [Observe, Json[]]): string | undefined {
  const amend = (execution: Execution): Execution => {
    const [, results] = execution.schedule === undefined ? serial : race;
    const calls = execution.calls.map((call, i) =>
      toCompleted(call, {
        ...call,
        outcome: { type: 'ok', value: null, result: results[i] as Value },
      }),
    );
    return { ...execution, calls };
  };
  const builder = new HistoryBuilder({ pairs: [] }, amend);
  builder.addSerial(serial[0], ['', 'a', 'a a']);
  builder.addExperiment('a a', race[0]);
  builder.addSerial(serial[0], ['a a']);
  return checkSerial(builder.history)?.comparison?.subjects[0]?.status;
}

const firstOwner: Observe = ({ calls }) => calls[0]?.id ?? null;
const count: Observe = ({ calls }) => calls.length;

const REJECTIONS: [success: Json, rejection: Json][] = [
  [true, false],
  [null, false],
  [1, 0],
  ['OK', null],
  [{}, { error: 'sold out' }],
  [{ success: true }, { success: false }],
  [{ status: 201 }, { status: 409 }],
  [{ state: 'booked' }, { state: 'sold out' }],
  [{ modifiedCount: 1 }, { modifiedCount: 0 }],
  [{ data: { book: { seat: 'A7' } } }, { data: { book: { errorCode: 'SOLD' } } }],
  [{ book: { seat: 7, problems: [] } }, { book: { seat: null, problems: [{ code: 3 }] } }],
];

test.each(REJECTIONS)('after %j, the result %j is a rejection', (success, rejection) => {
  const once: [Observe, Json[]] = [firstOwner, [success, rejection]];
  expect(compare(once, [firstOwner, [success, success]])).toBe('outcome');
  expect(compare(once, once)).toBe('serial');
  expect(compare(once, [({ calls }) => calls[1]!.id, [rejection, success]])).toBe('serial');
  // An optimistic lock rejects a call only in a race.
  const twice: [Observe, Json[]] = [count, [success, success]];
  expect(compare(twice, [() => 1, [success, rejection]])).toBe(
    JSON.stringify(rejection) === '{"state":"sold out"}' ? 'inconclusive' : 'serial',
  );
  expect(compare(twice, [() => 1, [success, success]])).toBe('state');
});

test.each<[Json, Json]>([
  [true, false],
  [{ previous: 0 }, { previous: 10 }],
  [{ created: true }, { updated: true }],
  [{ error: 'a warning' }, { error: 'a warning' }],
])(
  'the results %j and %j of calls that change the state excuse no lost update',
  (first, second) => {
    expect(compare([count, [first, second]], [() => 1, [first, second]])).toBe('state');
    expect(compare([count, [first, second]], [count, [first, first]])).toBe('serial');
  },
);

test.each<[Json, Json]>([
  [{ tags: ['red'] }, { tags: ['blue'] }],
  [
    { id: 7, name: 'new' },
    { id: 7, name: 'old' },
  ],
  [
    { id: 7, paid: true },
    { id: 7, paid: false },
  ],
])('a call that reads %j back, or %j after a lost update, gets no pass', (own, stale) => {
  expect(compare([count, [own, own]], [() => 1, [own, stale]])).toBe('inconclusive');
  expect(compare([count, [own, own]], [count, [own, stale]])).toBe('serial');
});

test('a result that only has a further member decides nothing', () => {
  const plain = { id: 1 };
  const more = { id: 1, note: 'again' };
  expect(compare([firstOwner, [plain, more]], [firstOwner, [plain, plain]])).toBe('inconclusive');
  expect(compare([count, [plain, plain]], [() => 1, [plain, more]])).toBe('inconclusive');
  expect(compare([count, [plain, plain]], [count, [plain, more]])).toBe('serial');
});
