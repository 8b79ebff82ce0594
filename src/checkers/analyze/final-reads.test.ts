/** Something is missing only if a successful operation should have returned it, whichever checker applies. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { type Random, random } from '../../base/random.ts';
import { checkText, rows } from './external.case.ts';

interface Operation {
  readonly process: number | 'nemesis';
  readonly f: string;
  readonly value: unknown;
  readonly result?: unknown;
  /** `open` leaves the operation without a completion. */
  readonly type?: 'ok' | 'fail' | 'info' | 'open';
  readonly fields?: object;
  /** The seconds that pass before the operation. */
  readonly pause?: number;
}

/** A run of a correct system whose reads may lag. With `loses`, the system drops its last update instead. */
type Workload = (
  r: Random,
  loses: boolean,
) => { readonly load: readonly Operation[]; readonly finals: readonly Operation[] };

const FINAL = { 'final?': true };

function format(operations: readonly Operation[]): string {
  let nowNs = 0;
  const tick = (seconds = 0): number => (nowNs += 1e6 + seconds * 1e9);
  return rows(
    operations.flatMap(({ value, result = value, type = 'ok', fields, pause, ...common }) => [
      { ...common, ...fields, type: 'invoke', value, time: tick(pause) },
      ...(type === 'open'
        ? []
        : [{ ...common, ...fields, type, value: type === 'ok' ? result : value, time: tick() }]),
    ]),
  );
}

/**
 * Interleaves the updates 1, 2, … with reads of earlier states, and ends with a pause and the final reads of three clients.
 * The second read contains what the first one lacks, which shows the lag.
 */
function converging(
  update: (n: number) => Omit<Operation, 'process'>,
  read: (applied: number[]) => unknown,
  fields: object = FINAL,
  lags = true,
): Workload {
  return (r, loses) => {
    const updates = Array.from({ length: r.between(2, 5) }, (_, i) => i + 1);
    const state = (length: number): unknown => read(updates.slice(0, length));
    const load = updates.flatMap((n): Operation[] => [
      { process: 0, ...update(n) },
      {
        process: 1,
        f: 'read',
        value: null,
        result: state(lags ? r.between(Number(n === 2), n - 1) : n),
      },
    ]);
    const result = state(updates.length - Number(loses));
    const finals = [2, 3, 4].map((process) => ({
      process,
      f: 'read',
      value: null,
      result,
      fields,
      pause: process === 2 ? 10 : 0,
    }));
    return { load, finals };
  };
}

const add = (value: number) => ({ f: 'add', value });
const sum = (applied: number[]): number => applied.reduce((a, b) => a + b, 0);

/** Money moves from account 1 to account 2, and a faulty system loses the last credit. */
const bank: Workload = (r, loses) => {
  const transfer = () => ({ f: 'transfer', value: { from: 1, to: 2, amount: 1 } });
  const run = converging(transfer, ({ length }) => ({ 1: 9 - length, 2: length }))(r, false);
  const finals = run.finals.map((read) => (loses ? { ...read, result: { 1: 8, 2: 0 } } : read));
  return { ...run, finals };
};

/** With `lags`, the queue appears empty while it still has elements. */
function queue(drain: 'drain' | 'dequeue', lags: boolean): Workload {
  return (r, loses) => {
    const elements = Array.from({ length: r.between(2, 5) }, (_, i) => i + 1);
    const dequeue = (result: number | null) => ({ process: 1, f: 'dequeue', value: null, result });
    const enqueues = elements.map((value) => ({ process: 0, f: 'enqueue', value }));
    const load = [...enqueues, ...(lags ? [null, 1, null] : [1]).map(dequeue)];
    const rest = elements.slice(1, loses ? -1 : undefined);
    const finals =
      drain === 'drain'
        ? [{ process: 2, f: 'drain', value: null, result: rest }]
        : [...rest, null].map((each, i) => ({ ...dequeue(each), process: 2 + i, fields: FINAL }));
    return { load, finals };
  };
}

/** A consumer lags, or starts after a message whose offset a poll committed before it timed out. */
const kafka: Workload = (r, loses) => {
  const log = Array.from({ length: r.between(3, 6) }, (_, i) => [i, 10 + i]);
  const assign = (process: number, fields = {}) => ({ process, f: 'assign', value: ['k'], fields });
  const poll = (process: number, entries: number[][]): Operation => ({
    process,
    f: 'poll',
    value: [['poll']],
    result: [['poll', entries.length === 0 ? {} : { k: entries }]],
  });
  const sends = log.map((entry) => ({
    process: 0,
    f: 'send',
    value: [['send', 'k', entry[1]]],
    result: [['send', 'k', entry]],
  }));
  const skipped = r.below(2);
  const load: Operation[] = [
    ...sends,
    ...(skipped > 0 ? [assign(1), { ...poll(1, []), type: 'info' as const }] : []),
    assign(2),
    poll(2, log.slice(skipped, r.below(log.length))),
    poll(2, []),
  ];
  const finals = [3, 4].flatMap((process) => [
    assign(process, { 'seek-to-beginning?': true }),
    poll(process, log.slice(0, loses ? -1 : undefined)),
    poll(process, []),
  ]);
  return { load, finals };
};

const watchLog: Workload = (r, loses) => {
  const values = Array.from({ length: r.between(3, 6) }, (_, i) => i + 1);
  const seen = r.below(values.length - 1);
  const watch = (f: string, process: number, revision: number, log: number[]): Operation => ({
    process,
    f,
    value: null,
    result: { revision, log },
  });
  const load = values.map((value) => ({ process: 0, f: 'write', value }));
  return {
    load: seen === 0 ? load : [...load, watch('watch', 1, seen, values.slice(0, seen))],
    finals: [
      watch('final-watch', 1, values.length, values.slice(seen + Number(loses))),
      watch('final-watch', 2, values.length, values),
    ],
  };
};

const monotonic = converging(
  (n) => ({ f: 'inc', value: 'x', result: { x: n } }),
  ({ length }) => ({ x: length }),
  FINAL,
  false,
);

/** Each workload has the checker that applies to it, and whether the importer selects that checker by itself. */
const WORKLOADS: readonly (readonly [string, string, Workload, 'inferred' | 'named'])[] = [
  ['a set', 'set', converging(add, Array.from), 'named'],
  ['a set with unmarked final reads', 'set', converging(add, Array.from, {}), 'named'],
  ['a set', 'set-full', converging(add, Array.from), 'inferred'],
  ['a set with unmarked final reads', 'set-full', converging(add, Array.from, {}), 'named'],
  ['a set without lag', 'set-full', converging(add, Array.from, FINAL, false), 'inferred'],
  ['a set without lag', 'set-full-linearizable', converging(add, Array.from, {}, false), 'named'],
  ['a set without lag', 'list-after-write', converging(add, Array.from, {}, false), 'named'],
  [
    'a broadcast',
    'set-full',
    converging((value) => ({ f: 'broadcast', value }), Array.from),
    'inferred',
  ],
  ['a counter', 'pn-counter', converging(add, sum), 'inferred'],
  ['a counter without lag', 'counter', converging(add, sum, {}, false), 'named'],
  ['a queue that lags', 'total-queue', queue('drain', true), 'inferred'],
  ['a queue', 'total-queue', queue('drain', false), 'inferred'],
  ['a queue that lags and has final dequeues', 'total-queue', queue('dequeue', true), 'inferred'],
  ['a bank', 'bank', bank, 'inferred'],
  ['a log', 'kafka', kafka, 'inferred'],
  ['a watch', 'watch-log', watchLog, 'inferred'],
  ['increments', 'monotonic', monotonic, 'inferred'],
];

/** An unknown verdict must not come from a self-check that has failed. */
const NOT_INVALID = /^(?:true|unknown(?![^]*bug in the checker))/;

describe.each(WORKLOADS)('%s, checked with %s', (name, checker, workload, selection) => {
  const named = { request: { checkers: [checker] } };
  const requests = selection === 'inferred' ? [named, {}] : [named];
  const r = random(`${name} ${checker}`);
  const draw = (loses: boolean) => Array.from({ length: cases(20, 3) }, () => workload(r, loses));

  test('is not invalid if its final reads fail, time out or never complete', async () => {
    for (const { load, finals } of draw(false))
      for (const request of requests) {
        expect(await checkText(format([...load, ...finals]), request)).toMatch(/^true/);
        for (const type of ['fail', 'info', 'open'] as const) {
          const from = r.pick([0, r.below(finals.length)]);
          const broken = finals
            .map((each, i) => (i < from || each.f === 'assign' ? each : { ...each, type }))
            .map((each, i) => (each.type === 'open' ? { ...each, process: 10 + i } : each));
          const text = format([...load, ...broken]);
          const result = await checkText(text, request);
          expect(result, text).toMatch(NOT_INVALID);
          if (request !== named) expect(result).toContain(`checked with ${checker},`);
        }
      }
  });

  test('is not invalid without them', async () => {
    for (const { load, finals } of draw(false)) {
      const text = format([...load, ...finals.slice(0, r.pick([0, r.below(finals.length)]))]);
      expect(await checkText(text, named), text).toMatch(NOT_INVALID);
    }
  });

  test('is invalid if an update is lost', async () => {
    for (const { load, finals } of draw(true))
      for (const request of requests)
        expect(await checkText(format([...load, ...finals]), request)).toMatch(/^false/);
  });
});

test.each(['set', 'set-full'])(
  '%s finds a loss although another final read failed',
  async (checker) => {
    const { load, finals } = converging(add, Array.from)(random(1), true);
    const broken = finals.map((each, i) => (i === 1 ? each : { ...each, type: 'info' as const }));
    const request = { checkers: [checker] };
    expect(await checkText(format([...load, ...broken]), { request })).toMatch(/^false\nlost/);
  },
);

test('set takes the only read of a Jepsen history as final, as Jepsen does', async () => {
  const toEdn = (f: string, argument: string, result: string): string =>
    `{:process 0, :type :invoke, :f :${f}, :value ${argument}}\n{:process 0, :type :ok, :f :${f}, :value ${result}}\n`;
  const read = toEdn('read', 'nil', '#{}');
  const text = toEdn('add', '1', '1') + read;
  const request = { checkers: ['set'] };
  expect(await checkText(text, { request })).toMatch(/^false\nlost/);
  expect(await checkText(read + text, { request })).toMatch(/^unknown/);
  expect(await checkText(text, { request: { checkers: ['set-full'] } })).toMatch(/^unknown/);
});

test('no number of unmarked reads replaces a last one that failed', async () => {
  const read: Operation = { process: 1, f: 'read', value: null, result: [] };
  const operations = [{ process: 0, ...add(1) }, ...Array<Operation>(60).fill(read)];
  const text = format([...operations, { ...read, type: 'fail' }]);
  expect(await checkText(text, { request: { checkers: ['set-full'] } })).toMatch(
    /^unknown\n.*may be stale/,
  );
});

describe.each([
  ['set', 'add', 'read', (present: number[]): unknown => present],
  ['set-full', 'add', 'read', (present: number[]): unknown => present],
  ['total-queue', 'enqueue', 'dequeue', (present: number[]): unknown => present[0] ?? null],
] as const)('%s, without operations that are marked as final,', (checker, f, readF, toResult) => {
  const update = (value: number): Operation => ({ process: 0, f, value });
  const read = (...present: number[]): Operation => ({
    process: 1,
    f: readF,
    value: null,
    result: toResult(present),
  });
  /** A set still has the elements that were read, whereas a queue does not. */
  const lacking = f === 'add' ? read(1) : read();
  const stale = [update(1), read(), read(1), update(2)];
  /** Many updates keep their mean interval short, so that only the lag of two seconds requires a longer pause. */
  const burst = Array.from({ length: 20 }, (_, i) => 10 + i);
  const slow = [
    update(1),
    { ...read(), pause: 2 },
    read(1),
    ...burst.flatMap((n) => (f === 'add' ? [update(n)] : [update(n), read(n)])),
    update(2),
  ];
  const fault = (action: string, pause = 0): Operation => ({
    process: 'nemesis',
    f: `${action}-partition`,
    value: null,
    pause,
  });
  const check = (...operations: Operation[]): Promise<string> =>
    checkText(format(operations), { request: { checkers: [checker] } });

  test.each<[string, Operation[]]>([
    ['the last read', [update(1), read()]],
    ['two reads before an update', [update(1), read(), read(), update(2)]],
  ])('does not take %s as final, although none was stale', async (_, operations) => {
    expect(await check(...operations)).toMatch(/^unknown\n.*final-reads=yes/);
  });

  test.each<[string, Operation[]]>([
    ['a read after a pause', [...stale, { ...lacking, pause: 10 }]],
    ['a read after three times the lag', [...slow, { ...lacking, pause: 6.5 }]],
    [
      'a read after a pause that follows a fault',
      [...stale, fault('start'), fault('start'), fault('stop'), { ...lacking, pause: 10 }],
    ],
    [
      'a read after a pause that follows a start of the running nodes',
      [...stale, { process: 'nemesis', f: 'start', value: 'all' }, { ...lacking, pause: 10 }],
    ],
  ])('finds a loss in %s, and states its assumption', async (_, operations) => {
    expect(await check(...operations)).toMatch(/^false\nlost .*taken as the final one/);
  });

  test.each<[string, Operation[]]>([
    ['one read before an update', [update(1), read(), update(2)]],
    ['many fast reads after a stale one', [...stale, ...Array<Operation>(60).fill(lacking)]],
    ['many reads before an update', [...stale, ...Array<Operation>(60).fill(lacking), update(3)]],
    ['a read within three times the lag', [...slow, { ...lacking, pause: 5.5 }]],
    [
      'a read within three times the lag of another key',
      [
        ...slow.slice(0, 3).map((each) => ({ ...each, fields: { key: 'a' } })),
        ...[update(2), { ...read(), pause: 5.5 }].map((each) => ({
          ...each,
          fields: { key: 'b' },
        })),
      ],
    ],
    ['a read during a fault', [...stale, fault('start'), { ...lacking, pause: 10 }]],
    ['a read right after a fault', [...stale, fault('start'), fault('stop', 10), lacking]],
    [
      'a read at the pace of a slow test',
      [...stale, lacking].map((each) => ({ ...each, pause: 2 })),
    ],
  ])('finds no loss in %s, unless the user assumes that it is final', async (_, operations) => {
    expect(await check(...operations)).toMatch(
      /^unknown\n.*may be stale.*--assume final-reads=yes/,
    );
    const options = { request: { checkers: [checker] }, assumptions: { 'final-reads': 'yes' } };
    expect(await checkText(format(operations), options)).toMatch(
      /^false\nlost .*assumed to be final/,
    );
  });
});

test('a broadcast whose final reads are unmarked can still show a loss', async () => {
  const workload = converging((value) => ({ f: 'broadcast', value }), Array.from, {});
  const { load, finals } = workload(random(1), true);
  expect(await checkText(format([...load, ...finals]))).toMatch(/^false\nlost/);
  expect(await checkText(format(load))).toMatch(/^unknown/);
});

describe('a final poll', () => {
  const send = {
    process: 0,
    f: 'send',
    value: [['send', '3', 1]],
    result: [['send', '3', [0, 1]]],
  };
  const seek = { process: 1, f: 'assign', value: ['3'], fields: { 'seek-to-beginning?': true } };
  const poll: Operation = { process: 1, f: 'poll', value: [['poll']], result: [['poll', {}]] };

  test('shows that a message is unseen', async () => {
    expect(await checkText(format([send, seek, poll]))).toMatch(/^false\nunseen .* final poll/);
  });

  test.each<[string, Operation[]]>([
    ['asked for another log', [send, { ...seek, value: [3] }, poll]],
    ['began before the send', [seek, poll, send]],
    ['is followed by one that failed', [send, seek, poll, { ...poll, type: 'fail' }]],
  ])('shows nothing if it %s', async (_, operations) => {
    expect(await checkText(format(operations))).toMatch(/^unknown\n.*no final poll/);
  });
});

test('a poll without a result may have returned the message that later polls skip', async () => {
  const entries = [0, 1, 2].map((offset) => [offset, 10 + offset]);
  const sends = entries.map((entry) => ({
    process: 0,
    f: 'send',
    value: [['send', 'k', entry[1]]],
    result: [['send', 'k', entry]],
  }));
  const bare: Operation = { process: 1, f: 'poll', value: [['poll']] };
  const poll = (offset: number): Operation => ({
    ...bare,
    result: [['poll', { k: [entries[offset]] }]],
  });
  expect(await checkText(format([...sends, poll(0), bare, poll(2)]))).toMatch(
    /^unknown\n.*without a recorded result.*history\.txt/,
  );
  expect(await checkText(format([bare, ...sends, poll(0), poll(2)]))).toMatch(
    /^false\n[^]*lost-write/,
  );
  expect(await checkText(format([...sends, poll(0), poll(1), poll(2), bare]))).toMatch(/^true/);
});

describe.each(['set', 'set-full'])('%s, with marked final reads,', (checker) => {
  const final = (process: number, result: number[]): Operation => ({
    process,
    f: 'read',
    value: null,
    result,
    fields: FINAL,
  });
  const check = (...reads: Operation[]): Promise<string> =>
    checkText(format([{ process: 0, ...add(1) }, ...reads]), { request: { checkers: [checker] } });

  test('requires the element of every client, and says if Jepsen does not', async () => {
    expect(await check(final(1, []), final(2, [1]))).toMatch(
      /^false\nlost .*Jepsen's checker would pass/,
    );
    expect(await check(final(2, [1]), final(1, []))).toMatch(/^false\nlost (?!.*Jepsen)/);
  });

  test('follows a client that crashes and continues as a new process', async () => {
    const crashed = [final(1, []), { ...final(1, []), type: 'info' as const }];
    expect(await check(...crashed, final(3, [1]))).toMatch(/^true/);
    expect(await check(...crashed, final(0, [1]))).toMatch(/^false/);
  });

  test('takes the last successful one of a client', async () => {
    expect(await check(final(1, []), final(1, [1]), final(2, [1]))).toMatch(/^true/);
    expect(await check(final(1, []), { ...final(1, []), type: 'fail' }, final(2, [1]))).toMatch(
      /^false/,
    );
  });
});

test('a poll that timed out excuses a skipped message only if it may have consumed it', async () => {
  const sends = [0, 1].map((offset) => ({
    process: 0,
    f: 'send',
    value: [['send', 'k', 10 + offset]],
    result: [['send', 'k', [offset, 10 + offset]]],
  }));
  const poll = { process: 1, f: 'poll', value: [['poll']], result: [['poll', { k: [[1, 11]] }]] };
  const timeout: Operation = { ...poll, process: 2, type: 'info' };
  expect(await checkText(format([timeout, ...sends, poll]))).toMatch(/^false\nlost-write/);
  expect(await checkText(format([...sends, poll, timeout]))).toMatch(/^false\nlost-write/);
  expect(await checkText(format([...sends, timeout, poll]))).toMatch(/^unknown/);
});

test('set compares the last reads of several nodes, if they are assumed to be final', async () => {
  const check = (first: number[]): Promise<string> => {
    const reads = [first, [1, 2]].map((result, i) => ({
      process: 1 + i,
      f: 'read',
      value: null,
      result,
      fields: { node: `n${1 + i}` },
    }));
    const adds = [1, 2].map((element) => ({ process: 0, ...add(element) }));
    const assumptions = { 'final-reads': 'yes' };
    return checkText(format([...adds, ...reads]), { request: { checkers: ['set'] }, assumptions });
  };
  expect(await check([1, 2])).toMatch(/^true/);
  expect(await check([1])).toMatch(/^false\nlost/);
});
