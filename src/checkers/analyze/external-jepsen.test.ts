/** Tests Jepsen and Elle histories: every file of a run, transactions, and workload-specific values. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { locate } from '../../history/store.ts';
import { dir, checkText } from './external.case.ts';

describe('transactions in the formats of Elle users', () => {
  const skew = [
    [
      ['[:r :x nil] [:append :y 1]', '[:r :x []] [:append :y 1]'],
      ['[:r :y nil] [:append :x 1]', '[:r :y []] [:append :x 1]'],
    ],
  ].flat();
  const serializable = { request: { consistencyModels: ['serializable'] } };
  const event = (type: string, value: string, more = ''): string =>
    `{:type :${type}, ${more}:value [${value}]}`;

  test('pairs completions by content when :f and :process are missing', async () => {
    const invoked = skew.map(([options = '']) => event('invoke', options));
    const ended = skew.map(([, result = '']) => event('ok', result));
    expect(await checkText([...invoked, ...ended].join('\n'), serializable)).toMatch(
      /^false\nG2-item/,
    );
  });

  test('accepts completions without invocations', async () => {
    const result = await checkText(
      `[${skew.map(([, end = '']) => event('ok', end)).join(' ')}]`,
      serializable,
    );
    expect(result).toMatch(/^false\nG2-item/);
    expect(result).toContain('2 transactions without invocations');
  });

  test('finds a history inside a code snippet', async () => {
    const events = skew.map(([options = '', end = ''], i) => [
      event('invoke', options, `:process ${i}, `),
      event('ok', end, `:process ${i}, `),
    ]);
    const text = [
      "(require '[elle.list-append :as a])",
      `(def h (h/history [${events.flat().join('\n')}]))`,
      '(pprint (a/check {:consistency-models [:serializable]} h))',
    ].join('\n');
    expect(await checkText(text, serializable)).toMatch(/^false\nG2-item/);
  });

  test('finds a history inside a larger map', async () => {
    const events = skew.flatMap(([options = '', end = ''], i) => [
      event('invoke', options, `:process ${i}, `),
      event('ok', end, `:process ${i}, `),
    ]);
    const text = `{:test {:name "skew"}\n:history [${events.join('\n')}]\n:analysis {:valid? false}}`;
    expect(await checkText(text, serializable)).toMatch(/^false\nG2-item/);
  });

  test('accepts registers with an initial value and unabbreviated read and write names', async () => {
    const text = ['invoke', 'ok']
      .map((type) =>
        event(type, `[:read :x ${type === 'ok' ? 0 : 'nil'}]`, ':process 0, :f :txn, '),
      )
      .concat(['invoke', 'ok'].map((type) => event(type, '[:write :x 1]', ':process 0, :f :txn, ')))
      .join('\n');
    expect(await checkText(text)).toMatch(/^false\ngarbage-read/);
    expect(await checkText(text, { request: { initial: 0 } })).toMatch(/^true/);
    expect(await checkText(text, { initials: { x: 0 } })).toMatch(/^true/);
    expect(await checkText(text, { initials: { y: 0 } })).toContain('the history has no key "y"');
  });

  test.each([{ request: { initial: 0 } }, { initials: { x: 0 } }])(
    'treats the initial value of a register as its oldest version: %j',
    async (encoded) => {
      const text = ['[:w :x 1]', '[:r :x 1] [:w :y 1]', '[:r :y 1] [:r :x 0]']
        .map((result) => event('ok', result))
        .join('\n');
      const request = { ...encoded.request, ...serializable.request };
      expect(await checkText(text, { ...encoded, request })).toMatch(/^false\nG-single-item/);
    },
  );

  test('checks registers with duplicate writes as a single object', async () => {
    const encoded = (seen: number): string =>
      [`[:r :x ${seen}] [:w :y 2]`, '[:w :x 2]', '[:w :x 2] [:r :y 2]']
        .flatMap((result) => ['invoke', 'ok'].map((type) => event(type, result, ':process 0, ')))
        .join('\n');
    expect(await checkText(encoded(0))).toMatch(/^unknown\n.*--model multi-register/);
    const options = { model: 'multi-register', request: { initial: 0 } };
    expect(await checkText(encoded(0), options)).toMatch(/^true/);
    expect(await checkText(encoded(1), options)).toMatch(/^false/);
  });
});

describe('gives the same verdict for every file that Jepsen writes for a run', () => {
  type Event = readonly [process: string, type: string, f: string, value: string, error?: string];
  const setup = '2026-03-03 10:00:00,000{GMT}\tINFO\t[main] jepsen.core: Running test\n'.repeat(
    100,
  );
  const buildFiles = (events: readonly Event[]): Record<string, string> => {
    const encoded = events.map(
      ([process, type, f, value, error]) =>
        `${process}\t:${type}\t:${f}\t${value}${error === undefined ? '' : `\t${error}`}`,
    );
    return {
      'history.edn': events
        .map(
          ([process, type, f, value, error]) =>
            `{:process ${process}, :type :${type}, :f :${f}, :value ${value}${error === undefined ? '' : `, :error ${error}`}}`,
        )
        .join('\n'),
      'history.txt': encoded.join('\n'),
      'numbered.txt': encoded.map((line, i) => `    ${i + 1}\t${line}`).join('\n'),
      'saved.csv': encoded.map((line) => line.replaceAll('\t', ';')).join('\r\n'),
      'jepsen.log':
        setup +
        encoded
          .map(
            (line) => `2026-03-03 10:00:01,000{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ${line}`,
          )
          .join('\n'),
    };
  };
  const files = buildFiles([
    ['0', 'invoke', 'write', '8'],
    ['0', 'fail', 'write', '8', ':timeout'],
    ['1', 'invoke', 'read', 'nil'],
    ['1', 'ok', 'read', '8'],
  ]);
  test.each(Object.entries(files))('%s', async (name, text) => {
    const result = await checkText(text, {}, name);
    expect(result).toMatch(/^false\n.*returned 8, but write 8 by process 0 failed/);
    expect(result).toContain('1 failure reports a timeout: treated as failed');
    expect(await checkText(text, { timedOut: 'unknown' }, name)).toMatch(/^true/);
  });

  const silent = buildFiles([
    ['0', 'invoke', 'write', '8'],
    ['0', 'ok', 'write', '8'],
    ...['8', 'nil'].flatMap((seen): Event[] => [
      ['1', 'invoke', 'read', 'nil'],
      ['1', 'ok', 'read', seen],
    ]),
  ]);
  test.each(Object.entries(silent))('may ignore a read of nil: %s', async (name, text) => {
    expect(await checkText(text, {}, name)).toMatch(/^unknown\n.*valid with --nil-read any/);
    const result = await checkText(text, { request: { nilRead: 'any' } }, name);
    expect(result).toMatch(/^true/);
    expect(result).toContain('nil-read: any (1 read of nil is ignored)');
  });

  test('accepts a run directory, its symbolic links and its test file', async () => {
    const run = join(dir, 'store', 'register', '20260303T100000.000Z');
    mkdirSync(run, { recursive: true });
    writeFileSync(join(run, 'test.jepsen'), Buffer.from([0, 1]));
    const find = async (path: string): Promise<string> => (await locate(path, dir)).history;
    await expect(find(join(run, 'test.jepsen'))).rejects.toThrow(/only Jepsen can read/);
    writeFileSync(join(run, 'history.edn'), files['history.edn'] ?? '');
    symlinkSync(run, join(dir, 'store', 'latest'));
    for (const path of [
      run,
      join(run, 'test.jepsen'),
      join(dir, 'store', 'latest'),
      join(dir, 'store'),
    ])
      expect(await find(path)).toMatch(/history\.edn$/);
  });
});

describe('workload-specific values', () => {
  const lines = (...events: readonly (readonly [number, string, string, string])[]): string =>
    events
      .map(([p, type, f, v]) => `{:process ${p}, :type :${type}, :f :${f}, :value ${v}}`)
      .join('\n');

  test('accepts a cas written as [key old new]', async () => {
    const text = lines(
      [0, 'invoke', 'write', '[1 1]'],
      [0, 'ok', 'write', '[1 1]'],
      [0, 'invoke', 'cas', '[1 1 2]'],
      [0, 'ok', 'cas', '[1 1 2]'],
      [0, 'invoke', 'read', '[1 nil]'],
      [0, 'ok', 'read', '[1 1]'],
    );
    expect(await checkText(text)).toMatch(/^false\n.*returned 1/);
    expect(await checkText(text.replace(/1\]\}$/, '2]}'))).toMatch(/^true/);
  });

  test('accepts dequeues performed by a drain', async () => {
    const text = lines(
      [0, 'invoke', 'enqueue', '1'],
      [0, 'ok', 'enqueue', '1'],
      [0, 'invoke', 'drain', 'nil'],
      [0, 'invoke', 'dequeue', 'nil'],
      [0, 'ok', 'dequeue', '1'],
      [0, 'ok', 'drain', ':exhausted'],
    );
    const request = { checkers: ['total-queue'] };
    expect(await checkText(text, { request })).toMatch(/^true/);
    expect(
      await checkText(
        text.replace(
          ':value 1}\n{:process 0, :type :ok, :f :drain',
          ':value 2}\n{:process 0, :type :ok, :f :drain',
        ),
        { request },
      ),
    ).toMatch(/^false/);
  });

  test('distinguishes 64-bit IDs', async () => {
    const text = (last: number): string =>
      JSON.stringify(
        [0, 1].flatMap((i) => [
          { process: 0, type: 'invoke', f: 'generate', value: null },
          { process: 0, type: 'ok', f: 'generate', value: `#${i === 0 ? 7 : last}` },
        ]),
      ).replaceAll(/"#(\d)"/g, '115292150460684697$1');
    expect(await checkText(text(8))).toMatch(/^true/);
    expect(await checkText(text(7))).toMatch(/^false/);
  });
});

test('does not treat account reads without transfers as registers or as evidence', async () => {
  const reads = [
    '{:process 0, :type :invoke, :f :read, :value nil, :time 1, :index 0}',
    '{:process 0, :type :ok, :f :read, :value {0 10, 1 10, 2 10}, :time 2, :index 1}',
  ];
  const result = await checkText(reads.join('\n'));
  expect(result).toMatch(/^unknown/);
  expect(result).not.toContain('write as add');
});
