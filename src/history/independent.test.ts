import { expect, test } from 'vitest';
import { cases } from '../base/cases.case.ts';
import { random } from '../base/random.ts';
import type { HistoryEvent } from './event.ts';
import { splitKeys } from './independent.ts';
import { parseHistory } from './read.ts';
import { surveyEvents } from './survey.ts';

const read = (text: string) => parseHistory(text, 'h.edn').history;
const KEYED = `{:process 0, :type :invoke, :f :read, :value [7 nil]}
{:process 1, :type :invoke, :f :cas, :value ["x" [1 2]]}
{:process 0, :type :ok, :f :read, :value [7 3]}
{:process 1, :type :info, :f :cas, :value nil}`;

test('splits tuples into keys, including for completions that omit them', () => {
  const { history, split } = splitKeys(read(KEYED), 'auto');
  expect(split).toBe(true);
  expect(history.events).toMatchObject([
    { key: 7, value: null },
    { key: 'x', value: [1, 2] },
    { key: 7, value: 3 },
    { key: 'x', value: null },
  ]);
  expect(splitKeys(read(KEYED), 'no')).toMatchObject({ split: false });
});

test.each([
  ['{:process 0, :type :invoke, :f :write, :value [1 2]}\n{:process 1 :type :invoke :f :read}'],
  ['{:process 0, :type :invoke, :f :txn, :value [[:r 1 nil] [:w 2 3]]}'],
  ['{:process 0, :type :invoke, :f :read, :value [[:r 0 nil] [:r 1 nil]]}'],
  ['{:process 0, :type :invoke, :f :write, :value [1 2], :key 3}'],
  [''],
])('does not split %s unless forced', (text) => {
  expect(splitKeys(read(text), 'auto').split).toBe(false);
  expect(splitKeys(read(text), 'yes').split).toBe(true);
});

test('takes the key of a read without an argument from its result', () => {
  const historyWith = (response: string) =>
    read(`{:process 0, :type :invoke, :f :write, :value [7 3]}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 0, :type :ok, :f :write, :value [7 3]}
{:process 1, :type :ok, :f :read, :value ${response}}`);
  const keyed = [{ key: 7 }, { key: 7, value: null }, { key: 7 }, { key: 7, value: 3 }];
  expect(splitKeys(historyWith('[7 3]'), 'yes').history.events).toMatchObject(keyed);
  // A register may hold pairs, but not a pair with nil that was never written.
  expect(splitKeys(historyWith('[7 3]'), 'auto')).toMatchObject({
    split: false,
    isAmbiguous: true,
  });
  expect(splitKeys(historyWith('[7 nil]'), 'auto')).toMatchObject({ split: true });
  expect(splitKeys(historyWith('3'), 'auto')).toMatchObject({ split: false, isAmbiguous: false });
});

test.each([
  '{:process 0, :type :invoke, :f :cas, :value [1 2]}',
  '{:process 0, :type :invoke, :f :write, :value 4}',
])('finds no keys in %s, and rejects it if splitting is forced', (text) => {
  expect(splitKeys(read(text), 'auto').split).toBe(false);
  expect(() => splitKeys(read(text), 'yes')).toThrow(
    /event 0 has the value .*; expected \[key value\]/,
  );
});

test('restores the keys of random histories, and surveys the values without their keys', () => {
  for (let i = 0; i < cases(200); i++) {
    const r = random(`independent/${i}`);
    const open = new Map<number, HistoryEvent>();
    const expected = Array.from({ length: 20 }, (_, index): HistoryEvent => {
      const process = r.below(3);
      const invoke = open.get(process);
      const f = invoke?.f ?? r.pick(['read', 'write']);
      const value = f === 'read' ? (invoke ? r.pick([null, 1, 'a']) : null) : 1;
      const type = invoke ? 'ok' : 'invoke';
      const event = {
        index,
        process,
        type,
        f,
        key: invoke?.key ?? r.below(3),
        value,
        time: 0,
      } as const;
      if (!open.delete(process)) open.set(process, event);
      return event;
    });
    // A read that completes may omit its key from the invocation, and a write may omit it from the completion.
    const events = expected.map(({ key = 0, ...event }, at): HistoryEvent => {
      const isOptional =
        event.type === 'invoke' &&
        event.f === 'read' &&
        open.get(event.process as number) !== expected[at];
      const isRepeated = event.type === 'ok' && event.f === 'write';
      return (isOptional || isRepeated) && r.chance(1, 2)
        ? event
        : { ...event, value: [key, event.value] };
    });
    surveyEvents(events);
    const { history } = splitKeys({ header: { hermes: 1 }, events, nemesis: [] }, 'yes');
    expect(history.events, `seed ${i}`).toEqual(expected);
    expect(surveyEvents(history.events)).toEqual(surveyEvents(expected));
  }
});
