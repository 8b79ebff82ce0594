/** Runs `hermes check` as a process to test that it uses all the files of a run, and assumes nothing that they do not show. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { edn, rows } from '../src/checkers/analyze/external.case.ts';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const root = testDirectory();

interface Outcome {
  readonly code: number | null;
  readonly text: string;
}

/** Writes the files to a new directory. In the arguments of the returned function, `./` stands for it. */
function createStore(
  files: Readonly<Record<string, string>>,
): (...args: string[]) => Promise<Outcome> {
  const dir = mkdtempSync(join(root, 'store-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  return async (...args) => {
    const resolved = args.map((arg) => (arg.startsWith('./') ? join(dir, arg) : arg));
    const { code, stdout, stderr } = await start(['check', '--no-report', ...resolved]).ended;
    return { code, text: (stdout + stderr).replaceAll(/\s+/g, ' ') };
  };
}

function outcome(code: number, ...phrases: string[]): Outcome {
  const pattern = phrases.map((phrase) => `(?=.*${RegExp.escape(phrase)})`);
  return { code, text: expect.stringMatching(new RegExp(`^${pattern.join('')}`)) };
}

/** Formats events, each given as `milliseconds process type f value`, in Jepsen's three forms. A final read ends with `!`. */
function forms(...events: string[]): Record<'history.edn' | 'history.txt' | 'jepsen.log', string> {
  const parsed = events.map(
    (event) => /^(\d+) (\d) (\w+) (\w+) (.*?)(!?)$/.exec(event) as string[],
  );
  const lines = parsed.map(
    ([, , process, type, f, value]) => `${process}\t:${type}\t:${f}\t${value}\n`,
  );
  const dates = parsed.map(([, ms]) =>
    new Date(1.7e12 + Number(ms)).toISOString().replace('T', ' ').replace('.', ','),
  );
  const maps = parsed.map(
    ([, ms, process, type, f, value, mark]) =>
      `{:time ${Number(ms) * 1e6}, :type :${type}, :process ${process}, :f :${f}, :value ${value}${mark && ', :final? true'}}\n`,
  );
  return {
    'history.edn': maps.join(''),
    'history.txt': lines.join(''),
    'jepsen.log': lines
      .map((line, i) => `${dates[i]?.replace('Z', '{GMT}')}\tINFO\t[worker] jepsen.util: ${line}`)
      .join(''),
  };
}

function call(ms: number, process: number, f: string, value: string, result = value): string[] {
  const mark = result.endsWith('!') ? '!' : '';
  return [`${ms} ${process} invoke ${f} ${value}${mark}`, `${ms + 1} ${process} ok ${f} ${result}`];
}

function commandLine(options: string): string {
  return `2023-11-14 22:13:19,000{GMT}\tINFO\t[jepsen test runner] jepsen.core: Command line:\nlein run test ${options}\n`;
}

const ASSUME_FINAL = ['--assume', 'final-reads=yes'];

describe('final reads', () => {
  const lagging = [
    ...call(0, 0, 'broadcast', '1'),
    ...call(800, 1, 'read', 'nil', '[]'),
    ...call(810, 1, 'read', 'nil', '[1]'),
    ...call(820, 0, 'broadcast', '2'),
  ];

  test.each([
    [60, 2],
    [49, 18],
  ])('are not inferred from %d reads at intervals of %d ms', async (length, intervalMs) => {
    const reads = Array.from({ length }, (_, i) =>
      call(830 + i * intervalMs, 1, 'read', 'nil', '[1]'),
    );
    const check = createStore(forms(...lagging, ...reads.flat()));
    expect(await check('./')).toEqual(outcome(2, 'lacks 2', '--assume final-reads=yes'));
  });

  test('show a loss in every form, in history.txt by assumption', async () => {
    const check = createStore(forms(...lagging, ...call(10_000, 1, 'read', 'nil', '[1]!')));
    expect(await check('./history.edn')).toEqual(outcome(1, 'lost'));
    expect(await check('./jepsen.log')).toEqual(outcome(1, 'lost', '10000.000', 'after a pause'));
    expect(await check('./history.txt')).toEqual(
      outcome(2, '--assume final-reads=yes', 'history.edn in the same directory'),
    );
    expect(await check('./history.txt', ...ASSUME_FINAL)).toEqual(outcome(1, 'lost'));
  });

  test('must be complete on every replica, whichever begins last', async () => {
    const ending = (first: number, second: number): string[] => [
      ...call(0, 0, 'broadcast', '1'),
      `10000 ${first} invoke read nil!`,
      `10001 ${second} invoke read nil!`,
      '10002 0 ok read [1]!',
      '10003 1 ok read []!',
    ];
    const check = createStore(forms(...ending(1, 0)));
    expect(await check('./')).toEqual(
      outcome(1, 'final read of process 1', "Jepsen's checker would pass"),
    );
    expect(await check('./history.txt', '--assume', 'final-reads=no')).toEqual(
      outcome(0, 'stale 1'),
    );
    expect(await createStore(forms(...ending(0, 1)))('./')).toEqual(outcome(1, 'lost'));
  });

  test('are in doubt if the pause ends between concurrent reads', async () => {
    const check = createStore(
      forms(
        ...lagging,
        '3000 1 invoke read nil',
        '4000 0 invoke read nil',
        '4001 1 ok read [1]',
        '4002 0 ok read [1 2]',
      ),
    );
    expect(await check('./')).toEqual(outcome(2, 'lacks 2', '--assume final-reads=yes'));
  });

  test('of a counter are a reading in the text forms alone', async () => {
    const files = forms(
      ...call(0, 0, 'add', '3'),
      ...call(5, 1, 'read', 'nil', '0'),
      ...call(10_000, 1, 'read', 'nil', '3!'),
    );
    const check = createStore({
      ...files,
      'history.csv': files['history.txt'].replaceAll('\t', ','),
      'unmarked.edn': files['history.edn'].replaceAll(', :final? true', ''),
    });
    expect(await check('./history.edn')).toEqual(outcome(0));
    expect(await check('./unmarked.edn')).toEqual(outcome(1));
    for (const path of ['./history.txt', './jepsen.log'])
      expect(await check(path)).toEqual(
        outcome(2, '; valid with --assume final-reads=yes', 'history.edn'),
      );
    expect(await check('./history.txt', ...ASSUME_FINAL)).toEqual(outcome(0, 'pn-counter'));
    expect(await check('./history.csv')).toEqual(
      outcome(2, '; valid with --assume final-reads=yes'),
    );
  });

  test('of a counter may be made by only some of its clients', async () => {
    const run = (firstMs: number) =>
      createStore(
        forms(
          ...call(0, 0, 'add', '3'),
          ...call(firstMs, 1, 'read', 'nil', '0'),
          ...call(10_000, 2, 'read', 'nil', '3!'),
        ),
      );
    const check = run(5);
    for (const path of ['./history.txt', './jepsen.log'])
      expect(await check(path)).toEqual(outcome(2, '; valid with --assume final-reads=last'));
    expect(await check('./history.txt', '--assume', 'final-reads=last')).toEqual(outcome(0));
    expect(await run(9990)('./jepsen.log')).toEqual(outcome(1, 'wrong-sum'));
  });

  test('of a counter may precede the adds of another key', async () => {
    const check = createStore(
      forms(
        ...call(0, 0, 'add', '[1 3]'),
        ...call(10_000, 1, 'read', '[1 nil]', '[1 0]'),
        ...call(10_010, 0, 'add', '[2 3]'),
        ...call(20_000, 1, 'read', '[2 nil]', '[2 3]'),
      ),
    );
    expect(await check('./history.txt', ...ASSUME_FINAL)).toEqual(outcome(1, 'key 1: wrong-sum'));
  });
});

describe('a test directory', () => {
  const lostUpdate = forms(
    '0 0 invoke txn [[:r 1 nil] [:w 1 1]]',
    '1 1 invoke txn [[:r 1 nil] [:w 1 2]]',
    '2 0 ok txn [[:r 1 nil] [:w 1 1]]',
    '3 1 ok txn [[:r 1 nil] [:w 1 2]]',
    ...call(4, 0, 'txn', '[[:r 1 nil]]', '[[:r 1 2]]'),
  );
  const withLog = (head: string) =>
    createStore({ ...lostUpdate, 'jepsen.log': head + lostUpdate['jepsen.log'] });

  test('supplies the consistency models of the command line, unless a flag overrides them', async () => {
    const check = withLog(commandLine('-w txn-rw-register --consistency-models read-committed'));
    for (const path of ['./', './history.txt', './jepsen.log'])
      expect(await check(path)).toEqual(outcome(0, "read-committed (from the run's log"));
    const overridden = await check('./', '--expect', 'strict-serializable');
    expect(overridden).toEqual(outcome(1, 'lost-update'));
    expect(overridden.text).not.toContain('only the default');
  });

  test('prefers the test map to the command line, and names an option that is not checked', async () => {
    const test = `{:db #object[store.db$reify__1 0x1f "store.db$reify__1@1f"]
 :client
 {:state #<Atom@1f: {:a 1, ...}>,
  :expected-consistency-model :serializable},
 :availability :total
 :isolation :rc
 :expected-consistency-model :read-committed}`;
    const log = `${commandLine('--isolation rc')}INFO jepsen.core: Running test:\n${test}\n`;
    const output = await withLog(log)('./');
    expect(output).toEqual(outcome(0, 'read-committed', 'availability (total) is not checked'));
    expect(output.text).not.toContain('option isolation');
  });

  test('supplies those of hermes maelstrom test', async () => {
    const options = JSON.stringify({
      workload: 'txn-rw-register',
      consistencyModels: ['read-committed'],
    });
    const check = withLog(
      `2023-11-14 22:13:19,000{GMT}\tINFO\t[main] jepsen.core: Running test: ${options}\n`,
    );
    expect(await check('./')).toEqual(outcome(0, 'read-committed'));
  });

  test('leaves the default model otherwise, and says so', async () => {
    const note = 'strict-serializable is only the default; use --expect';
    expect(await withLog('')('./')).toEqual(outcome(1, note));
    const check = withLog(commandLine('--consistency-models=unheard-of'));
    expect(await check('./')).toEqual(outcome(1, note, 'asks for unheard-of'));
  });

  test('supplies the workload, and ignores the models if it has no transactions', async () => {
    const files = forms(
      ...call(0, 0, 'add', '1'),
      ...call(5, 1, 'read', 'nil', '[]'),
      ...call(10_000, 1, 'read', 'nil', '[1]'),
    );
    const log = commandLine('-w echo --workload g-set --consistency-models serializable');
    const check = createStore({ ...files, 'jepsen.log': log });
    expect(await check('./')).toEqual(outcome(0, "workload: g-set (from the run's log"));
    expect(await check('./', '--checker', 'linearizable')).toEqual(outcome(1));
  });

  test("supplies Maelstrom's recovery period, which suffices after any lag", async () => {
    const files = forms(
      ...call(0, 0, 'add', '1'),
      ...call(6000, 1, 'read', 'nil', '[]'),
      ...call(6500, 1, 'read', 'nil', '[1]'),
      ...call(6600, 0, 'add', '2'),
      ...call(16_610, 1, 'read', 'nil', '[1]'),
    );
    const check = createStore({ ...files, 'jepsen.log': commandLine('-w g-set') });
    expect(await check('./')).toEqual(outcome(1, 'lost'));
    expect(await createStore(files)('./', '--checker', 'set-full')).toEqual(outcome(2));
  });

  test('supplies the results of polls that history.edn omits, but only from the same run', async () => {
    const run = (result: string) =>
      forms(
        ...call(0, 0, 'send', '[[:send "a" 1]]', '[[:send "a" [0 1]]]'),
        ...call(5, 1, 'assign', '["a"]'),
        ...call(10, 1, 'poll', '[[:poll]]', result),
      );
    const bare = run('[[:poll]]')['history.edn'];
    const complete = run('[[:poll {"a" [[0 1]]}]]')['history.txt'];
    const check = (text: string) => createStore({ 'history.edn': bare, 'history.txt': text })('./');
    expect(await check(complete)).toEqual(
      outcome(0, 'the results of 1 poll were taken from history.txt'),
    );
    expect(await check(complete.replaceAll(/^1/gm, '2'))).toEqual(outcome(2, 'its events differ'));
    expect(await createStore({ 'history.edn': bare })('./')).toEqual(
      outcome(2, 'without a recorded result', 'history.txt'),
    );
  });

  test('shows the times of jepsen.log in the evidence of the fast path, even if they decrease', async () => {
    const check = createStore(
      forms(
        ...call(100, 0, 'write', '1'),
        ...call(99, 0, 'write', '2'),
        ...call(350, 1, 'read', 'nil', '1'),
      ),
    );
    expect(await check('./jepsen.log', '--verbose')).toEqual(
      outcome(1, 'fast path used', ' 250.000 read'),
    );
  });
});

describe('one file for each client', () => {
  /** Each client writes its own key, and then reads that of the other. */
  function listOperations(client: number, length = 1) {
    return Array.from({ length }, (_, i) => 100 * i + 10 * client).flatMap((start, i) => [
      { client, op: 'write', key: `k${client}`, value: i + 1, start, end: start + 5 },
      {
        client,
        op: 'read',
        key: `k${1 - client}`,
        value: i + 1,
        start: start + 50,
        end: start + 55,
      },
    ]);
  }
  const toTable = (client: number): string =>
    [
      `Client ${client}`,
      'client,op,key,value,start,end',
      ...listOperations(client).map((row) => Object.values(row).join()),
    ].join('\r\n');
  const toEvents = (client: number): string =>
    rows(
      listOperations(client).flatMap(({ op: f, key, value, start, end }, i) => [
        {
          index: 2 * i,
          process: client,
          type: 'invoke',
          f,
          key,
          value: f === 'read' ? null : value,
          time: start,
        },
        { index: 2 * i + 1, process: client, type: 'ok', f, key, value, time: end },
      ]),
    );

  test.each<[string, string, (client: number) => string]>([
    ['arrays', 'json', (client) => JSON.stringify(listOperations(client))],
    [
      'long lists in objects',
      'json',
      (client) => JSON.stringify({ history: listOperations(client, 1000) }),
    ],
    ['tables with titles', 'csv', toTable],
    ['events with their own indices', 'jsonl', toEvents],
  ])('can be joined, and is not checked alone without a flag: %s', async (_, extension, format) => {
    const a = `./a.${extension}`;
    const b = `./b.${extension}`;
    const check = createStore({ [a]: format(0), [b]: format(1) });
    expect(await check('./')).toEqual(outcome(254, '--join'));
    expect(await check(a, b)).toEqual(outcome(2, 'is valid with --join', '2 histories: 2 unknown'));
    expect(await check('./', '--join')).toEqual(outcome(0, 'on 2 keys are linearizable'));
    expect(await check(a, b, '--no-join')).toEqual(outcome(1, '2 histories: 2 invalid'));
  });

  test('does not pass if only the joined history shows the anomaly', async () => {
    const table = (...lines: string[]): string =>
      ['client,op,value,start,end', ...lines].join('\n');
    const check = createStore({
      'a.csv': table('0,write,1,1,2', '0,read,1,7,8'),
      'b.csv': table('1,write,2,3,4', '1,read,2,5,6'),
    });
    expect(await check('./a.csv', './b.csv')).toEqual(outcome(2, 'is invalid with --join'));
    expect(await check('./a.csv', './b.csv', '--join')).toEqual(outcome(1));
  });

  test('distinguishes consecutive runs from consecutive clients, whose times are dates', async () => {
    const table = (client: string, day: number, ...operations: string[]): string => {
      const date = (second: number): string => `2024-01-0${day}T00:00:0${second}.000Z`;
      const lines = operations.map((each, i) =>
        [client, each, date(2 * i), date(2 * i + 1)].join(),
      );
      return ['client,op,value,start,end', ...lines].join('\n');
    };
    const check = createStore({
      'a.csv': table('ann', 1, 'read,', 'write,1', 'read,1', 'read,1'),
      'run.csv': table('bob', 2, 'read,', 'write,2', 'read,2'),
      'later.csv': table('bob', 2, 'read,1'),
      'during.csv': table('bob', 1, 'read,', 'read,', 'read,', 'write,2', 'read,2'),
    });
    expect(await check('./a.csv', './run.csv')).toEqual(outcome(0, '2 valid', 'use --join'));
    expect(await check('./a.csv', './later.csv')).toEqual(outcome(2, 'is valid with --join'));
    expect(await check('./a.csv', './during.csv')).toEqual(outcome(2, 'is invalid with --join'));
  });

  test('qualifies the clients of files that number them separately', async () => {
    const check = createStore({
      'a.csv': 'thread,op,value,start,end\n0,put,1,1,4\n0,get,2,8,9',
      'b.csv': 'thread,start,end,op,value\n0,2,5,get,1\n0,6,7,put,2',
    });
    expect(await check('./a.csv', './b.csv')).toEqual(outcome(2, 'is valid with --join'));
    expect(await check('./', '--join')).toEqual(outcome(0));
  });

  test('keeps the verdicts of files that do not depend on each other', async () => {
    const table = (key: string, read: number): string =>
      `client,op,key,value,start,end\n0,put,${key},1,1,2\n0,get,${key},${read},3,4`;
    const check = createStore({ 'a.csv': table('x', 1), 'b.csv': table('y', 2) });
    expect(await check('./a.csv', './b.csv')).toEqual(outcome(1, '1 valid', '1 invalid'));
  });

  test('is not joined with runs that repeat its indices and clients, or without times', async () => {
    const check = createStore({
      'a.jsonl': toEvents(0),
      'again.jsonl': toEvents(0),
      'a.edn': edn('0 write 1'),
      'b.edn': edn('1 read nil -> 1'),
    });
    const separate = await check('./a.jsonl', './again.jsonl');
    expect(separate).toEqual(outcome(1, '2 invalid'));
    expect(JSON.stringify(separate)).not.toContain('--join');
    expect(await check('./a.edn', './b.edn', '--join')).toEqual(outcome(254, 'has no times'));
  });
});

test.each([
  ['neither values nor sums', '[{:job 1, :host "a"}]', undefined],
  ['nothing', '[]', undefined],
  ['other numbers', '99', undefined],
  ['written values', '5', 'write'],
  ['sums', '7', 'add'],
  ['collections', '[2 5]', 'add'],
])('proposes a mapping for reads of %s only if it fits', async (_, result, name) => {
  const check = createStore({
    'a.edn': edn('0 submit 2', '0 submit 5', `1 read nil -> ${result}`),
  });
  const { code, text } = await check('./a.edn');
  expect([code, /--map (\w+)=submit/.exec(text)?.[1]]).toEqual([254, name]);
  if (name !== undefined)
    expect(await check('./a.edn', '--map', `${name}=submit`)).toEqual(outcome(0));
});

test('does not propose dequeue for an operation that returns an element again', async () => {
  const check = createStore({
    'once.edn': edn('0 enqueue 2', '1 inspect nil -> 2'),
    'twice.edn': edn('0 enqueue 2', '1 inspect nil -> 2', '1 inspect nil -> 2'),
  });
  expect(await check('./once.edn')).toEqual(outcome(254, '--map dequeue=inspect'));
  expect((await check('./twice.edn')).text).not.toContain('--map');
});

describe('explains', () => {
  test.each([
    [
      'getset',
      7,
      7,
      'no other operation wrote that value to this key, so this one may have taken effect twice',
    ],
    ['add', 1, 2, 'requires 1 earlier update, but none had been invoked'],
  ])('a %s that took effect twice', async (f, value, result, phrase) => {
    const common = { process: 0, f, value };
    const check = createStore({
      'a.jsonl': rows([
        { ...common, type: 'invoke' },
        { ...common, type: 'ok', result },
      ]),
    });
    expect(await check('./a.jsonl')).toEqual(outcome(1, phrase));
  });

  const read = edn('0 read nil -> [1]');
  const add = edn('1 broadcast 1');
  test.each([
    ['which was never added.', edn('1 broadcast 2') + read],
    ['but add 1 (event 0) failed', add.replace(':ok', ':fail') + read],
    ['but add 1 (event 2) began only after the read had completed', read + add],
  ])('an unexpected element: %s', async (phrase, text) => {
    expect(await createStore({ 'a.edn': text })('./a.edn')).toEqual(
      outcome(1, `contains 1, ${phrase}`),
    );
  });
});
