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

  test('an unreadable transaction affects every log that it sends to', async () => {
    const both: Operation = ['txn', '[[:send 1 1] [:send 2 5]]'];
    expect(await check(send(1, 1, 0), both, poll('2 [[0 5]]'))).toMatch(/^unknown/);
  });

  test('a message may be sent again if at most one of its sends did not fail', async () => {
    const [failed, ok] = [send(1, 1, 0, 'fail'), send(1, 1, 0)];
    expect(await check(failed, ok, poll('1 [[0 1]]'))).toMatch(/^true/);
    expect(await check(ok, failed, poll('1 [[0 1]]'))).toMatch(/^true/);
    expect(await check(failed, failed, poll('1 [[0 1]]'))).toMatch(/^false\nG1a/);
    expect(await check(failed, poll('1 [[0 1]]'), ok)).toMatch(/^false\nG1c-realtime/);
    expect(await check(failed, ok, poll('1 [[0 1] [1 1]]'))).toMatch(/^false\nduplicate/);
    expect(await check(send(1, 1, 0, 'info'), ok, poll('1 [[0 1]]'))).toMatch(/^unknown/);
  });
});
