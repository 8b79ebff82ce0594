import { describe, expect, test } from 'vitest';
import { type CheckRequest, checkHistory } from './check.ts';
import type { History } from '../history/event.ts';
import { parseTestHistory } from './history.case.ts';

/** Parses sequential operations of the form `F [key=K] ARGUMENT RESULT`, separated by semicolons. */
function sequential(text: string): History {
  const lines = text.split(';').flatMap((operation) => {
    const words = operation.trim().split(' ');
    const result = words.pop();
    const argument = words.pop();
    return [`0 invoke ${words.join(' ')} ${argument}`, `0 ok ${words.join(' ')} ${result}`];
  });
  return parseTestHistory(lines.join('\n'));
}

function outcome(checker: string, text: string, request: CheckRequest = {}): string {
  const verdict = checkHistory(sequential(text), { checkers: [checker], ...request });
  if (verdict.valid === false) return verdict.anomalies[0]?.type as string;
  return verdict.valid === true ? 'valid' : verdict.reason;
}

describe.each([
  ['linearizable', 'write 1 1; write 2 2', 'read null 1', 'nonlinearizable'],
  ['counter', 'add 2 2', 'read null 1', 'out-of-bounds'],
  ['unique-ids', 'generate null 4', 'generate null 4', 'duplicate-id'],
  ['set', 'add 1 1', 'read null [1,7]', 'unexpected'],
  ['set-full', 'add 1 1', 'read null [1,7]', 'unexpected'],
  ['set-full-linearizable', 'add 1 1', 'read null []', 'lost'],
  ['total-queue', 'enqueue 1 1; dequeue null 1', 'dequeue null 1', 'duplicate'],
  ['read-your-writes', 'write 1 1; write 2 2', 'read null 1', 'read-your-writes'],
])('%s', (checker, setup, wrong, type) => {
  test('reports an anomaly before an unknown operation, or on another key', () => {
    expect(outcome(checker, `${setup}; ${wrong}; reset 0 0`)).toBe(type);
    expect(outcome(checker, `reset key=2 0 0; ${setup}; ${wrong}`)).toBe(type);
  });

  test('does not report a result that an unknown operation may explain', () => {
    expect(outcome(checker, `${setup}; reset 0 0; ${wrong}`)).toBe('not-applicable');
  });
});

test('an unknown operation without a key may have changed every key', () => {
  const history = sequential('write 1 1; flush null null; read null null');
  const events = history.events.map(({ key, ...event }) =>
    event.f === 'flush' ? event : { ...event, key: key as number },
  );
  expect(checkHistory({ ...history, events })).toMatchObject({ reason: 'not-applicable' });
});

test('an unknown operation that failed explains nothing', () => {
  const text =
    '0 invoke reset\n0 fail reset\n0 invoke write 1\n0 ok write 1\n0 invoke read\n0 ok read 2';
  expect(checkHistory(parseTestHistory(text)).valid).toBe(false);
});

test('an unreadable read prevents a pass, but hides no anomaly of a later read', () => {
  const transfer = 'transfer [0,1,5] [0,1,5]';
  const bank = (last: string): string =>
    outcome('bank', `read null []; read null [9,1]; ${transfer}; read null ${last}`);
  expect([bank('[4,5]'), bank('[4,6]')]).toEqual(['wrong-total', 'not-applicable']);
  expect(outcome('echo', 'ping 1 1; echo 1 2')).toBe('wrong-echo');
});

test.each(['set', 'set-full'])(
  '%s: an element is not lost if an unreadable read may contain it',
  (checker) => {
    const request = { lastReadsFinal: true };
    expect(outcome(checker, 'add 1 1; read null "1"; read null []', request)).toBe('lost');
    expect(outcome(checker, 'add 1 1; read null []; read null "1"', request)).toBe(
      'not-applicable',
    );
    expect(outcome(checker, 'add 1 1; read null []; sync 0 0; read null [1]', request)).toBe(
      'not-applicable',
    );
  },
);

test('long-fork: a key that is written twice hides only the reads of that key', () => {
  const write = (key: number, value: number): string =>
    `txn [["w",${key},${value}]] [["w",${key},${value}]]`;
  const read = (a: number | null, b: number | null): string =>
    `txn null [["r",1,${a}],["r",2,${b}]]`;
  const writes = `${write(1, 1)}; ${write(2, 1)}; ${write(3, 1)}`;
  const fork = `${read(1, null)}; ${read(null, 1)}`;
  expect(outcome('long-fork', `${writes}; ${write(3, 2)}; ${fork}`)).toBe('long-fork');
  expect(outcome('long-fork', `${writes}; ${write(2, 2)}; ${read(1, 2)}`)).toBe('not-applicable');
});

test('a checker that throws does not hide the anomalies of another', () => {
  const step = (): never => {
    throw new Error('broken');
  };
  const model = { name: 'broken', init: 0, key: String, step };
  const request = { model, checkers: ['linearizable', 'counter'] };
  expect(outcome('counter', 'add 2 2; read null 1', request)).toBe('out-of-bounds');
});

test('session guarantees: a counter is skipped even before its first add', () => {
  expect(outcome('causal', 'read key=2 null 0; add key=2 1 1; write 1 1; read null 1')).toBe(
    'valid',
  );
});
