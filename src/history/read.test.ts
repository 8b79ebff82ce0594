import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { UserError } from '../base/user-error.ts';
import { testDirectory } from './directory.case.ts';
import { parseHistory, readHistory } from './read.ts';
import { cases } from '../base/cases.case.ts';

const HEADER = '{"hermes":1,"workload":"register"}';
const invoke = (process: number, more = '') =>
  `{"process":${process},"type":"invoke","f":"write","key":1,"value":2${more}}`;
const ok = (process: number, more = '') => `{"process":${process},"type":"ok","value":2${more}}`;
const text = (...lines: string[]) => `${lines.join('\n')}\n`;

const dir = testDirectory();

describe('a well-formed file', () => {
  test('keeps unknown fields, and missing indices, times and names are derived from the event order', () => {
    const { history, notes } = parseHistory(text(HEADER, invoke(0, ',"colour":"red"'), ok(0)));
    expect(notes).toEqual([]);
    expect(history.header).toEqual({ hermes: 1, workload: 'register' });
    expect(history.events).toEqual([
      {
        index: 0,
        time: 0,
        process: 0,
        type: 'invoke',
        f: 'write',
        key: 1,
        value: 2,
        colour: 'red',
      },
      { index: 1, time: 0, process: 0, type: 'ok', f: 'write', key: 1, value: 2 },
    ]);
  });

  test('may lack the header and may end in a truncated line, with a note for each', () => {
    const { history, notes } = parseHistory(`${invoke(0)}\n{"process":0,"ty`, 'h.jsonl');
    expect(history.events).toHaveLength(1);
    expect(notes).toEqual([
      'h.jsonl: line 2 is truncated (the recorder was stopped while writing it) and was skipped',
      'h.jsonl: no header line; the model and initial value are taken from the flags',
    ]);
  });

  test('may lack the last line break', () => {
    expect(parseHistory(`${HEADER}\n${invoke(0)}\n${ok(0)}`).history.events).toHaveLength(2);
  });

  test('separates nemesis events and final samples from operations', () => {
    const { history } = parseHistory(
      text(
        HEADER,
        '{"index":4,"process":"nemesis","type":"info","f":"start pause","value":{"id":2,"nodes":["n1"],"links":[]},"time":5}',
        '{"index":5,"process":"nemesis","type":"info","f":"odd","value":null,"time":5}',
        '{"index":9,"process":"final","type":"ok","key":1,"node":"n2","value":3,"ts":"1.2","time":9}',
      ),
    );
    expect(history.events).toEqual([]);
    expect(history.nemesis[1]?.value).toEqual({ id: 0, nodes: [], links: [] });
    expect(history.final).toEqual([
      {
        index: 9,
        process: 'final',
        type: 'ok',
        f: 'peek',
        key: 1,
        node: 'n2',
        value: 3,
        ts: '1.2',
        time: 9,
      },
    ]);
  });

  test('gives the same result for any block boundaries', async () => {
    const path = join(dir, 'history.jsonl');
    const lines = [HEADER];
    for (let i = 0; i < 20_000; i++) lines.push(invoke(i % 9, `,"note":"käse ${i}"`), ok(i % 9));
    await writeFile(path, text(...lines));
    const read = await readHistory(path);
    expect(read).toEqual(parseHistory(text(...lines)));
    expect(read.history.events).toHaveLength(40_000);
    await expect(readHistory(join(dir, 'none'))).rejects.toThrow('does not exist');
    await expect(readHistory(dir)).rejects.toThrow('is a directory');
  });
});

describe('errors report the file and the line', () => {
  test.each([
    [[HEADER, ok(3)], 'history.jsonl, line 2: an "ok" for process 3, which has no open operation.'],
    [
      [invoke(1), invoke(1)],
      'line 2: an "invoke" for process 1, whose "write" on line 1 is still open.',
    ],
    [[HEADER, 'nonsense', ok(1)], 'line 2: expected a JSON object'],
    [[HEADER, '[1]', ok(1)], 'line 2: expected a JSON object'],
    [[invoke(1, ',"time":9'), ok(1, ',"time":8')], 'line 2: the time decreases from 9 to 8'],
    [[invoke(1, ',"time":"noon"')], 'line 1: "time" is "noon"; expected nanoseconds'],
    [[invoke(1, ',"index":1.5')], '"index" is 1.5'],
    [[invoke(1, ',"index":7'), ok(1, ',"index":6')], 'line 2: "index" is 6 after 7'],
    [
      ['{"process":1,"type":"odd","f":"read"}'],
      '"type" is "odd"; expected "invoke", "ok", "fail" or "info".',
    ],
    [['{"process":-1,"type":"invoke","f":"read"}'], '"process" is -1'],
    [
      ['{"type":"invoke","f":"read"}', '{"type":"invoke","f":"read"}', '{"type":"ok","value":1}'],
      'line 3: "process" is missing, and this event does not match exactly one open operation',
    ],
    [['{"process":1,"type":"invoke"}'], '"f" is missing'],
    [[HEADER, '{"process":1,"type":"invoke","f":"read","key":{}}'], '"key" is {}'],
    [
      [HEADER, '{"process":1,"type":"invoke","f":"write","value":{"a":1e99}}'],
      '"value" is {"a":1e+99}; expected JSON with numbers up to',
    ],
    [[invoke(1), ok(1, ',"f":"read"')], '"f" is "read", but process 1 invoked "write"'],
    [[invoke(1), ok(1, ',"key":4')], '"key" is 4, but process 1 invoked 1'],
    [
      [invoke(1, ',"value":3'), ok(1, ',"value":4')],
      'line 2: an "ok" of "write" with 4, but process 1 invoked it with 3 on line 1; the written value must be the same in both.',
    ],
    [['{"hermes":2}'], 'unsupported format version 2; expected version 1'],
    [['{"hermes":1,"initial":1e99}'], '"initial" is 1e+99'],
    [[HEADER, HEADER], 'line 2: a header is allowed only on the first line'],
    [['{"process":"final","type":"ok","value":3}'], 'final value, must have "key" and "node"'],
    [['{"process":"final","type":"info","key":1,"node":"n1"}'], 'expected "ok" or "fail"'],
    [['{"process":"nemesis","type":"info"}'], 'expected the name of a nemesis action'],
  ])('%j', (lines, message) => {
    expect(() => parseHistory(text(...lines))).toThrow(UserError);
    expect(() => parseHistory(text(...lines))).toThrow(message);
  });
});

test('arbitrary input gives a history or a UserError', async () => {
  const field = fc.oneof(
    fc.constantFrom('invoke', 'ok', 'fail', 'info', 'nemesis', 'final', 1, 2, null),
    fc.jsonValue(),
  );
  const line = fc.oneof(
    fc.string(),
    fc.json(),
    fc
      .record(
        {
          process: field,
          type: field,
          f: field,
          key: field,
          value: field,
          time: field,
          index: field,
        },
        { requiredKeys: [] },
      )
      .map((o) => JSON.stringify(o)),
    fc.constantFrom(
      invoke(1),
      ok(1),
      HEADER,
      '',
      `{"value":${'['.repeat(5000)}`,
      `{"process":1,"type":"invoke","f":"w","value":${'['.repeat(3000)}${']'.repeat(3000)}}`,
    ),
  );
  await fc.assert(
    fc.property(fc.array(line, { maxLength: 6 }), (lines) => {
      try {
        expect(Array.isArray(parseHistory(lines.join('\n')).history.events)).toBe(true);
      } catch (error) {
        if (!(error instanceof UserError)) throw error;
      }
    }),
    { numRuns: cases(2000) },
  );
});

test.each([
  ['PK\x03\x04\0\0history.edn', 'a zip archive', 'unzip -p'],
  ['PK\x03\x04\0\0xl/workbook.xml', 'a spreadsheet', 'as CSV'],
  ['\xFD7zXZ\0\0', 'compressed with xz', 'xzcat'],
  ['(\xB5/\xFD\x24', 'compressed with zstd', 'zstdcat'],
  [`${'h.edn'.padEnd(257, '\0')}ustar`, 'a tar archive', 'tar -xOf'],
])(
  'the error for an unsupported container suggests how to extract it: %j',
  async (bytes, what, way) => {
    const path = join(dir, 'brought');
    await writeFile(path, Buffer.from(bytes, 'latin1'));
    const read = readHistory(path);
    await expect(read).rejects.toThrow(`brought is ${what}.`);
    await expect(read).rejects.toMatchObject({ hint: expect.stringContaining(way) as string });
  },
);

test.each<[string, (records: unknown[]) => string]>([
  ['jq -s', (records) => JSON.stringify(records, null, 2)],
  ['jq -sc', (records) => JSON.stringify(records)],
  ['jq', (records) => text(...records.map((record) => JSON.stringify(record, null, 2)))],
])('a recorded history means the same after %s', async (_, format) => {
  const lines = [HEADER, invoke(0), ok(0, ',"result":{"a":[true,":b"]}')];
  const file = join(dir, 'reformatted.json');
  await writeFile(file, format(lines.map((line) => JSON.parse(line))));
  expect(await readHistory(file)).toEqual(parseHistory(text(...lines)));
});
