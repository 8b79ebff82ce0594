/** Tests that queue, counter and lock workloads are inferred from their operation names. */
import { describe, expect, test } from 'vitest';
import { checkText } from './external.case.ts';

type Event = readonly [number, string, string, string, string?];

const edn = (...events: readonly Event[]): string =>
  events
    .map(
      ([process, type, f, value, more = '']) =>
        `{:process ${process}, :type :${type}, :f :${f}, :value ${value}${more}}`,
    )
    .join('\n');

/** Returns the invocation and completion of an operation. */
const done = (process: number, f: string, given: string, result = given): readonly Event[] => [
  [process, 'invoke', f, given],
  [process, 'ok', f, result],
];

describe('a queue with unspecified ordering', () => {
  const put = [...done(0, 'enqueue', '1'), ...done(0, 'enqueue', '2')];
  const take = (element: string): readonly Event[] => done(1, 'dequeue', 'nil', element);

  test('is valid if it is FIFO', async () => {
    expect(await checkText(edn(...put, ...take('1'), ...take('2')))).toMatch(/^true/);
  });

  test('is unknown if the search stops early', async () => {
    const text = edn(...put, ...take('1'), ...take('2'));
    const result = await checkText(text, { request: { limits: { steps: 0 }, algorithm: 'wgl' } });
    expect(result).toMatch(/^unknown/);
  });

  test('is invalid if an element is dequeued twice', async () => {
    expect(await checkText(edn(...put, ...take('1'), ...take('1')))).toMatch(/^false/);
  });

  test('requires --model if the verdict depends on the ordering', async () => {
    const result = await checkText(edn(...put, ...take('2'), ...take('1')));
    expect(result).toContain('invalid with --model queue; valid with --model unordered-queue');
    expect(await checkText(edn(...put, ...take('2')), { model: 'unordered-queue' })).toMatch(
      /^true/,
    );
  });

  test('must return every element when drained', async () => {
    expect(await checkText(edn(...put, ...done(1, 'drain', 'nil', '[2 1]')))).toMatch(/^true/);
    expect(await checkText(edn(...put, ...done(1, 'drain', 'nil', '[2]')))).toMatch(/^false/);
  });
});

describe('a counter', () => {
  const steps = [
    ...done(0, 'increment', 'nil'),
    ...done(0, 'increment', '3'),
    ...done(0, 'decrement', 'nil'),
  ];

  test('increments and decrements by one by default', async () => {
    expect(await checkText(edn(...steps, ...done(1, 'read', 'nil', '3')))).toMatch(/^true/);
    expect(await checkText(edn(...steps, ...done(1, 'read', 'nil', '4')))).toMatch(
      /^false\n.*returned 4, but .* allow only 3\./,
    );
  });

  test('may return its new value', async () => {
    expect(await checkText(edn(...steps, ...done(1, 'inc', 'nil', '4')))).toMatch(/^true/);
    expect(await checkText(edn(...steps, ...done(1, 'inc', 'nil', '5')))).toMatch(/^false/);
  });
});

test('detects a lock with two holders', async () => {
  const lock = (process: number): readonly Event[] => done(process, 'lock', 'nil');
  expect(await checkText(edn(...lock(0), ...lock(1)))).toMatch(
    /^false\n.*every linearization up to that point leaves the lock held\./,
  );
  expect(await checkText(edn(...lock(0), ...done(0, 'unlock', 'nil'), ...lock(1)))).toMatch(
    /^true/,
  );
});

test("checks that Maelstrom's echo response matches the request", async () => {
  const encoded = (response: string): string =>
    edn(
      ...done(
        0,
        'echo',
        '"Please echo 5"',
        `{:type "echo_ok", :echo "${response}", :in_reply_to 1}`,
      ),
    );
  expect(await checkText(encoded('Please echo 5'))).toMatch(/^true/);
  expect(await checkText(encoded('Please echo 6'))).toMatch(
    /^false\nwrong-echo echo "Please echo 5" .* returned "Please echo 6"/,
  );
});

test("accepts the versioned registers of Jepsen's etcd tests", async () => {
  const encoded = (version: number, value: number): string =>
    edn(
      ...done(0, 'write', '[7 [nil 3]]', '[7 [1 3]]'),
      ...done(0, 'cas', '[7 [nil [3 4]]]', '[7 [2 [3 4]]]'),
      ...done(1, 'read', '[7 [nil nil]]', `[7 [${version} ${value}]]`),
    );
  expect(await checkText(encoded(2, 4))).toMatch(/^true/);
  expect(await checkText(encoded(1, 3))).toMatch(/^false\n.*returned 3/);
});
