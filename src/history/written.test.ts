/** Tests that a completion may add the results of reads but must not change written values, in all readers. */
import { describe, expect, test } from 'vitest';
import type { Value } from '../base/operation.ts';
import { callsByKey } from '../checkers/pair-calls.ts';
import type { HistoryEvent } from './event.ts';
import { textToColumns } from './columnar-text.case.ts';
import { parseHistory } from './read.ts';
import { describeMalformedResults } from './written.ts';

const txn = (...micros: Value[]): Value => micros;

const SAME: readonly (readonly [f: string, asked: Value, said: Value])[] = [
  ['read', null, 3],
  ['write', 3, 3],
  ['write', 3, null],
  ['write', [1, 'a'], [1, 'a']],
  ['cas', [1, 2], [1, 2]],
  ['dequeue', null, 7],
  ['mine', 1, 2],
  ['txn', txn(['r', 1, null], ['append', 1, 5]), txn(['r', 1, [4]], ['append', 1, 5])],
  ['txn', txn(['r', 'x', null], ['w', 'x', 5]), txn(['r', 'x', 4], ['w', 'x', 5])],
  ['txn', null, txn(['append', 1, 5])],
];
const OTHER: typeof SAME = [
  ['write', 3, 4],
  ['write', null, 4],
  ['cas', [1, 2], [1, 3]],
  ['cas', [1, 2], [2, 1]],
  ['enqueue', 1, 2],
  ['append', 1, 2],
  ['add', 1, 2],
  ['txn', txn(['append', 1, 5]), txn(['append', 1, 6])],
  ['txn', txn(['append', 1, 5]), txn(['append', 2, 5])],
  ['txn', txn(['append', 1, 5]), txn(['r', 1, [5]])],
  ['txn', txn(['append', 1, 5]), txn(['append', 1, 5], ['append', 1, 6])],
  ['txn', txn(['r', 1, null], ['w', 1, 6]), txn(['w', 1, 6])],
  ['txn', txn(['r', 1, null]), txn(['r', 2, null])],
  ['txn', txn(['w', 1, 5], ['w', 1, 6]), txn(['w', 1, 6], ['w', 1, 5])],
];

const events = (f: string, invoked: Value, completed: Value): HistoryEvent[] => [
  { index: 0, process: 1, type: 'invoke', f, value: invoked, time: 0 },
  { index: 1, process: 1, type: 'ok', f, value: completed, time: 1 },
];
const written = (all: readonly object[]): string =>
  all.map((line) => `${JSON.stringify(line)}\n`).join('');
/** Wraps the values as `[key value]`, like `jepsen.independent`. */
const withKey = (all: HistoryEvent[]): HistoryEvent[] =>
  all.map((event) => ({ ...event, value: [9, event.value] }));

describe.each(SAME)('%s %j, %j', (f, invoked, completed) => {
  test('is accepted', () => {
    const all = events(f, invoked, completed);
    for (const each of f === 'txn' ? [all] : [all, withKey(all)]) {
      expect(parseHistory(written(each)).history.events).toHaveLength(2);
      expect(callsByKey(each)).toHaveLength(1);
      // The columnar transaction reader infers the kind of history from the first transaction.
      const kind = invoked ?? completed;
      if (Array.isArray(kind) || f !== 'txn')
        expect(textToColumns(written([{ hermes: 1 }, ...each]))).toBeDefined();
    }
  });
});

test('numeric strings equal numbers, unless the history has a hermes header', () => {
  const micros = txn(['w', 1, 5], ['r', 1, null]);
  for (const [f, invoked, completed, as] of [
    ['write', 3, '3', 3],
    ['cas', ['1', '2'], [1, 2], ['1', '2']],
    ['txn', micros, txn(['w', 1, '5'], ['r', 1, '5']), txn(['w', 1, 5], ['r', 1, '5'])],
  ] as const) {
    const text = written(events(f, invoked, completed));
    expect(parseHistory(text).history.events[1]?.value).toEqual(as);
    expect(() => parseHistory(`{"hermes":1}\n${text}`)).toThrow(
      'the written value must be the same',
    );
  }
});

test.each(OTHER.filter((each) => describeMalformedResults(...each)))(
  '%s %j, %j is kept as an indeterminate transaction',
  (f, invoked, completed) => {
    const all = events(f, invoked, completed);
    expect(parseHistory(written(all)).history.events[1]?.value).toEqual(completed);
    expect(callsByKey(all)[0]?.calls[0]?.end?.type).toBe('info');
    expect(textToColumns(written(all))).toBeUndefined();
  },
);

describe.each(OTHER.filter((each) => !describeMalformedResults(...each)))(
  '%s %j, %j',
  (f, invoked, completed) => {
    test('is rejected', () => {
      const all = events(f, invoked, completed);
      for (const each of [all, withKey(all)]) {
        expect(() => parseHistory(written(each))).toThrow(/^history.jsonl, line 2: .* on line 1;/);
        expect(() => callsByKey(each)).toThrow('event 1');
        expect(textToColumns(written(each))).toBeUndefined();
      }
      for (const type of ['fail', 'info'] as const) {
        const [invoke, end] = all as [HistoryEvent, HistoryEvent];
        expect(callsByKey([invoke, { ...end, type }])).toHaveLength(1);
      }
    });
  },
);
