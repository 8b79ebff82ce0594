/** Workloads by their operations alone: queues, counters and locks, as their tests call them. */
import { describe, expect, test } from 'vitest';
import { judged } from './brought.case.ts';

type Event = readonly [number, string, string, string, string?];

const edn = (...events: readonly Event[]): string =>
  events
    .map(
      ([process, type, f, value, more = '']) =>
        `{:process ${process}, :type :${type}, :f :${f}, :value ${value}${more}}`,
    )
    .join('\n');

/** Both events of an operation. */
const done = (process: number, f: string, given: string, said = given): readonly Event[] => [
  [process, 'invoke', f, given],
  [process, 'ok', f, said],
];

describe('a queue of which nobody said whether it keeps the order', () => {
  const put = [...done(0, 'enqueue', '1'), ...done(0, 'enqueue', '2')];
  const take = (element: string): readonly Event[] => done(1, 'dequeue', 'nil', element);

  test('is valid if it does', async () => {
    expect(await judged(edn(...put, ...take('1'), ...take('2')))).toMatch(/^true/);
  });

  test('is unknown if the search ends early, and nobody says that it keeps the order', async () => {
    const text = edn(...put, ...take('1'), ...take('2'));
    const said = await judged(text, { request: { limits: { steps: 0 }, algorithm: 'wgl' } });
    expect(said).toMatch(/^unknown/);
    expect(said).toContain('model: queue (nobody said whether it keeps the order');
  });

  test('is invalid if elements come out twice', async () => {
    expect(await judged(edn(...put, ...take('1'), ...take('1')))).toMatch(/^false/);
  });

  test('is asked about if the answer depends on it', async () => {
    const said = await judged(edn(...put, ...take('2'), ...take('1')));
    expect(said).toContain('in another order than they were put in');
    expect(await judged(edn(...put, ...take('2')), { model: 'unordered-queue' })).toMatch(/^true/);
  });

  test('that is drained has to give back all elements', async () => {
    expect(await judged(edn(...put, ...done(1, 'drain', 'nil', '[2 1]')))).toMatch(/^true/);
    expect(await judged(edn(...put, ...done(1, 'drain', 'nil', '[2]')))).toMatch(/^false/);
  });
});

describe('a counter', () => {
  const steps = [
    ...done(0, 'increment', 'nil'),
    ...done(0, 'increment', '3'),
    ...done(0, 'decrement', 'nil'),
  ];

  test('goes up and down by one where nothing else is said', async () => {
    expect(await judged(edn(...steps, ...done(1, 'read', 'nil', '3')))).toMatch(/^true/);
    expect(await judged(edn(...steps, ...done(1, 'read', 'nil', '4')))).toMatch(
      /^false\n.*none in which it returned 4\. All of them leave 3\./,
    );
  });

  test('may answer with its value', async () => {
    expect(await judged(edn(...steps, ...done(1, 'inc', 'nil', '4')))).toMatch(/^true/);
    expect(await judged(edn(...steps, ...done(1, 'inc', 'nil', '5')))).toMatch(/^false/);
  });
});

test('a lock that two hold', async () => {
  const lock = (process: number): readonly Event[] => done(process, 'lock', 'nil');
  expect(await judged(edn(...lock(0), ...lock(1)))).toMatch(
    /^false\n.*All of them leave the lock taken\./,
  );
  expect(await judged(edn(...lock(0), ...done(0, 'unlock', 'nil'), ...lock(1)))).toMatch(/^true/);
});

test("Maelstrom's echo: the answer is what was asked", async () => {
  const told = (answer: string): string =>
    edn(
      ...done(0, 'echo', '"Please echo 5"', `{:type "echo_ok", :echo "${answer}", :in_reply_to 1}`),
    );
  expect(await judged(told('Please echo 5'))).toMatch(/^true/);
  expect(await judged(told('Please echo 6'))).toMatch(
    /^false\nwrong-echo echo "Please echo 5" .* was answered with "Please echo 6"/,
  );
});

test("registers with the versions that Jepsen's tests of etcd record", async () => {
  const told = (version: number, value: number): string =>
    edn(
      ...done(0, 'write', '[7 [nil 3]]', '[7 [1 3]]'),
      ...done(0, 'cas', '[7 [nil [3 4]]]', '[7 [2 [3 4]]]'),
      ...done(1, 'read', '[7 [nil nil]]', `[7 [${version} ${value}]]`),
    );
  expect(await judged(told(2, 4))).toMatch(/^true/);
  expect(await judged(told(1, 3))).toMatch(/^false\n.*returned 3/);
});
