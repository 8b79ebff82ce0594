import { gzipSync } from 'node:zlib';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import { testDirectory } from '../directory.case.ts';
import { parseHistory, readHistory } from '../read.ts';
import { parseColumnMap } from '../import/rows/fields.ts';
import { EdnReader, ednValue } from './edn.ts';
import { cases } from '../../base/cases.case.ts';

const value = (text: string) => {
  const form = new EdnReader(text).next();
  return form === undefined ? 'incomplete' : ednValue(form);
};

test.each([
  ['nil', null],
  [':foo/bar', 'foo/bar'],
  ['[1 -2, +3 4N 5.5]', [1, -2, 3, 4, 5.5]],
  ['12345678901234567890', '12345678901234567890'],
  ['[9007199254740993 9007199254740992]', ['9007199254740993', '9007199254740992']],
  ['22/7', '22/7'],
  ['#{1 2}', [1, 2]],
  [
    '{:a 1, "b" [nil]}',
    [
      ['a', 1],
      ['b', [null]],
    ],
  ],
  ['#jepsen.history.Op{:a 1}', [['a', 1]]],
  ['#inst "2020"', '2020'],
  ['#object[Foo 0x1 "x"]', ['Foo', 1, 'x']],
  ['"a\\n\\u0041\\""', 'a\nA"'],
  ['[\\a \\newline \\]]', ['a', '\n', ']']],
  ['[1 #_ 2 3 ; four\n 5]', [1, 3, 5]],
  ['[1 #_ 2]', [1]],
  ['^{:m 1} (a b)', ['a', 'b']],
  ["'x", 'x'],
  ['##Inf', '##Inf'],
  ['[1', 'incomplete'],
  ['"x', 'incomplete'],
  ['true', 'true'],
])('parses %s as %j', (text, expected) => {
  expect(value(text)).toEqual(expected);
});

const EDN = [
  '{:process 0, :type :invoke, :f :write, :value 3, :time 5, :index 0}',
  '{:process :nemesis, :type :info, :f :start, :value [:isolated {"n1" #{"n2"}}], :time 6}',
  '{:process 0, :type :ok, :f :write, :value 3, :time 4, :index 1}',
  '{:process "c1" :type :invoke :f :read :value nil}',
];

describe('EDN', () => {
  const shapes = {
    'one map per line': EDN.join('\n'),
    'one vector': `[${EDN.join('\n ')}]`,
    'a vector on one line': `[${EDN.join(' ')}]\n`,
    'spread over lines': EDN.join('\n').replaceAll(', ', ',\n   '),
    'records in a list': `(#jepsen.history.Op${EDN.join('\n#jepsen.history.Op')})`,
    'with comments': `; by hand\n${EDN.join(' ; one\n')}`,
  };
  test.each(Object.entries(shapes))('%s', (_, text) => {
    const { history, notes } = parseHistory(text, 'h.edn');
    expect(history.events).toMatchObject([
      { index: 0, process: 0, type: 'invoke', f: 'write', value: 3, time: 5 },
      { index: 2, process: 0, type: 'ok', f: 'write', value: 3, time: 6 },
      { index: 3, process: 'c1', type: 'invoke', f: 'read', value: null },
    ]);
    expect(history.nemesis).toMatchObject([{ f: 'start', process: 'nemesis' }]);
    expect(notes).toEqual([expect.stringContaining('1 timestamp decreased')]);
  });

  test('notes a truncated tail and reports a malformed form with its line', () => {
    expect(parseHistory(`${EDN[0]}\n{:process 0, :ty`).notes[0]).toContain('line 2 is truncated');
    expect(() => parseHistory(`${EDN[0]}\n\n]}\n`, 'h.edn')).toThrow(
      /h\.edn, line 3: unmatched "}"/,
    );
    expect(() => parseHistory(`${EDN[0]}\n[1]\n`, 'h.edn')).toThrow(/h\.edn, line 2/);
    expect(() => parseHistory(`${EDN[0]}\n{:process 0 :type :odd}`, 'h.edn')).toThrow(
      /h\.edn, line 2: "type"/,
    );
  });
});

test('reads the elle-cli format as one array, with or without keyword colons', () => {
  const text = JSON.stringify([
    { index: 0, type: ':invoke', process: 0, ':f': ':txn', value: [[':append', 1, 2]] },
    { index: 1, type: 'info', process: 0, f: 'txn', value: [['append', 1, 2]], error: ['x', 1] },
  ]);
  expect(parseHistory(text).history.events).toMatchObject([
    { type: 'invoke', f: 'txn', value: [['append', 1, 2]] },
    { type: 'info', error: '["x",1]' },
  ]);
  expect(() => parseHistory('[{"a":1},')).toThrow('but found only a.');
  const deep = `[{"process":0,"type":"ok","value":${'['.repeat(20_000)}${']'.repeat(20_000)}}]`;
  expect(() => parseHistory(deep)).toThrow('line 1: invalid JSON: the input is nested too deeply');
  expect(() => parseHistory(deep.slice(1, -1))).toThrow('nested too deeply');
  expect(() => parseHistory('[{"process":0,"type":"invoke","f":"read"},\n3]')).toThrow('line 2');
});

test('reads a Jepsen log, with errors in the value position and unrelated lines', () => {
  const log = [
    'INFO  jepsen.core - Worker 3 starting',
    'INFO  jepsen.util - 3\t:invoke\t:read\tnil',
    'INFO  jepsen.util - :nemesis\t:info\t:start\tnil',
    'INFO  jepsen.util - 3\t:fail\t:read\t:timed-out',
    '2016-01-01 12:00:00 INFO  jepsen.util - 4\t:invoke\t:cas\t[1 2]',
    'INFO  jepsen.util - 4\t:ok\t:cas\t[1 2]',
  ].join('\n');
  const { events, nemesis } = parseHistory(log).history;
  expect(events).toMatchObject([
    { process: 3, type: 'invoke', f: 'read', value: null },
    { process: 3, type: 'fail', error: 'timed-out' },
    { process: 4, type: 'invoke', f: 'cas', value: [1, 2] },
    { process: 4, type: 'ok', value: [1, 2] },
  ]);
  expect(nemesis).toHaveLength(1);
});

const dir = testDirectory();
test('reads every format from a gzipped file', async () => {
  const path = join(dir, 'h.edn.gz');
  await writeFile(path, gzipSync(EDN.join('\n')));
  expect((await readHistory(path)).history.events).toHaveLength(3);
});

test('returns a history or throws a UserError for arbitrary input', async () => {
  const piece = fc.oneof(
    fc.constantFrom(
      ...EDN,
      '[',
      ']',
      '{',
      '}',
      '"',
      '\\',
      '#',
      ':type',
      '\n',
      ',',
      'nil',
      '{"a"',
      'client,op,event',
      '1,read,ok',
      '1,read,call',
    ),
    fc.string(),
  );
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 12 }), (chunks) => {
      try {
        parseHistory(chunks.join(' '));
      } catch (error) {
        expect(error).toBeInstanceOf(UserError);
      }
    }),
    { numRuns: cases(3000) },
  );
});

describe('tables', () => {
  const events = `client,event,op,key,val,ts
1,invoke,write,a,3,10
2,call,read,a,,12
1,ok,write,a,3,15
2,return,read,a,3,20
2,invoke,cas,a,"[3,4]",21
2,timeout,cas,a,"[3,4]",30
`;

  test('reads one event per row, and notes the columns inferred from the header', () => {
    const { history, notes } = parseHistory(events, 'h.csv');
    expect(notes).toEqual([
      'h.csv: columns: process=client,type=event,f=op,key=key,value=val,time=ts (from the first row; override with --map)',
    ]);
    expect(history.events).toMatchObject([
      { index: 0, process: 1, type: 'invoke', f: 'write', key: 'a', value: 3, time: 10 },
      { index: 1, process: 2, type: 'invoke', f: 'read', key: 'a', value: null, time: 12 },
      { index: 2, process: 1, type: 'ok', value: 3 },
      { index: 3, process: 2, type: 'ok', value: 3 },
      { index: 4, type: 'invoke', f: 'cas', value: [3, 4] },
      { index: 5, type: 'info', value: [3, 4] },
    ]);
  });

  test('reads one operation per row, ordering events by time with invocations first', () => {
    const rows = `who;did;what;began;ended;note
a;write;1;0;5;"with ""quotes"" and
a line break"
b;read;1;5;7;
c;write;2;6;;
`;
    const map = parseColumnMap('process=who,f=2,value=what,start=began,end=ended');
    const { history, notes } = parseHistory(rows, 'h.txt', { map });
    expect(notes).toEqual([]);
    expect(history.events.map(({ process, type, time }) => [process, type, time])).toEqual([
      ['a', 'invoke', 0],
      ['b', 'invoke', 5],
      ['a', 'ok', 5],
      ['c', 'invoke', 6],
      ['b', 'ok', 7],
    ]);
    expect(history.events[4]?.value).toBe(1);
  });

  test.each([
    ['client,op,event\n1,read,sometimes\n', 'line 2: the type is "sometimes"; expected invoke'],
    ['client,worker,op,event\n', 'the columns client and worker could both be "process"'],
    ['client,op,when\n1,read,5\n', 'no column gives the event type'],
    ['client,op,event,time\n1,read,invoke,noon\n', 'the time is "noon"; expected a number'],
    ['client,op,start,end\n1,read,5,4\n', 'the operation ends before it starts'],
    ['client,op,event\n1,read,ok\n', 'line 2: an "ok" for process 1, which has no open operation'],
  ])('rejects %j', (text, message) => {
    expect(() => parseHistory(text, 'h.csv', { map: {} })).toThrow(message);
  });

  test('requires --map to name existing fields and columns', () => {
    expect(() => parseColumnMap('process')).toThrow('expected FIELD=COLUMN');
    expect(() => parseColumnMap('colour=red')).toThrow('unknown field "colour"');
    const map = parseColumnMap('process=who');
    expect(() => parseHistory(events, 'h.csv', { map })).toThrow('there is no column "who"');
  });
});

test('reads a Porcupine log with its own keys and no times or indices', () => {
  const log = [
    '{:process 0, :type :invoke, :f :append, :key "0", :value "x 0 0 y"}',
    '{:process 1, :type :invoke, :f :get, :key "0", :value nil}',
    '{:process 0, :type :ok, :f :append, :key "0", :value "x 0 0 y"}',
    '{:process 1, :type :ok, :f :get, :key "0", :value "x 0 0 y"}',
  ].join('\n');
  const { events } = parseHistory(log, 'c01.txt').history;
  expect(events.map(({ index, key, value }) => [index, key, value])).toEqual([
    [0, '0', 'x 0 0 y'],
    [1, '0', null],
    [2, '0', 'x 0 0 y'],
    [3, '0', 'x 0 0 y'],
  ]);
});

test('skips a repeated header in concatenated tables', () => {
  const half = (value: number): string =>
    `client,op,value,start,end\n0,write,${value},${10 * value},${10 * value + 5}\n`;
  const { events } = parseHistory(half(1) + half(2), 'h.csv').history;
  expect(events.map(({ type, value }) => [type, value])).toEqual([
    ['invoke', 1],
    ['ok', 1],
    ['invoke', 2],
    ['ok', 2],
  ]);
});
