/** Names and words that may say something else: none of them decides a verdict by itself. */
import { describe, expect, test } from 'vitest';
import { events, judged, judgesBoth, operations, rows } from './brought.case.ts';

const table = (...lines: readonly string[]): string => lines.join('\n');

describe('beside what an event says', () => {
  judgesBoth({
    'numbers that each client gives': (read) => {
      const numbers = [1, 2, 3, 4, 1, 2];
      const cells = events(read).map((event, i) => [...event, numbers[i]].join(','));
      return table('client,event,op,value,seq', ...cells);
    },
    'a reply that is no answer': (read) =>
      rows(operations(read).map((one) => ({ ...one, reply: 'ACK 7' }))),
    'a result that is no answer': (read) =>
      rows(operations(read).map((one, i) => ({ ...one, result: `done in ${i} steps` }))),
    'an answer that stands in its own column': (read) =>
      table(
        'client,op,value,reply,start,end',
        '0,write,1,OK,1,2',
        '0,write,2,OK,3,4',
        `1,read,,${read},5,6`,
      ),
    'more times than two': (read) =>
      rows(operations(read).map((one) => ({ ...one, request_time: 0.5, response_time: 0.2 }))),
    'a register that is its value': (read) =>
      rows(operations(read).map((one) => ({ ...one, register: one.value }))),
    'addresses with what was written': (read) =>
      rows(
        operations(read).map(({ op, value, ...rest }) => ({
          ...rest,
          method: op === 'write' ? 'PUT' : 'GET',
          url: `http://n${value}:80/x${op === 'write' ? `?value=${value}` : ''}`,
          value,
        })),
      ),
    'addresses that say what is done': (read) =>
      rows(
        operations(read).map(({ op, value, ...rest }) => ({
          ...rest,
          method: op === 'write' ? 'POST' : 'GET',
          url: op === 'write' ? '/set' : '/get',
          value,
        })),
      ),
    'addresses with a number for each request, and who asks': (read) =>
      rows(
        operations(read).map(({ op, ...rest }, i) => ({
          ...rest,
          method: op === 'write' ? 'PUT' : 'GET',
          url: `/x?rid=${i}&client=${rest.client}${i > 1 ? '' : '&timeout=5s'}`,
        })),
      ),
    'a code of failures alone': (read) =>
      rows([
        ...operations(read).map((one) => ({ ...one, status_code: '' })),
        { client: 2, op: 'write', value: 9, start: 7, end: 8, status_code: 500 },
      ]),
    'a key that is called like a failure': (read) =>
      rows(operations(read).map((one) => ({ ...one, variable: 'error' }))),
    'a list of each node, where clients have the same numbers': (read) => {
      const [first, second, last] = operations(read).map((one) => ({ ...one, client: 0 }));
      return rows([
        { node: 'n1', operations: [first, last] },
        { node: 'n2', operations: [second] },
      ]);
    },
    'a summary behind the events of a log': (read) =>
      `began\n${rows([...operations(read), { slowest: operations(1), failed: operations(2) }])}`,
    'pairs in a text of an object over several lines': (read) =>
      `began\n${operations(read)
        .map((one) => JSON.stringify({ ...one, note: 'client=0 op=write value=7' }, null, 1))
        .join('\n')}`,
    'times without hours, client by client': (read) => {
      const minutes = ['00', 10, 20, 30, 40, 50];
      const of = (client: number, value: number, late: number): string[] =>
        minutes.map(
          (at) =>
            `${client},${at === '00' ? 'write' : 'read'},${client},${value},${at}:1${late}.0,${at}:2${late}.0`,
        );
      return table(
        'client,op,key,value,start,end',
        ...of(0, 1, 0),
        ...of(1, 2, 5),
        `1,read,1,${read},55:00.0,55:01.0`,
      );
    },
    'a message that holds JSON': (read) =>
      rows(operations(read).map((one) => ({ ...one, message: '{"took":1}' }))),
    'a message that holds JSON, among other lines': (read) =>
      `notes of the run\n${rows(operations(read).map((one) => ({ ...one, message: '{"took":1}' })))}`,
    'the name of the run': (read) =>
      JSON.stringify({
        name: 'nightly',
        operations: operations(read).map(({ client: _, ...rest }) => rest),
      }),
    'a comment at the very end': (read) => `${JSON.stringify(operations(read))} // end`,
  });

  test('a register that changes while an operation goes on is no key', async () => {
    const told = (read: number): string =>
      rows(
        events(read).map(([process, type, f, value], i) => ({
          ...{ process, type, f, value, register: i % 3 },
        })),
      );
    expect(await judged(told(1))).toMatch(/^false/);
    expect(await judged(told(2))).toMatch(/^true/);
  });

  test('addresses may name the key behind a question mark', async () => {
    const call = (method: string, url: string, value: number, start: number): object => ({
      ...{ client: start, method, url, value, start, end: start + 1 },
    });
    const told = (read: number): string =>
      rows([
        call('PUT', 'http://n1/kv?key=a&value=1', 1, 1),
        call('PUT', 'http://n2/kv?key=b&value=2', 2, 3),
        call('GET', 'http://n2/kv?quorum=true&key=a', read, 5),
      ]);
    const said = await judged(told(1));
    expect(said).toMatch(/^true/);
    expect(said).toContain('keys are the addresses with their key, and no other parameters');
    expect(await judged(told(2))).toMatch(/^false/);
  });

  test('a result is the answer where it is the value, too', async () => {
    const told = (...results: readonly number[]): string =>
      table(
        'client,op,value,result,start,end',
        '0,write,2,,1,2',
        ...results.map((result, i) => `1,read,2,${result},${2 * i + 3},${2 * i + 4}`),
      );
    for (const results of [
      [2, 2, 99],
      [99, 98, 2],
    ])
      expect(await judged(told(...results))).toMatch(/^false\n.*returned 99, but nobody/);
    expect(await judged(told(7, 8, 9))).toMatch(/^true\n[^]*--map result=FIELD/);
  });

  test('addresses that are written and read are keys', async () => {
    const call = (method: string, path: string, value: number, start: number): object => ({
      ...{ client: start, method, path, value, start, end: start + 1 },
    });
    const told = (read: number): string =>
      rows([call('PUT', '/x', 1, 1), call('PUT', '/y', 2, 3), call('GET', '/x', read, 5)]);
    expect(await judged(told(1))).toMatch(/^true/);
    expect(await judged(told(2))).toMatch(/^false/);
  });
});

describe('a write that failed', () => {
  const judgedWith = (second: object, read: number): Promise<string> => {
    const [one, two, three] = operations(read);
    return judged(rows([one, { ...two, ...second }, three].map((each) => ({ ...each }))));
  };

  test.each([
    ['state', 'done', 'failed'],
    ['status_code', 200, 500],
    ['result', 'stored', 'rpc error: code = Unavailable'],
  ])('by %s: %s or %s', async (name, good, bad) => {
    const told = (second: unknown): readonly object[] =>
      operations(1).map((one, i) => ({ ...one, [name]: i === 1 ? second : good }));
    const saved = (all: readonly object[]): string =>
      table(Object.keys(all[0] ?? {}).join(','), ...all.map((one) => Object.values(one).join(',')));
    for (const text of [rows, saved]) {
      expect(await judged(text(told(bad)))).toMatch(/^true/);
      expect(await judged(text(told(good)))).toMatch(/^false/);
    }
  });

  test.each([
    ['status_code', 'OK', 'connection error'],
    ['status_code', 200, -1],
    ['http_code', 200, 0],
    ['http_code', 200, ''],
    ['http_code', '200', '503'],
    ['status_code', 0, 14],
  ])('by a code that is none of success: %s of %s or %s', async (name, good, bad) => {
    const told = (second: unknown): string =>
      rows(operations(1).map((one, i) => ({ ...one, [name]: i === 1 ? second : good })));
    expect(await judged(told(bad))).toMatch(/^true/);
    expect(await judged(told(good))).toMatch(/^false/);
  });

  test('by a kind beside its times', async () => {
    const kinds = (kind: string): string =>
      rows(operations(1).map((one, i) => ({ ...one, kind: i === 1 ? kind : 'ok' })));
    expect(await judged(kinds('fail'))).toMatch(/^true/);
    expect(await judged(kinds('ok'))).toMatch(/^false/);
  });

  test.each(['leader changed', 'EOF', '{"code":14,"detail":"x"}'])(
    'by a message that others have not: %s',
    async (message) => {
      const said = await judgedWith({ message }, 1);
      expect(said).toMatch(/^true/);
      expect(said).toContain('1 operation with a message, which others have not');
      expect(await judgedWith({ message }, 3)).toMatch(/^false/);
    },
  );
});

test.each([
  'get key x: node n2 is not the leader',
  'read of key x: no leader',
  'key x is locked, not retried',
  'lookup n2: not found',
])('a read that failed with "%s" found nothing out', async (error) => {
  const write = { client: 0, op: 'put', key: 'x', value: 1, start: 1, end: 2 };
  const failed = { client: 1, op: 'get', key: 'x', start: 3, end: 4, error };
  const read = { client: 1, op: 'get', key: 'x', value: 1, start: 5, end: 6 };
  expect(await judged(rows([write, failed, read]))).toMatch(/^true/);
  const absent = { ...failed, error: 'get x: key not found' };
  expect(await judged(rows([write, absent, read]))).toMatch(/^false/);
  // Whoever says that it failed is taken at his word.
  expect(await judged(rows([write, { ...absent, status: 'fail' }, read]))).toMatch(/^true/);
});

test.each([
  table('client,op,value,start,end,note', '0,write,1,1,2,', '1,read,1,3,4,', '1,,,5,6,reconnected'),
  rows([...operations(2), { client: 1, note: 'reconnected', start: 7, end: 8 }]),
])('a row without an operation repeats none', async (text) => {
  expect(await judged(text)).toMatch(/^refused: .*"f" is null/);
});

test('the ends of events may leave out what was done', async () => {
  const told = (read: number): string =>
    `INFO starting\n${rows(
      events(read).map(([client, event, op, value]) => ({
        ...{ client, event, value },
        ...(event === 'invoke' && { op }),
      })),
    )}`;
  expect(await judged(told(1))).toMatch(/^false\n.*returned 1/);
  expect(await judged(told(2))).toMatch(/^true/);
});

test('reads of lists with one value each are no set, and --model says otherwise', async () => {
  const told = (...seen: readonly (readonly number[])[]): string =>
    rows([
      { process: 0, type: 'invoke', f: 'write', value: 1 },
      { process: 0, type: 'ok', f: 'write', value: 1 },
      ...seen.flatMap((value) => [
        { process: 1, type: 'invoke', f: 'read', value: null },
        { process: 1, type: 'ok', f: 'read', value },
      ]),
    ]);
  const alone = await judged(told([1]));
  expect(alone).toMatch(/^false\n.*returned \[1\], but nobody ever wrote that/);
  expect(alone).toContain('--model set');
  expect(await judged(told([1]), { model: 'set' })).toMatch(/^true/);
  expect(await judged(told([1, 2]), { model: 'register' })).toMatch(/^false\n.*returned \[1 2\]/);
});

test('a list without values is that of a set', async () => {
  const told = (last: readonly number[]): string =>
    table(
      'client,op,value,start,end',
      ...['1,get,[],1,2', '0,put,1,3,4', `1,get,${JSON.stringify(last)},5,6`],
    );
  expect(await judged(told([1]))).toMatch(/^true\n[^]*write as add .*else --model register/);
  expect(await judged(told([]))).toMatch(/^false/);
});

describe('values of two parts', () => {
  describe.each([
    ['write', 'read'],
    ['put', 'get'],
  ])('of %s and %s', (write, read) => {
    const told = (...all: readonly (readonly [op: string, value: string])[]): string =>
      table(
        'client,op,value,start,end',
        ...all.map(([op, value], i) => `0,${op},"${value}",${2 * i},${2 * i + 1}`),
      );
    const writes = [
      [write, '[1, 5]'],
      [write, '[2, 6]'],
    ] as const;

    test('are one value, or a key with its value: --independent tells', async () => {
      const text = told(...writes, [read, '[1, 5]']);
      expect(await judged(text)).toMatch(/^false\n[^]*--independent yes if they are \[key value\]/);
      expect(await judged(text, { independent: 'no' })).toMatch(/^false(?![^]*--independent)/);
      expect(await judged(text, { independent: 'yes' })).toMatch(/^true/);
      const wrong = told(...writes, [read, '[1, 6]']);
      expect(await judged(wrong, { independent: 'yes' })).toMatch(/^false\n.*returned 6/);
    });

    test('are a key with its value where one had none', async () => {
      const text = (seen: string): string => told([read, '[1, null]'], ...writes, [read, seen]);
      expect(await judged(text('[1, 5]'))).toMatch(/^true\n[^]*independent: yes/);
      expect(await judged(text('[1, 6]'))).toMatch(/^false\n.*returned 6/);
    });
  });

  test('are a key with its value where reads ask for the key, in JSON lines too', async () => {
    const lines = (read: number): string =>
      rows(
        [
          ['write', [1, 5], [1, 5]],
          ['write', [2, 6], [2, 6]],
          ['read', [1, null], [1, read]],
        ].flatMap(([f, asked, value]) => [
          { process: 0, type: 'invoke', f, value: asked },
          { process: 0, type: 'ok', f, value },
        ]),
      );
    expect(await judged(lines(5))).toMatch(/^true\n[^]*independent: yes/);
    expect(await judged(lines(6))).toMatch(/^false\n.*returned 6/);
  });
});

describe('a cas that asks for nil', () => {
  const told = (...all: readonly (readonly [number, string, string, string])[]): string =>
    all
      .map(([p, type, f, value]) => `{:process ${p}, :type :${type}, :f :${f}, :value ${value}}`)
      .join('\n');

  test('replaces nil, and asks for no version', async () => {
    const both = ([0, 1] as const).flatMap((p) =>
      (['invoke', 'ok'] as const).map((type) => [p, type, 'cas', `[nil ${p + 1}]`] as const),
    );
    expect(await judged(told(...both))).toMatch(/^false\n.*both replaced the value nil/);
  });

  test('says no more than a read of nil, if nothing else was done', async () => {
    const first = [
      [0, 'invoke', 'cas', '[nil 3]'],
      [0, 'ok', 'cas', '[nil 3]'],
    ] as const;
    expect(await judged(told(...first))).toMatch(/^unknown\n.*saw more than nil/);
    expect(await judged(told(...first), { request: { nilRead: 'unset' } })).toMatch(/^true/);
    const more = [
      [1, 'invoke', 'read', 'nil'],
      [1, 'ok', 'read', '3'],
    ] as const;
    expect(await judged(told(...first, ...more))).toMatch(/^true/);
  });

  test('cannot have replaced something else', async () => {
    const text = told([0, 'invoke', 'cas', '[nil 3]'], [0, 'ok', 'cas', '[1 3]']);
    expect(await judged(text)).toMatch(/^refused: .* what is written is the same in both/);
  });
});

/** `Zoë` is written, then `x` if `twice`; then it is read in its other Unicode form. */
const zoe = (twice: boolean): readonly (readonly [string, string])[] => [
  ['write', 'Zoë'.normalize('NFC')],
  ...(twice ? [['write', 'x'] as const] : []),
  ['read', 'Zoë'.normalize('NFD')],
];
const FORMS: Readonly<Record<string, (twice: boolean) => string>> = {
  table: (twice) =>
    table(
      'process,f,value,start,end',
      ...zoe(twice).map(([f, v], i) => `0,${f},${v},${2 * i},${2 * i + 1}`),
    ),
  EDN: (twice) =>
    zoe(twice)
      .flatMap(([f, v]) =>
        ['invoke', 'ok'].map(
          (type) =>
            `{:process 0 :type :${type} :f :${f} :value ${f === 'read' && type === 'invoke' ? 'nil' : `"${v}"`}}`,
        ),
      )
      .join('\n'),
  'our own': (twice) =>
    rows([
      { hermes: 1 },
      ...zoe(twice).flatMap(([f, value]) =>
        ['invoke', 'ok'].map((type) => ({
          process: 0,
          type,
          f,
          key: 'k',
          value: f === 'read' && type === 'invoke' ? null : value,
        })),
      ),
    ]),
};

test.each(Object.entries(FORMS))(
  'two Unicode forms of a text are one value: %s',
  async (_, form) => {
    expect(await judged(form(false))).toMatch(/^true[^]*another Unicode form/);
    expect(await judged(form(true))).toMatch(/^false[^]*had ended[^]*another Unicode form/);
  },
);
