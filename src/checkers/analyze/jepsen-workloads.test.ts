/** Checks histories in the form in which Jepsen's workloads record them. */
import { describe, expect, test } from 'vitest';
import { checkText, rows } from './external.case.ts';

/** An operation as its process, name and argument, and the value, type and extra fields of its completion. */
type Operation = readonly [number, string, string, string?, string?, string?];

/** Formats sequential operations as EDN. */
function edn(...operations: readonly Operation[]): string {
  return operations
    .flatMap(([process, f, argument, result = argument, type = 'ok', more = '']) => [
      `{:process ${process}, :type :invoke, :f :${f}, :value ${argument}}\n`,
      `{:process ${process}, :type :${type}, :f :${f}, :value ${result} ${more}}\n`,
    ])
    .join('');
}

describe('bank', () => {
  const transfer: Operation = [0, 'transfer', '{:from 1, :to 2, :amount 4}'];
  const read = (balances: string): Operation => [1, 'read', 'nil', balances];

  test('requires the total amount that was given', async () => {
    const text = edn(transfer, read('{1 6, 2 3}'), read('{1 2, 2 7}'));
    expect(await checkText(text)).toMatch(/^true/);
    expect(await checkText(text, { request: { totalAmount: 9 } })).toMatch(/^true/);
    expect(await checkText(text, { request: { totalAmount: 10 } })).toContain(
      'a total of 9 instead of 10.',
    );
  });

  test('allows negative balances on request', async () => {
    const text = edn(transfer, read('{1 -4, 2 4}'), read('{1 -4, 2 4}'));
    expect(await checkText(text)).toContain('negative-balance');
    expect(await checkText(text, { request: { allowNegativeBalances: true } })).toMatch(/^true/);
  });

  test('lets a read omit an account, or add one that a transfer names', async () => {
    const reads = (...balances: readonly string[]): Promise<string> =>
      checkText(edn(transfer, ...balances.map(read)));
    expect(await reads('{1 4, 2 5}', '{2 9}')).toMatch(/^true/);
    expect(await reads('{1 9}', '{1 5, 2 4}')).toMatch(/^true/);
    expect(await reads('{1 4, 2 5}', '{2 5}')).toMatch(/^false\nwrong-total/);
    expect(await reads('{1 9}', '{1 5, 2 5}')).toMatch(/^false\nwrong-total/);
    expect(await reads('{nil 4, 2 5}', '{1 4, 2 5}')).toMatch(/^false\nwrong-accounts/);
    expect(await reads('{1 9}', '{1 5, 4 4}')).toMatch(/^false\nwrong-accounts/);
  });

  test('adds fractional balances without reporting rounding errors', async () => {
    const first = edn(read('{1 0.3, 2 0.0}'), transfer);
    expect(await checkText(first + edn(read('{1 0.1, 2 0.2}')))).toMatch(/^true/);
    expect(await checkText(first + edn(read('{1 0.1, 2 0.19}')))).toMatch(/^false\nwrong-total/);
  });

  test('checks final reads', async () => {
    const first = edn(read('{1 6, 2 3}'), transfer);
    expect(await checkText(first + edn([1, 'final-read', 'nil', '{1 2, 2 3}']))).toMatch(/^false/);
  });

  test('takes the total from the first read that has balances', async () => {
    const text = edn(read('{1 nil, 2 3}'), transfer, read('{1 6, 2 3}'), read('{1 2, 2 3}'));
    expect(await checkText(text)).toContain(
      '5 instead of 9, the total of the first read (event 4)',
    );
  });
});

describe('queue', () => {
  const enqueue = (element: number): Operation => [0, 'enqueue', `${element}`];
  const dequeue = (element: number): Operation => [1, 'dequeue', 'nil', `${element}`];
  const empty: Operation = [1, 'dequeue', 'nil', 'nil', 'fail', ':error :empty'];
  const timedOut: Operation = [2, 'dequeue', 'nil', 'nil', 'fail', ':error :timeout'];
  const FINAL = { assumptions: { 'final-reads': 'yes' } };
  const drain = (...inner: readonly Operation[]): string =>
    `{:process 1, :type :invoke, :f :drain, :value nil}\n${edn(...inner)}{:process 1, :type :ok, :f :drain, :value :exhausted}`;

  test.each<[Operation]>([
    [empty],
    [[1, 'dequeue', 'nil', 'nil', 'fail', ':error :exhausted']],
    [[1, 'dequeue', 'nil', ':exhausted', 'fail']],
  ])('treats a dequeue that failed as empty as an observation (%#)', async (found) => {
    expect(await checkText(edn(enqueue(5), enqueue(6), dequeue(5), found))).toMatch(
      /^false\nlost enqueue 6.*taken as a drain/,
    );
    const lost = edn(enqueue(5), dequeue(5), enqueue(6), found);
    expect(await checkText(lost)).toMatch(/^unknown\n.*final-reads=yes/);
    expect(await checkText(lost, FINAL)).toMatch(/^false\nlost enqueue 6/);
    expect(await checkText(lost, { model: 'queue' })).toMatch(/^false/);
    const complete = edn(enqueue(5), dequeue(5), found);
    expect(await checkText(complete)).toMatch(/^true/);
    expect(await checkText(complete, { model: 'queue' })).toMatch(/^true/);
  });

  test('concludes nothing from an empty dequeue while a delivery may be unacknowledged', async () => {
    const redelivered = edn(enqueue(5), timedOut, empty, dequeue(5));
    expect(await checkText(redelivered)).toMatch(/^true/);
    expect(await checkText(redelivered, { model: 'queue' })).toMatch(/^true/);
    expect(await checkText(edn(enqueue(5), timedOut, empty))).toMatch(/^true/);
    expect(await checkText(edn(enqueue(5), enqueue(6), timedOut, empty), FINAL)).toMatch(/^false/);
    const crashed: Operation = [2, 'dequeue', 'nil', 'nil', 'info'];
    expect(await checkText(edn(enqueue(5), crashed, [1, 'dequeue', 'nil'], dequeue(5)))).toMatch(
      /^true/,
    );
  });

  test('reports the elements that are missing after a drain', async () => {
    const before = edn(enqueue(5), enqueue(6), timedOut);
    expect(await checkText(before + drain(dequeue(6), empty))).toMatch(/^false\nlost enqueue 5/);
    expect(await checkText(before + edn([1, 'drain', 'nil', '[6]']))).toMatch(/^false\nlost/);
    expect(await checkText(before + drain(dequeue(6), dequeue(5), empty))).toMatch(/^true/);
  });

  test("understands the drains of Jepsen's Disque and RabbitMQ tests", async () => {
    const before = edn(enqueue(5), enqueue(6));
    const disque = (...elements: readonly number[]): string =>
      drain(...elements.map(dequeue), [1, 'dequeue', 'nil', 'nil', 'fail']);
    const rabbit = (...elements: readonly number[]): string =>
      `${edn(...elements.map(dequeue)).replaceAll(':invoke, :f :dequeue', ':invoke, :f :drain')}{:process 1, :type :ok, :f :drain, :value :exhausted}`;
    const implicit = (...elements: readonly number[]): string => drain(...elements.map(dequeue));
    for (const form of [disque, rabbit, implicit]) {
      expect(await checkText(before + form(6))).toMatch(/^false\nlost enqueue 5/);
      expect(await checkText(before + form(6, 5))).toMatch(/^true/);
    }
    expect(await checkText(before + disque(5, 6), { model: 'queue' })).toMatch(/^true/);
  });

  test.each([
    [':retries-exhausted', true],
    ['"Pool exhausted"', true],
    ['"Empty reply from server"', true],
    [':queue-empty', false],
    ['"The queue is empty."', false],
    ['[:empty "jobs"]', false],
    ['{:type :empty, :queue "jobs"}', false],
    ['[:timeout "empty"]', true],
  ])('decides whether the error %s is about the queue', async (error, isValid) => {
    const failed: Operation = [1, 'dequeue', 'nil', 'nil', 'fail', `:error ${error}`];
    const verdict = await checkText(edn(enqueue(5), enqueue(6), dequeue(5), failed), FINAL);
    expect(verdict.split('\n')[0]).toBe(`${isValid}`);
  });

  test('reads the type of an error that is a JSON object', async () => {
    const text = (type: string): string =>
      rows([
        { process: 0, type: 'invoke', f: 'enqueue', value: 5 },
        { process: 0, type: 'ok', f: 'enqueue', value: 5 },
        { process: 0, type: 'invoke', f: 'dequeue', value: null },
        { process: 0, type: 'fail', f: 'dequeue', value: null, error: { type, queue: 'jobs' } },
      ]);
    expect(await checkText(text('empty'), FINAL)).toMatch(/^false\nlost/);
    expect(await checkText(text('pool-exhausted'))).toMatch(/^unknown/);
  });

  test('is unknown if elements remain and no drain completed', async () => {
    const before = edn(enqueue(5), enqueue(6));
    const crashed = (...inner: readonly Operation[]): string =>
      drain(...inner).replace(':ok, :f :drain', ':info, :f :drain');
    for (const ending of [
      edn(dequeue(5), [1, 'drain', 'nil', 'nil', 'info']),
      edn(dequeue(5), [1, 'drain', 'nil', 'nil', 'fail']),
      crashed(dequeue(5)),
      drain(dequeue(5), [1, 'dequeue', 'nil', ':timeout', 'fail']),
    ])
      expect(await checkText(before + ending)).toMatch(/^unknown\n.*1 element never left/);
    expect(await checkText(before + crashed(dequeue(6), dequeue(5)))).toMatch(/^true/);
  });

  test('accepts the element of a failed enqueue only on request', async () => {
    const text = (drained: string): string =>
      edn([0, 'enqueue', '5', '5', 'fail'], enqueue(6), [1, 'drain', 'nil', drained]);
    const request = { allowFailedEnqueues: true };
    expect(await checkText(text('[5 6]'))).toMatch(/^false\nunexpected .*--allow-failed-enqueues/);
    expect(await checkText(text('[5 6]'), { request })).toMatch(/^true/);
    expect(await checkText(text('[6]'), { request })).toMatch(/^true/);
    expect(await checkText(text('[5 5 6]'), { request })).toMatch(/^false\nduplicate/);
  });

  test('does not let a later failure explain an empty dequeue', async () => {
    expect(await checkText(edn(enqueue(5), empty, timedOut))).toMatch(/^unknown\n.*never left/);
    expect(await checkText(edn(enqueue(5), empty, timedOut, empty))).toMatch(
      /^unknown\n.*never left/,
    );
  });

  test('requires an element as often as it was acknowledged', async () => {
    const history = (drained: string): string =>
      edn(enqueue(5), enqueue(5), [1, 'drain', 'nil', drained]);
    expect(await checkText(history('[5]'))).toMatch(/^false\nlost .*dequeued only 1 time/);
    expect(await checkText(history('[5 5]'))).toMatch(/^true/);
  });

  test('lets an indeterminate dequeue explain an element missing after a drain only on request', async () => {
    const crashed: Operation = [2, 'dequeue', 'nil', 'nil', 'info'];
    const history = (drained: string): string =>
      edn(enqueue(5), enqueue(6), crashed, [1, 'drain', 'nil', drained]);
    const request = { lossyDequeues: true };
    expect(await checkText(history('[6]'))).toMatch(/^false\nlost .*--lossy-dequeues/);
    expect(await checkText(history('[6]'), { request })).toMatch(/^true/);
    expect(await checkText(history('[]'), { request })).toMatch(/^false\nlost/);
  });

  test('is unknown if a crashed drain may have removed the missing elements', async () => {
    const text = edn(
      enqueue(5),
      enqueue(6),
      [2, 'drain', 'nil', 'nil', 'info'],
      [1, 'drain', 'nil', '[]'],
    );
    expect(await checkText(text)).toMatch(/^unknown\n.*2 elements never left the queue/);
  });
});

test.each(['try-lock', 'try-acquire', 'acquire'])(
  '%s has not acquired the lock if it returns false',
  async (f) => {
    const twice = (result: string): string =>
      edn([0, f, 'nil', 'true'], [1, f, 'nil', result], [0, 'release', 'nil']);
    expect(await checkText(twice('false'))).toMatch(/^true/);
    expect(await checkText(twice('true'))).toMatch(/^false/);
  },
);

test('an unsupported operation on one key does not hide an anomaly on another', async () => {
  const history = (read: number): string =>
    edn(
      [0, 'expire', '[2 10]'],
      [0, 'write', '[1 3]'],
      [0, 'write', '[1 4]'],
      [1, 'read', '[1 nil]', `[1 ${read}]`],
    );
  expect(await checkText(history(3))).toMatch(/^false/);
  expect(await checkText(history(4))).toMatch(/^rejected: no built-in model supports/);
});

describe('sets and counters', () => {
  const read = (value: string): Operation => [1, 'read', 'nil', value];

  test.each([
    ['[1]', '--checker set-full'],
    ['1', '--checker counter'],
  ])('a read of nil after %s may or may not be a result', async (value, advice) => {
    const text = edn(read('nil'), [0, 'add', '1'], read(value));
    expect(await checkText(text)).toMatch(/^true/);
    expect(await checkText(text)).not.toContain(advice);
    const stale = await checkText(text + edn(read('nil')));
    expect(stale).toMatch(/^unknown\n.*invalid with .*--nil-read unset/);
    expect(stale).toContain(advice);
  });

  test.each(['set', 'set-full'])('%s is unknown if one key was never read', async (checker) => {
    const text = (type: string): string =>
      edn(
        [0, 'add', '[0 7]'],
        [0, 'add', '[1 7]'],
        [1, 'read', '[0 nil]', '[0 [7]]'],
        [1, 'read', '[1 nil]', '[1 [7]]', type],
      );
    const request = { checkers: [checker] };
    expect(await checkText(text('ok'), { request })).toMatch(/^true/);
    expect(await checkText(text('fail'), { request })).toMatch(/^unknown\n.*no read of key 1/);
  });
});

test('does not pass a lock whose fencing tokens are not checked', async () => {
  const lock = (f: string): Operation => [0, f, 'nil', '{:client "n1", :fence 1}'];
  expect(await checkText(edn(lock('acquire'), lock('release')))).toContain(
    'such as fencing tokens, were not interpreted',
  );
});

describe('kafka', () => {
  const send = (offset: number, message: number, type = 'ok'): Operation => [
    0,
    'txn',
    `[[:send 7 ${message}]]`,
    `[[:send 7 [${offset} ${message}]]]`,
    type,
  ];
  const poll = (entries: string, more = ''): Operation => [
    1,
    'poll',
    '[[:poll]]',
    `[[:poll {7 [${entries}]}]]`,
    'ok',
    more,
  ];
  const sends = [send(0, 10), send(2, 11), send(4, 12)];
  const all = poll('[0 10] [2 11] [4 12]');

  test('accepts transactions, crashes and debugging operations', async () => {
    const text = edn(
      [1, 'assign', '[7]'],
      send(0, 10),
      [1, 'txn', '[[:poll] [:send 7 11]]', '[[:poll {7 [[0 10]]}] [:send 7 [2 11]]]'],
      send(3, 12, 'fail'),
      [2, 'crash', 'nil', 'nil', 'info'],
      [3, 'debug-topic-partitions', '[7]', '{:leader "n1"}'],
      poll('[2 11]'),
    );
    expect(await checkText(text)).toMatch(/^true\n.*checked with kafka/);
    expect(await checkText(text, { request: { checkers: ['kafka', 'stats'] } })).toBe('true');
  });

  test('reports a poll of an aborted message', async () => {
    expect(await checkText(edn(send(0, 10, 'fail'), poll('[0 10]')))).toMatch(
      /^false\nG1a poll \(event 2\) returned 10 from log 7/,
    );
  });

  test('lets a consumer jump only if it subscribed, was rebalanced or sought the beginning', async () => {
    const again = poll('[0 10]');
    expect(await checkText(edn(...sends, all, again))).toContain('nonmonotonic-poll');
    expect(await checkText(edn([1, 'subscribe', '[7]'], ...sends, all, again))).toMatch(/^true/);
    const seek = edn([1, 'assign', '[7]']).replaceAll('[7]', '[7] :seek-to-beginning? true');
    expect(await checkText(edn(...sends, all) + seek + edn(again))).toMatch(/^true/);
    const skipping = (more: string): string =>
      edn([1, 'subscribe', '[7]'], ...sends, all, poll('[0 10] [4 12]', more));
    expect(await checkText(skipping(''))).toContain('int-poll-skip');
    expect(await checkText(skipping(':rebalance-log [{:type :revoked, :keys [7]}]'))).toMatch(
      /^true/,
    );
  });

  test('does not call a message lost if an unreadable poll may have returned it', async () => {
    expect(await checkText(edn(...sends, poll('"garbled"'), poll('[4 12]')))).toMatch(/^unknown/);
    expect(await checkText(edn(...sends, poll('"garbled"'), poll('[4 11]')))).toMatch(
      /^false\ninconsistent-offsets/,
    );
  });

  test('reads JSON, in which the keys of a poll are strings', async () => {
    const text = rows([
      { process: 0, type: 'invoke', f: 'send', value: [['send', 7, 10]] },
      { process: 0, type: 'ok', f: 'send', value: [['send', 7, [0, 10]]] },
      { process: 0, type: 'invoke', f: 'poll', value: [['poll']] },
      { process: 0, type: 'ok', f: 'poll', value: [['poll', { 7: [[0, 10]] }]] },
    ]);
    expect(await checkText(text)).toMatch(/^true/);
  });
});

describe('watch', () => {
  const writes = [3, 4, 5].map((value): Operation => [0, 'write', `${value}`]);
  const watch = (process: number, revision: number, log: string, f = 'watch'): Operation => [
    process,
    f,
    'nil',
    `{:revision ${revision}, :log [${log}]}`,
  ];

  test('joins the logs of a watcher and compares them with those of the others', async () => {
    const second = (log: string): string =>
      edn(...writes, watch(1, 2, '3'), watch(2, 4, log), watch(1, 4, '4 5', 'final-watch'));
    expect(await checkText(second('3 4 5'))).toMatch(/^true/);
    expect(await checkText(second('3 5'))).toMatch(/^false\ndifferent-event/);
    expect(await checkText(second('3 4'))).toMatch(/^false\nlost-event/);
  });

  test('reports a value that every watcher missed at the start, or received before its write', async () => {
    expect(await checkText(edn(...writes, watch(1, 4, '4 5')))).toMatch(
      /^false\nlost-event write 3/,
    );
    expect(await checkText(edn(watch(1, 2, '3'), ...writes))).toMatch(
      /^false\nunexpected .*before write 3/,
    );
  });

  test('is unknown if the final watches did not converge', async () => {
    const text = edn(
      ...writes,
      watch(1, 4, '3 4 5', 'final-watch'),
      watch(2, 3, '3 4', 'final-watch'),
    );
    expect(await checkText(text)).toMatch(/^unknown\n.*different revisions \(4, 3\)/);
    const crashed: Operation = [2, 'final-watch', 'nil', 'nil', 'info'];
    expect(
      await checkText(
        edn(...writes, watch(1, 4, '3 4 5', 'final-watch'), watch(2, 2, '3'), crashed),
      ),
    ).toMatch(/^unknown\n.*\(4, 2\)/);
  });

  test('reports a revision that went backwards', async () => {
    const failed: Operation = [
      1,
      'watch',
      'nil',
      'nil',
      'fail',
      ':error [:nonmonotonic-watch "2 after 4"]',
    ];
    expect(await checkText(edn(...writes, watch(1, 4, '3 4 5'), failed))).toMatch(
      /^false\ndisordered-event/,
    );
  });
});

test('monotonic: a key must not go back to a lower value', async () => {
  const history = (read: string): string =>
    edn(
      [0, 'inc', '3', '{3 0}'],
      [0, 'inc', '3', '{3 1}'],
      [0, 'inc', '4', '{}'],
      [1, 'read', '{3 nil, 4 nil}', read],
    );
  expect(await checkText(history('{3 1, 4 -1}'))).toMatch(/^true/);
  expect(await checkText(history('{3 0, 4 0}'))).toMatch(
    /^false\nnonmonotonic inc \(event 2\) completed before read/,
  );
});

test('monotonic: is recognized by its reads if no increment succeeded', async () => {
  const read = (values: string): Operation => [1, 'read', '{3 nil}', values];
  const text = edn([0, 'inc', '3', '3', 'info'], read('{3 -1}'), read('{3 0}'));
  expect(await checkText(text)).toMatch(/^true\n.*checked with monotonic/);
});

test('does not mistake a counter with timestamps for a set', async () => {
  const text = edn([0, 'inc', 'nil', '["t1" 0]'], [1, 'read', 'nil', '["t2" 1]']);
  expect(await checkText(text)).toMatch(/^rejected: its additions return lists/);
});
