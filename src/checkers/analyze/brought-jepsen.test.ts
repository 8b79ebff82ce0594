/** Tests Jepsen and Elle histories: every file of a run, transactions, and workload-specific values. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { locate } from '../../history/store.ts';
import { dir, judged } from './brought.case.ts';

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
    const invoked = skew.map(([asked = '']) => event('invoke', asked));
    const ended = skew.map(([, said = '']) => event('ok', said));
    expect(await judged([...invoked, ...ended].join('\n'), serializable)).toMatch(
      /^false\nG2-item/,
    );
  });

  test('accepts completions without invocations', async () => {
    const said = await judged(
      `[${skew.map(([, end = '']) => event('ok', end)).join(' ')}]`,
      serializable,
    );
    expect(said).toMatch(/^false\nG2-item/);
    expect(said).toContain('2 transactions without invocations');
  });

  test('finds a history inside a code snippet', async () => {
    const events = skew.map(([asked = '', end = ''], i) => [
      event('invoke', asked, `:process ${i}, `),
      event('ok', end, `:process ${i}, `),
    ]);
    const text = [
      "(require '[elle.list-append :as a])",
      `(def h (h/history [${events.flat().join('\n')}]))`,
      '(pprint (a/check {:consistency-models [:serializable]} h))',
    ].join('\n');
    expect(await judged(text, serializable)).toMatch(/^false\nG2-item/);
  });

  test('finds a history inside a larger map', async () => {
    const events = skew.flatMap(([asked = '', end = ''], i) => [
      event('invoke', asked, `:process ${i}, `),
      event('ok', end, `:process ${i}, `),
    ]);
    const text = `{:test {:name "skew"}\n:history [${events.join('\n')}]\n:analysis {:valid? false}}`;
    expect(await judged(text, serializable)).toMatch(/^false\nG2-item/);
  });

  test('accepts registers with an initial value and unabbreviated read and write names', async () => {
    const text = ['invoke', 'ok']
      .map((type) =>
        event(type, `[:read :x ${type === 'ok' ? 0 : 'nil'}]`, ':process 0, :f :txn, '),
      )
      .concat(['invoke', 'ok'].map((type) => event(type, '[:write :x 1]', ':process 0, :f :txn, ')))
      .join('\n');
    expect(await judged(text)).toMatch(/^false\ngarbage-read/);
    expect(await judged(text, { request: { initial: 0 } })).toMatch(/^true/);
    expect(await judged(text, { initials: { x: 0 } })).toMatch(/^true/);
    expect(await judged(text, { initials: { y: 0 } })).toContain('the history has no key "y"');
  });

  test.each([{ request: { initial: 0 } }, { initials: { x: 0 } }])(
    'treats the initial value of a register as its oldest version: %j',
    async (told) => {
      const text = ['[:w :x 1]', '[:r :x 1] [:w :y 1]', '[:r :y 1] [:r :x 0]']
        .map((said) => event('ok', said))
        .join('\n');
      const request = { ...told.request, ...serializable.request };
      expect(await judged(text, { ...told, request })).toMatch(/^false\nG-single-item/);
    },
  );

  test('checks registers with duplicate writes as a single object', async () => {
    const told = (seen: number): string =>
      [`[:r :x ${seen}] [:w :y 2]`, '[:w :x 2]', '[:w :x 2] [:r :y 2]']
        .flatMap((said) => ['invoke', 'ok'].map((type) => event(type, said, ':process 0, ')))
        .join('\n');
    expect(await judged(told(0))).toMatch(/^unknown\n.*--model multi-register/);
    const asked = { model: 'multi-register', request: { initial: 0 } };
    expect(await judged(told(0), asked)).toMatch(/^true/);
    expect(await judged(told(1), asked)).toMatch(/^false/);
  });
});

describe('gives the same verdict for every file that Jepsen writes for a run', () => {
  type Event = readonly [process: string, type: string, f: string, value: string, error?: string];
  const setup = '2026-03-03 10:00:00,000{GMT}\tINFO\t[main] jepsen.core: Running test\n'.repeat(
    100,
  );
  const filesOf = (events: readonly Event[]): Record<string, string> => {
    const told = events.map(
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
      'history.txt': told.join('\n'),
      'numbered.txt': told.map((line, i) => `    ${i + 1}\t${line}`).join('\n'),
      'saved.csv': told.map((line) => line.replaceAll('\t', ';')).join('\r\n'),
      'jepsen.log':
        setup +
        told
          .map(
            (line) => `2026-03-03 10:00:01,000{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ${line}`,
          )
          .join('\n'),
    };
  };
  const files = filesOf([
    ['0', 'invoke', 'write', '8'],
    ['0', 'fail', 'write', '8', ':timeout'],
    ['1', 'invoke', 'read', 'nil'],
    ['1', 'ok', 'read', '8'],
  ]);
  test.each(Object.entries(files))('%s', async (name, text) => {
    const said = await judged(text, {}, name);
    expect(said).toMatch(/^false\n.*returned 8, but write 8 by process 0 failed/);
    expect(said).toContain('1 failure reports a timeout: treated as failed');
    expect(await judged(text, { timedOut: 'unknown' }, name)).toMatch(/^true/);
  });

  const silent = filesOf([
    ['0', 'invoke', 'write', '8'],
    ['0', 'ok', 'write', '8'],
    ...['8', 'nil'].flatMap((seen): Event[] => [
      ['1', 'invoke', 'read', 'nil'],
      ['1', 'ok', 'read', seen],
    ]),
  ]);
  test.each(Object.entries(silent))('ignores a read of nil: %s', async (name, text) => {
    const said = await judged(text, {}, name);
    expect(said).toMatch(/^true/);
    expect(said).toContain('nil-read: any (1 read of nil is ignored)');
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
    expect(await judged(text)).toMatch(/^false\n.*returned 1/);
    expect(await judged(text.replace(/1\]\}$/, '2]}'))).toMatch(/^true/);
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
    expect(await judged(text, { request })).toMatch(/^true/);
    expect(
      await judged(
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
    expect(await judged(text(8))).toMatch(/^true/);
    expect(await judged(text(7))).toMatch(/^false/);
  });
});

test('does not treat account reads without transfers as registers or as evidence', async () => {
  const reads = [
    '{:process 0, :type :invoke, :f :read, :value nil, :time 1, :index 0}',
    '{:process 0, :type :ok, :f :read, :value {0 10, 1 10, 2 10}, :time 2, :index 1}',
  ];
  const said = await judged(reads.join('\n'));
  expect(said).toMatch(/^unknown/);
  expect(said).not.toContain('write as add');
});
