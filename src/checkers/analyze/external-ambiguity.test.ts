/** Tests ambiguous field names and values, none of which may decide a verdict on its own. */
import { describe, expect, test } from 'vitest';
import { events, checkText, testFormats, operations, rows } from './external.case.ts';

const table = (...lines: readonly string[]): string => lines.join('\n');

describe('additional event fields', () => {
  testFormats({
    'per-client sequence numbers': (read) => {
      const numbers = [1, 2, 3, 4, 1, 2];
      const cells = events(read).map((event, i) => [...event, numbers[i]].join(','));
      return table('client,event,op,value,seq', ...cells);
    },
    'a reply field that is not a result': (read) =>
      rows(operations(read).map((one) => ({ ...one, reply: 'ACK 7' }))),
    'a read result in a separate column': (read) =>
      table(
        'client,op,value,reply,start,end',
        '0,write,1,OK,1,2',
        '0,write,2,OK,3,4',
        `1,read,,${read},5,6`,
      ),
    'more than two timestamps': (read) =>
      rows(operations(read).map((one) => ({ ...one, request_time: 0.5, response_time: 0.2 }))),
    'a register field that holds the value': (read) =>
      rows(operations(read).map((one) => ({ ...one, register: one.value }))),
    'URLs that contain the written value': (read) =>
      rows(
        operations(read).map(({ op, value, ...rest }) => ({
          ...rest,
          method: op === 'write' ? 'PUT' : 'GET',
          url: `http://n${value}:80/x${op === 'write' ? `?value=${value}` : ''}`,
          value,
        })),
      ),
    'URLs that name the operation': (read) =>
      rows(
        operations(read).map(({ op, value, ...rest }) => ({
          ...rest,
          method: op === 'write' ? 'POST' : 'GET',
          url: op === 'write' ? '/set' : '/get',
          value,
        })),
      ),
    'URLs with a request id and a client id': (read) =>
      rows(
        operations(read).map(({ op, ...rest }, i) => ({
          ...rest,
          method: op === 'write' ? 'PUT' : 'GET',
          url: `/x?rid=${i}&client=${rest.client}${i > 1 ? '' : '&timeout=5s'}`,
        })),
      ),
    'a code that only failures have': (read) =>
      rows([
        ...operations(read).map((one) => ({ ...one, status_code: '' })),
        { client: 2, op: 'write', value: 9, start: 7, end: 8, status_code: 500 },
      ]),
    'a key whose name resembles a failure': (read) =>
      rows(operations(read).map((one) => ({ ...one, variable: 'error' }))),
    'per-node lists that reuse client ids': (read) => {
      const [first, second, last] = operations(read).map((one) => ({ ...one, client: 0 }));
      return rows([
        { node: 'n1', operations: [first, last] },
        { node: 'n2', operations: [second] },
      ]);
    },
    'a summary after the events of a log': (read) =>
      `began\n${rows([...operations(read), { slowest: operations(1), failed: operations(2) }])}`,
    'pairs in a string of a multi-line object': (read) =>
      `began\n${operations(read)
        .map((one) => JSON.stringify({ ...one, note: 'client=0 op=write value=7' }, null, 1))
        .join('\n')}`,
    'times without hours, grouped by client': (read) => {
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
    'a message that contains JSON': (read) =>
      rows(operations(read).map((one) => ({ ...one, message: '{"took":1}' }))),
    'a message that contains JSON, among other lines': (read) =>
      `notes of the run\n${rows(operations(read).map((one) => ({ ...one, message: '{"took":1}' })))}`,
    'the name of the run': (read) =>
      JSON.stringify({
        name: 'nightly',
        operations: operations(read).map(({ client: _, ...rest }) => rest),
      }),
    'a comment at the very end': (read) => `${JSON.stringify(operations(read))} // end`,
  });

  test('does not treat a field that changes during an operation as the key', async () => {
    const toRows = (read: number): string =>
      rows(
        events(read).map(([process, type, f, value], i) => ({
          process,
          type,
          f,
          value,
          register: i % 3,
        })),
      );
    expect(await checkText(toRows(1))).toMatch(/^false/);
    expect(await checkText(toRows(2))).toMatch(/^true/);
  });

  test('reads the key from the query string of a URL', async () => {
    const call = (method: string, url: string, value: number, start: number): object => ({
      client: start,
      method,
      url,
      value,
      start,
      end: start + 1,
    });
    const toRows = (read: number): string =>
      rows([
        call('PUT', 'http://n1/kv?key=a&value=1', 1, 1),
        call('PUT', 'http://n2/kv?key=b&value=2', 2, 3),
        call('GET', 'http://n2/kv?quorum=true&key=a', read, 5),
      ]);
    const output = await checkText(toRows(1));
    expect(output).toMatch(/^true/);
    expect(output).toContain('each key is a URL with only the query parameters key');
    expect(await checkText(toRows(2))).toMatch(/^false/);
  });

  test('has two readings if both the value and the result of reads hold written values', async () => {
    const toRows = (...results: readonly number[]): string =>
      table(
        'client,op,value,result,start,end',
        '0,write,2,,1,2',
        ...results.map((result, i) => `1,read,2,${result},${2 * i + 3},${2 * i + 4}`),
      );
    for (const results of [
      [2, 2, 99],
      [99, 98, 2],
    ]) {
      expect(await checkText(toRows(...results))).toMatch(/^unknown[^]*read:response=value/);
      const assumptions = { 'read:response': 'result' };
      expect(await checkText(toRows(...results), { assumptions })).toMatch(
        /^false\n.*returned 99, but that value was never/,
      );
    }
    expect(await checkText(toRows(7, 8, 9))).toMatch(/^true\n[^]*--map result=FIELD/);
  });

  test('treats addresses that are written and read as keys', async () => {
    const call = (method: string, path: string, value: number, start: number): object => ({
      client: start,
      method,
      path,
      value,
      start,
      end: start + 1,
    });
    const toRows = (read: number): string =>
      rows([call('PUT', '/x', 1, 1), call('PUT', '/y', 2, 3), call('GET', '/x', read, 5)]);
    expect(await checkText(toRows(1))).toMatch(/^true/);
    expect(await checkText(toRows(2))).toMatch(/^false/);
  });
});

describe('detecting failed writes', () => {
  const checkWith = (second: object, read: number): Promise<string> => {
    const [one, two, three] = operations(read);
    return checkText(rows([one, { ...two, ...second }, three].map((each) => ({ ...each }))));
  };

  test.each([
    ['state', 'done', 'failed'],
    ['status_code', 200, 500],
    ['result', 'stored', 'rpc error: code = Unavailable'],
  ])('uses the field %s with values %s and %s', async (name, good, bad) => {
    const toRows = (second: unknown): readonly object[] =>
      operations(1).map((one, i) => ({ ...one, [name]: i === 1 ? second : good }));
    const saved = (all: readonly object[]): string =>
      table(Object.keys(all[0] ?? {}).join(','), ...all.map((one) => Object.values(one).join(',')));
    for (const text of [rows, saved]) {
      expect(await checkText(text(toRows(bad)))).toMatch(/^true/);
      expect(await checkText(text(toRows(good)))).toMatch(/^false/);
    }
  });

  test.each([
    ['status_code', 'OK', 'connection error'],
    ['status_code', 200, -1],
    ['http_code', 200, 0],
    ['http_code', 200, ''],
    ['http_code', '200', '503'],
    ['status_code', 0, 14],
  ])('uses a non-success code: %s with values %s and %s', async (name, good, bad) => {
    const toRows = (second: unknown): string =>
      rows(operations(1).map((one, i) => ({ ...one, [name]: i === 1 ? second : good })));
    expect(await checkText(toRows(bad))).toMatch(/^true/);
    expect(await checkText(toRows(good))).toMatch(/^false/);
  });

  test.each([
    [499, true],
    [408, true],
    [403, false],
  ])('a write with the status %i may have taken effect: %s', async (status, verdict) => {
    const text = rows(operations(2).map((one, i) => ({ ...one, status: i === 1 ? status : 200 })));
    expect(await checkText(text)).toMatch(new RegExp(`^${verdict}`));
  });

  test('uses a type field in a row with start and end times', async () => {
    const kinds = (kind: string): string =>
      rows(operations(1).map((one, i) => ({ ...one, kind: i === 1 ? kind : 'ok' })));
    expect(await checkText(kinds('fail'))).toMatch(/^true/);
    expect(await checkText(kinds('ok'))).toMatch(/^false/);
  });

  test.each(['leader changed', 'EOF', '{"code":14,"detail":"x"}'])(
    'uses a message that other rows lack: %s',
    async (message) => {
      const output = await checkWith({ message }, 1);
      expect(output).toMatch(/^true/);
      expect(output).toContain('1 operation with a message that others lack');
      expect(await checkWith({ message }, 3)).toMatch(/^false/);
    },
  );
});

test.each([
  'get key x: node n2 is not the leader',
  'read of key x: no leader',
  'key x is locked, not retried',
  'lookup n2: not found',
])('ignores a read that failed with "%s"', async (error) => {
  const write = { client: 0, op: 'put', key: 'x', value: 1, start: 1, end: 2 };
  const failed = { client: 1, op: 'get', key: 'x', start: 3, end: 4, error };
  const read = { client: 1, op: 'get', key: 'x', value: 1, start: 5, end: 6 };
  expect(await checkText(rows([write, failed, read]))).toMatch(/^true/);
  const absent = { ...failed, error: 'get x: key not found' };
  expect(await checkText(rows([write, absent, read]))).toMatch(/^false/);
  // The status and the error contradict each other.
  expect(await checkText(rows([write, { ...absent, status: 'fail' }, read]))).toMatch(/^unknown/);
});

test.each([
  table('client,op,value,start,end,note', '0,write,1,1,2,', '1,read,1,3,4,', '1,,,5,6,reconnected'),
  rows([...operations(2), { client: 1, note: 'reconnected', start: 7, end: 8 }]),
])('does not fill in a missing operation name from the previous row', async (text) => {
  expect(await checkText(text)).toMatch(/^rejected: .*"f" is null/);
});

test('accepts completions that omit the operation name', async () => {
  const toRows = (read: number): string =>
    `INFO starting\n${rows(
      events(read).map(([client, event, op, value]) => ({
        client,
        event,
        value,
        ...(event === 'invoke' && { op }),
      })),
    )}`;
  expect(await checkText(toRows(1))).toMatch(/^false\n.*returned 1/);
  expect(await checkText(toRows(2))).toMatch(/^true/);
});

test('does not infer a set from reads of single-element lists unless --model specifies it', async () => {
  const toRows = (...seen: readonly (readonly number[])[]): string =>
    rows([
      { process: 0, type: 'invoke', f: 'write', value: 1 },
      { process: 0, type: 'ok', f: 'write', value: 1 },
      ...seen.flatMap((value) => [
        { process: 1, type: 'invoke', f: 'read', value: null },
        { process: 1, type: 'ok', f: 'read', value },
      ]),
    ]);
  const alone = await checkText(toRows([1]));
  expect(alone).toMatch(/^false\n.*returned \[1\], but that value was never written/);
  expect(alone).toContain('--model set');
  expect(await checkText(toRows([1]), { model: 'set' })).toMatch(/^true/);
  expect(await checkText(toRows([1, 2]), { model: 'register' })).toMatch(
    /^false\n.*returned \[1 2\]/,
  );
});

test('treats an empty list as a read of a set', async () => {
  const toRows = (last: readonly number[]): string =>
    table(
      'client,op,value,start,end',
      '1,get,[],1,2',
      '0,put,1,3,4',
      `1,get,${JSON.stringify(last)},5,6`,
    );
  expect(await checkText(toRows([1]))).toMatch(
    /^true\n[^]*write as add .*override with --model register/,
  );
  expect(await checkText(toRows([]), { assumptions: { 'final-reads': 'yes' } })).toMatch(/^false/);
});

describe('two-element values', () => {
  describe.each([
    ['write', 'read'],
    ['put', 'get'],
  ])('with parts %s and %s', (write, read) => {
    const toRows = (...all: readonly (readonly [op: string, value: string])[]): string =>
      table(
        'client,op,value,start,end',
        ...all.map(([op, value], i) => `0,${op},"${value}",${2 * i},${2 * i + 1}`),
      );
    const writes = [
      [write, '[1, 5]'],
      [write, '[2, 6]'],
    ] as const;

    test('uses --independent to choose between a single value and a key-value tuple', async () => {
      const text = toRows(...writes, [read, '[1, 5]']);
      expect(await checkText(text)).toMatch(
        /^unknown\n.*invalid with --independent no; valid with --independent yes/,
      );
      expect(await checkText(text, { independent: 'no' })).toMatch(/^false(?![^]*--independent)/);
      expect(await checkText(text, { independent: 'yes' })).toMatch(/^true/);
      const wrong = toRows(...writes, [read, '[1, 6]']);
      expect(await checkText(wrong, { independent: 'yes' })).toMatch(/^false\n.*returned 6/);
    });

    test('treats them as key-value tuples if one has no value', async () => {
      const text = (seen: string): string => toRows([read, '[1, null]'], ...writes, [read, seen]);
      expect(await checkText(text('[1, 5]'))).toMatch(/^true\n[^]*independent: yes/);
      expect(await checkText(text('[1, 6]'))).toMatch(/^false\n.*returned 6/);
    });
  });

  test('treats them as key-value tuples if reads specify the key, including in JSON Lines', async () => {
    const lines = (read: number): string =>
      rows(
        [
          ['write', [1, 5], [1, 5]],
          ['write', [2, 6], [2, 6]],
          ['read', [1, null], [1, read]],
        ].flatMap(([f, invoked, value]) => [
          { process: 0, type: 'invoke', f, value: invoked },
          { process: 0, type: 'ok', f, value },
        ]),
      );
    expect(await checkText(lines(5))).toMatch(/^true\n[^]*independent: yes/);
    expect(await checkText(lines(6))).toMatch(/^false\n.*returned 6/);
  });
});

describe('a cas that expects nil', () => {
  const toRows = (...all: readonly (readonly [number, string, string, string])[]): string =>
    all
      .map(([p, type, f, value]) => `{:process ${p}, :type :${type}, :f :${f}, :value ${value}}`)
      .join('\n');

  test('replaces nil and does not expect a version', async () => {
    const both = ([0, 1] as const).flatMap((p) =>
      (['invoke', 'ok'] as const).map((type) => [p, type, 'cas', `[nil ${p + 1}]`] as const),
    );
    expect(await checkText(toRows(...both))).toMatch(/^false\n.*both replaced the value nil/);
  });

  test('is equivalent to a read of nil if there are no other operations', async () => {
    const first = [
      [0, 'invoke', 'cas', '[nil 3]'],
      [0, 'ok', 'cas', '[nil 3]'],
    ] as const;
    expect(await checkText(toRows(...first))).toMatch(/^unknown\n.*observed anything but nil/);
    expect(await checkText(toRows(...first), { request: { nilRead: 'unset' } })).toMatch(/^true/);
    const more = [
      [1, 'invoke', 'read', 'nil'],
      [1, 'ok', 'read', '3'],
    ] as const;
    expect(await checkText(toRows(...first, ...more))).toMatch(/^true/);
  });

  test('cannot replace a non-nil value', async () => {
    const text = toRows([0, 'invoke', 'cas', '[nil 3]'], [0, 'ok', 'cas', '[1 3]']);
    expect(await checkText(text)).toMatch(
      /^rejected: .* the written value must be the same in both/,
    );
  });
});

/** Writes `Zoë`, then `x` if `twice` is set, and then reads `Zoë` in a different Unicode normalization form. */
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
  'treats two Unicode normalization forms as the same value: %s',
  async (_, form) => {
    expect(await checkText(form(false))).toMatch(/^true[^]*different Unicode normalization form/);
    expect(await checkText(form(true))).toMatch(
      /^false[^]*completed[^]*different Unicode normalization form/,
    );
  },
);
