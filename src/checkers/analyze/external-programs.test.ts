/** Tests histories logged by applications, each with its own names and conventions. */
import { describe, expect, test } from 'vitest';
import { events, checkText, testFormats, operations, rows } from './external.case.ts';

describe('alternative field names', () => {
  testFormats({
    'a client with more than an id, a request and a response': (read) =>
      rows(
        operations(read).map(({ client, op, value, start, end }) => ({
          client: { id: client, host: 'a' },
          request:
            op === 'write' ? { method: 'PUT', key: 'x', value } : { method: 'GET', key: 'x' },
          response: op === 'write' ? { status: 200 } : { status: 200, value },
          start,
          end,
        })),
      ),
    'calls over HTTP': (read) =>
      rows(
        operations(read).map(({ client, op, value, start, end }) => ({
          thread: client,
          method: op === 'write' ? 'PUT' : 'GET',
          path: '/x',
          body: value,
          status: 200,
          start,
          end,
        })),
      ),
    'a message that names the event type': (read) =>
      rows(
        events(read).map(([client, msg, op, value], i) => ({
          ts: i,
          level: 'info',
          msg,
          client,
          op,
          value,
        })),
      ),
    'an id for each operation, and no client': (read) =>
      rows(events(read).map(([, event, op, value], i) => ({ id: i >> 1, event, op, value }))),
    'no client at all': (read) => rows(operations(read).map(({ client: _, ...rest }) => rest)),
    'success of 1, and an empty error': (read) =>
      rows(operations(read).map((one) => ({ ...one, success: 1, error: '', message: null }))),
  });
});

describe('vocabulary of other tools', () => {
  testFormats({
    'a status result in addition to the value': (read) =>
      rows(operations(read).map((one) => ({ ...one, result: 'OK' }))),
    'comments and an empty list of errors': (read) =>
      rows(operations(read).map((one) => ({ ...one, message: `did ${one.op}`, error: [] }))),
    'a comment': (read) => rows(operations(read).map((one) => ({ ...one, message: 'as asked' }))),
    'a URL per operation type': (read) =>
      rows(operations(read).map((one) => ({ ...one, url: `http://n1/${one.op}` }))),
    'a result of true in addition to the value': (read) =>
      rows(operations(read).map((one) => ({ ...one, result: true }))),
    'r and w': (read) => rows(operations(read).map((one) => ({ ...one, op: one.op[0] }))),
    'times of a request and its response': (read) =>
      rows(
        operations(read).map(({ start, end, ...rest }) => ({
          ...rest,
          request_time: start,
          response_time: end,
        })),
      ),
    'req and res': (read) =>
      rows(
        events(read).map(([client, type, op, value]) => ({
          client,
          event: type === 'invoke' ? 'req' : 'res',
          op,
          value,
        })),
      ),
  });

  test.each(['DEADLINE_EXCEEDED', 'UNAVAILABLE', 'indeterminate', 'timed_out'])(
    'does not treat status %s as a failure',
    async (status) => {
      const [first, second, read] = operations(1);
      const encoded = [
        { ...first, status: 'OK' },
        { ...second, status },
        { ...read, status: 'OK' },
      ];
      const later = { client: 1, op: 'read', value: 2, start: 7, end: 8, status: 'OK' };
      expect(await checkText(rows([...encoded, later]))).toMatch(/^true/);
      expect(await checkText(rows([...encoded, later]).replace(status, 'ABORTED'))).toMatch(
        /^false/,
      );
    },
  );

  test('micro-operations with named fields', async () => {
    const event = (process: number, type: string, micro: object): object => ({
      process,
      type,
      f: 'txn',
      value: [micro],
    });
    const encoded = (read: readonly number[]): string =>
      rows([
        event(0, 'invoke', { f: 'append', k: 'x', v: 1 }),
        event(0, 'ok', { f: 'append', k: 'x', v: 1 }),
        event(1, 'invoke', { f: 'r', k: 'x', v: null }),
        event(1, 'ok', { f: 'r', k: 'x', v: read }),
      ]);
    expect(await checkText(encoded([]))).toMatch(/^false\nG-single/);
    expect(await checkText(encoded([1]))).toMatch(/^true/);
  });
});

describe('content surrounding the events', () => {
  const table = (read: number): Record<string, unknown>[] =>
    events(read).map(([process, type, f, value]) => ({ process, type, f, value }));
  const clientEvents = (read: number, of: number): object[] =>
    operations(read)
      .filter(({ client }) => client === of)
      .map(({ client: _, ...rest }) => rest);
  const column = (read: number, name: string): unknown[] => table(read).map((row) => row[name]);
  const names = ['process', 'type', 'f', 'value'];
  testFormats({
    'no line breaks': (read) => rows(table(read)).replaceAll('\n', ''),
    comments: (read) => `[\n${rows(table(read)).replaceAll('\n', ', // and\n')}\n]`,
    'a data frame by columns': (read) =>
      JSON.stringify(Object.fromEntries(names.map((name) => [name, column(read, name)]))),
    'a data frame by columns and row indices': (read) =>
      JSON.stringify(
        Object.fromEntries(names.map((name) => [name, Object.assign({}, column(read, name))])),
      ),
    'a data frame by rows': (read) => JSON.stringify(Object.assign({}, table(read))),
    'a data frame with separate column names': (read) =>
      JSON.stringify({
        columns: names,
        index: [0],
        data: table(read).map((row) => Object.values(row)),
      }),
    'a list for each client': (read) =>
      JSON.stringify({ clients: [0, 1].map((id) => ({ id, ops: clientEvents(read, id) })) }),
    'lists keyed by client name': (read) =>
      JSON.stringify({ 'client-0': clientEvents(read, 0), 'client-1': clientEvents(read, 1) }),
  });
});

describe('operations written as function calls', () => {
  const encoded =
    (write: (value: number) => unknown, read: unknown, response: string): ((x: number) => string) =>
    (x) =>
      rows(
        operations(x).map(({ client, op, value, start, end }) => ({
          client,
          op: op === 'write' ? write(value) : read,
          [response]: op === 'write' ? 'OK' : value,
          start,
          end,
        })),
      );
  testFormats({
    'with brackets': encoded((value) => `write(${value})`, 'read()', 'result'),
    'as typed into redis-cli': encoded((value) => `SET x ${value}`, 'GET x', 'reply'),
    'as lists': encoded((value) => ['write', 'x', value], ['read', 'x'], 'result'),
    'as a name and an argument list': (x) =>
      rows(
        operations(x).map(({ value, op, ...rest }) => ({
          ...rest,
          op,
          args: op === 'write' ? ['x', value] : ['x'],
          result: op === 'write' ? null : value,
        })),
      ),
  });
});

describe('Porcupine', () => {
  const drawn = (...partitions: readonly (readonly string[])[]): string => {
    const history = (texts: readonly string[]): object => ({
      History: texts.map((Description, i) => ({
        ClientId: i,
        Start: 200 * i,
        End: 200 * i + 100,
        Description,
      })),
      PartialLinearizations: [[{ Index: 0, StateDescription: '1' }]],
    });
    const data = JSON.stringify({ Partitions: partitions.map(history), Annotations: [] });
    return `<!doctype html>\n<script>\nfunction render(data) { return {a: "}"}; }\nconst data = ${data}\n</script>`;
  };
  testFormats({
    'its HTML visualization': (read) =>
      drawn(['write(1)', 'write(2)', `read() -> ${read}`, 'cas(2, 3) -> true']),
    events: (read) =>
      JSON.stringify(
        events(read).map(([, type, f, value], i) => ({
          ClientId: 0,
          Kind: type !== 'invoke',
          Value: type === 'invoke' ? { Op: f, Value: value } : { Value: f === 'read' ? value : 0 },
          Id: i >> 1,
        })),
      ),
  });

  test('treats each partition as a separate key regardless of its operations', async () => {
    expect(
      await checkText(drawn(['write(1)', 'read() -> 1'], ['write(2)', 'read() -> 2'])),
    ).toMatch(/^true/);
    expect(
      await checkText(drawn(['write(1)', 'read() -> 2'], ['write(2)', 'read() -> 2'])),
    ).toMatch(/^false/);
    expect(await checkText(drawn(["put('x', 'a')", "get('x') -> ''"]))).toMatch(/^false/);
    expect(
      await checkText(drawn(["put('x', 'a')", 'cas(1, 2) -> unknown', "get('y') -> ''"])),
    ).not.toMatch(/^false/);
  });
});

test('accepts transactions with a custom name and timestamps', async () => {
  const encoded = (read: readonly number[]): string =>
    rows([
      { client: 0, start: 1, end: 2, txn: [['append', 'x', 1]] },
      { client: 1, start: 3, end: 4, txn: [['r', 'x', read]] },
    ]);
  expect(await checkText(encoded([]))).toMatch(/^false\nG-single/);
  expect(await checkText(encoded([1]))).toMatch(/^true/);
});

describe('operation outcomes', () => {
  const checkWith = (second: object, ...reads: readonly unknown[]): Promise<string> =>
    checkText(
      rows([
        { client: 0, op: 'write', value: 1, start: 10, end: 20 },
        { client: 1, op: 'write', value: 2, start: 30, end: 40, ...second },
        ...reads.map((value, i) => ({
          client: 2,
          op: 'read',
          value,
          start: 50 + i,
          end: 50.5 + i,
        })),
      ]),
    );

  test.each([0, -1, null])('treats an end time of %s as missing', async (end) => {
    expect(await checkWith({ end }, 1, 2)).toMatch(/^true/);
    expect(await checkWith({ end }, 2, 1)).toMatch(/^false/);
  });

  test.each(['err', 'exception', 'message'])('recognizes a timeout in "%s"', async (name) => {
    expect(await checkWith({ [name]: 'i/o timeout' }, 1, 2)).toMatch(/^true/);
    expect(await checkWith({ [name]: '' }, 1, 2)).toMatch(/^false/);
  });

  test('treats a read without a result as absent if other reads have results', async () => {
    const output = await checkWith({}, 2, null);
    expect(output).toMatch(/^false/);
    expect(output).toContain(
      'nil-read: unset (1 read without a result means that the key was absent)',
    );
    expect(await checkWith({}, null, null)).toMatch(/^unknown/);
  });

  test.each([{ status: 404 }, { error: 'key not found' }, { error: 'ErrNoKey' }])(
    'interprets a read that returns %j',
    async (encoded) => {
      const read = (start: number): object => ({
        client: 1,
        op: 'get',
        key: 'x',
        start,
        end: start + 1,
        ...encoded,
      });
      const write = { client: 0, op: 'put', key: 'x', value: 1, start: 3, end: 4 };
      expect(await checkText(rows([read(1), write]))).toMatch(/^true/);
      expect(await checkText(rows([write, read(5)]))).toMatch(/^false/);
    },
  );
});

test('reports writes without a value as ambiguous', async () => {
  const text = rows(operations(1).map(({ value: stored, ...rest }) => ({ ...rest, stored })));
  expect(await checkText(text)).toContain(
    'no write has a value: specify the field with --map value=',
  );
  expect(await checkText(text, { map: 'value=stored' })).toMatch(/^false\n.*returned 1/);
});

test('treats put, get and delete as register operations', async () => {
  const encoded = (read: string | null): string =>
    rows([
      { client: 0, op: 'put', key: 'x', value: 'a', start: 1, end: 2 },
      { client: 0, op: 'delete', key: 'x', start: 3, end: 4 },
      { client: 1, op: 'get', key: 'x', result: read, start: 5, end: 6 },
    ]);
  expect(await checkText(encoded('a'))).toMatch(/^false\n.*returned "a"/);
  expect(await checkText(encoded(null))).toMatch(/^true/);
});

test('infers a set from single-value writes and whole-collection reads', async () => {
  const encoded = (read: readonly number[]): string =>
    rows([
      ...events(1)
        .slice(0, 4)
        .map(([process, type, f, value]) => ({ process, type, f, value })),
      { process: 1, type: 'invoke', f: 'read', value: null },
      { process: 1, type: 'ok', f: 'read', value: read },
    ]);
  expect(await checkText(encoded([1, 2]))).toMatch(/^true/);
  expect(await checkText(encoded([2]))).toMatch(/^false/);
  // The first reads alone must not determine the model.
  const early = [
    { process: 2, type: 'invoke', f: 'read', value: null },
    { process: 2, type: 'ok', f: 'read', value: [] },
  ];
  expect(await checkText(`${rows(early)}\n${encoded([1, 2])}`)).toMatch(/^true/);
});
