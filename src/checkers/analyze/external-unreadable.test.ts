/** Tests that an unreadable operation hides only the anomalies that it could explain. */
import { describe, expect, test } from 'vitest';
import { checkText } from './external.case.ts';

type Operation = readonly [f: string, invoked: string, completed?: string, type?: string];

/** Formats sequential operations as EDN, each with its own process. */
function asEdn(operations: readonly Operation[]): string {
  return operations
    .flatMap(([f, invoked, completed = invoked, type = 'ok'], process) => [
      `{:process ${process} :type :invoke :f :${f} :value ${invoked}}`,
      `{:process ${process} :type :${type} :f :${f} :value ${completed}}`,
    ])
    .join('\n');
}

describe('kafka', () => {
  const check = (...operations: Operation[]): Promise<string> =>
    checkText(asEdn(operations), { request: { checkers: ['kafka'] } });
  const send = (log: number, message: number, offset: number, type = 'ok'): Operation => [
    'send',
    `[[:send ${log} ${message}]]`,
    `[[:send ${log} [${offset} ${message}]]]`,
    type,
  ];
  const poll = (logs: string): Operation => ['poll', '[[:poll]]', `[[:poll {${logs}}]]`];
  const repeated = [send(1, 1, 0), send(1, 1, 1)];
  const badPoll: Operation = ['txn', '[[:send 1 1] [:poll]]', '[[:send 1 [0 1]] [:poll :oops]]'];

  describe.each([
    ['a repeated message', repeated],
    ['a malformed poll', [badPoll]],
  ])('%s', (_, unreadable) => {
    test('hides no anomaly in another log, even in a poll of both logs', async () => {
      expect(await check(...unreadable, send(2, 5, 0), poll('1 [[0 1]] 2 [[0 6]]'))).toMatch(
        /^false\ninconsistent-offsets Offset 0 of log 2/,
      );
    });

    test('prevents a pass, and causes no anomaly in its own log', async () => {
      const last = poll('1 [[0 1] [1 1]] 2 [[0 5]]');
      expect(await check(...unreadable, send(2, 5, 0), last)).toMatch(/^unknown/);
    });
  });

  test('only an unreadable poll hides a lost write in another log', async () => {
    const loss = [send(2, 5, 0), send(2, 6, 1), poll('1 [[0 1]] 2 [[1 6]]')];
    expect(await check(...repeated, ...loss)).toMatch(/^false\nlost-write .* log 2/);
    expect(await check(badPoll, ...loss)).toMatch(/^unknown/);
  });

  test('a shortened transaction may have polled anything, and hides no other anomaly', async () => {
    const shortened: Operation = ['txn', '[[:send 2 5] [:poll]]', '[[:send 2 [0 5]]]'];
    const sends = [send(1, 1, 0), send(1, 2, 1), send(1, 3, 2), poll('1 [[0 1]]'), shortened];
    expect(await check(...sends, poll('1 [[2 3]]'))).toMatch(/^unknown\n.*only 1 of its 2/);
    expect(await check(...sends, poll('1 [[2 1]]'))).toMatch(/^false\ninconsistent-offsets/);
  });

  test('an unreadable transaction affects every log that it sends to', async () => {
    const both: Operation = ['txn', '[[:send 1 1] [:send 2 5]]'];
    expect(await check(send(1, 1, 0), both, poll('2 [[0 5]]'))).toMatch(/^unknown/);
  });

  test('a message may be sent again if at most one of its sends did not fail', async () => {
    const failed = send(1, 1, 0, 'fail');
    const ok = send(1, 1, 0);
    expect(await check(failed, ok, poll('1 [[0 1]]'))).toMatch(/^true/);
    expect(await check(ok, failed, poll('1 [[0 1]]'))).toMatch(/^true/);
    expect(await check(failed, failed, poll('1 [[0 1]]'))).toMatch(/^false\nG1a/);
    expect(await check(failed, poll('1 [[0 1]]'), ok)).toMatch(/^false\nG1c-realtime/);
    expect(await check(failed, ok, poll('1 [[0 1] [1 1]]'))).toMatch(/^false\nduplicate/);
    expect(await check(send(1, 1, 0, 'info'), ok, poll('1 [[0 1]]'))).toMatch(/^unknown/);
  });
});

describe('transactions', () => {
  const check = (...operations: Operation[]): Promise<string> =>
    checkText(asEdn(operations), { request: { consistencyModels: ['serializable'] } });
  const writes: Operation[] = [
    ['txn', '[[:w :a 1] [:w :b 1]]'],
    ['txn', '[[:w :a 2] [:w :b 2]]'],
  ];
  const read = (b: number): Operation => [
    'txn',
    '[[:r :a nil] [:r :b nil]]',
    `[[:r :a 2] [:r :b ${b}]]`,
  ];

  test.each<[string, Operation, mayWrite: boolean]>([
    ['an unknown operation', ['compact', 'nil'], true],
    ['an indeterminate unknown operation', ['compact', 'nil', 'nil', 'info'], true],
    ['a failed unknown operation', ['compact', 'nil', 'nil', 'fail'], false],
    ['an unknown micro-operation', ['txn', '[[:decrement :b 1]]'], true],
    ['an unknown micro-operation on another key', ['txn', '[[:decrement :c 1]]'], false],
    ['a micro-operation without a key', ['txn', '[[:flush]]'], true],
    ['a transaction that is not a list', ['txn', ':flush'], true],
    ['a read without results', ['txn', '[[:r :b nil]]', ':timeout'], false],
    ['a write without results', ['txn', '[[:w :b 3]]', ':timeout'], false],
    ['a shortened transaction', ['txn', '[[:r :b nil] [:w :b 3]]', '[[:r :b 9]]'], false],
    ['a result for another key', ['txn', '[[:r :b nil]]', '[[:r :a 9]]'], false],
  ])('%s hides only the reads that it may explain', async (_, unreadable, mayWrite) => {
    const invalid = /^false\nnot-read-atomic/;
    expect(await check(...writes, read(1), unreadable)).toMatch(invalid);
    expect(await check(...writes, unreadable, read(1))).toMatch(mayWrite ? /^unknown/ : invalid);
    expect(await check(...writes, read(2), unreadable)).toMatch(/^unknown/);
  });

  test('a transaction without results may or may not have committed', async () => {
    const doubtful: Operation = ['txn', '[[:w :b 3]]', ':timeout'];
    const readB = (b: string): Operation => ['txn', '[[:r :b nil]]', `[[:r :b ${b}]]`];
    for (const b of ['nil', '3'])
      expect(await checkText(asEdn([doubtful, readB(b)]))).toMatch(/^unknown/);
  });

  test.each([
    ['[[:r :c nil]]', 'with only 1 of its 2 micro-operations'],
    ['[]', 'with only 0 of its 2 micro-operations'],
    ['[[:r :c nil] [:w :c 3] [:r :c 3]]', 'with 3 micro-operations, although it invoked 2'],
    ['[[:r :c nil] [:w :d 3]]', 'with ["w","d",3] in place of ["w","c",3]'],
    [':timeout', 'with "timeout" instead of its micro-operations'],
  ])('names what is wrong with the completion %s', async (completed, problem) => {
    const malformed: Operation = ['txn', '[[:r :c nil] [:w :c 3]]', completed];
    const readC: Operation = ['txn', '[[:r :c nil]]', '[[:r :c 3]]'];
    for (const options of [{}, { model: 'multi-register' }]) {
      expect(await checkText(asEdn([malformed, readC]), options)).toContain(
        `unknown\nThe transaction of process 0 completed at event 1 ${problem}.`,
      );
      expect(await checkText(asEdn([malformed, ...writes, read(1)]), options)).toMatch(/^false/);
    }
  });

  test('an unknown operation may explain a concurrent read', async () => {
    const lines = asEdn([...writes, read(1), ['compact', 'nil']]).split('\n');
    const text = [0, 1, 2, 3, 4, 6, 5, 7].map((i) => lines[i]).join('\n');
    expect(await checkText(text)).toMatch(/^unknown/);
  });

  test('a malformed list read hides no anomaly of a later read of its key', async () => {
    const readX = (list: string): Operation => ['txn', '[[:r :x nil]]', `[[:r :x ${list}]]`];
    expect(await check(['txn', '[[:append :x 1]]'], readX(':oops'), readX('[1 1]'))).toMatch(
      /^false\nduplicate-elements/,
    );
  });
});
