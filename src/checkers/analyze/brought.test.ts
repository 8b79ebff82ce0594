/** Histories as people bring them: taken as they are meant, and what decided it is said. */
import { describe, expect, test } from 'vitest';
import { judged } from './brought.case.ts';

const STALE = [
  'who,op,key,value,from,to',
  '0,write,x,1,1.5,2.25',
  '1,write,x,2,3.5,4.25',
  '2,read,x,1,5.5,6.25',
];
const MAP = 'process=who,f=op,start=from,end=to';
const ROWS = STALE.slice(1);

describe('a table in which a read is stale is invalid, however it was saved', () => {
  const cells = (rows: readonly string[], separator: string): string =>
    rows.join('\n').replaceAll(',', separator);
  test.each<[string, string | Buffer, string?]>([
    ['as programs write it', STALE.join('\n')],
    ['without names', ROWS.join('\n'), 'process=1,f=2,key=3,value=4,start=5,end=6'],
    ['with a title and empty rows above', ['Run 7,,,,,', ',,,,,', '', ...STALE].join('\r\n')],
    ['with a line that tells the separator', ['sep=;', cells(STALE, ';')].join('\n')],
    ['with decimal commas', cells(STALE, ';').replaceAll('.', ',')],
    ['with decimal commas between tabs', cells(STALE, '\t').replaceAll('.', ',')],
    ['as Unicode text', Buffer.from(`\uFEFF${cells(STALE, '\t')}`, 'utf16le')],
    ['with old line ends', STALE.join('\r')],
    ['with blanks and capitals', STALE.join('\n').replaceAll('write', ' Write ')],
    [
      'with thousands',
      STALE.join('\n')
        .replaceAll(',1,', ',"1,250",')
        .replace(/"1,250"(.*)$/, '1250$1'),
    ],
    ['with wide digits', STALE.join('\n').replace('5.5', '５．５')],
    ['in Markdown', ['```', ...STALE, '```'].join('\n')],
    [
      'as a table of Markdown',
      STALE.toSpliced(1, 0, '---,---,---,---,---,---')
        .map((row) => `| ${row.replaceAll(',', ' | ')} |`)
        .join('\n'),
    ],
  ])('%s', async (_, text, map = MAP) => {
    expect(await judged(text, { map }, 'table.csv')).toMatch(/^false\n.*returned 1/);
  });

  test.each(['', '.0'])('times of 64 bits keep their order%s', async (point) => {
    const since1970 = (n: number): string =>
      `17700000000000000${String(n).padStart(2, '0')}${point}`;
    const rows = STALE.map((row, i) =>
      i === 0 ? row : row.replace(/[\d.]+,[\d.]+$/, `${since1970(2 * i)},${since1970(2 * i + 1)}`),
    );
    expect(await judged(rows.join('\n'), { map: MAP })).toMatch(/^false\n.*returned 1/);
  });
});

describe('dates with the year last', () => {
  const dated = (dates: readonly string[]): string =>
    STALE.map((row, i) =>
      i === 0 ? row : row.replace(/[^,]+,[^,]+$/, `${dates[2 * i - 2]},${dates[2 * i - 1]}`),
    ).join('\n');
  const on = (day: (i: number) => string): string[] =>
    ['9:58:01 AM', '9:58:02 AM', '11:58:01 AM', '11:59:00 AM', '12:01:00 PM', '1:02:00 PM'].map(
      (time, i) => `${day(i)} ${time}`,
    );

  test.each([
    ['with points', () => '1.3.2026'],
    ['with slashes, all of one day', () => '3/1/2026'],
    ['with slashes, where the month shows', (i: number) => `3/${14 + i}/2026`],
  ])('%s', async (_, day) => {
    expect(await judged(dated(on(day)), { map: MAP })).toMatch(/^false\n.*returned 1/);
  });

  test('where the month is unclear it is asked for', async () => {
    const said = await judged(dated(on((i) => `3/${1 + i}/2026`)), { map: MAP });
    expect(said).toContain('after a 3/1/2026: which number is the month?');
  });
});

describe('objects as programs print them', () => {
  const python = (type: string, f: string, value: string): string =>
    `{'process': 0, 'type': '${type}', 'f': '${f}', 'value': ${value}}`;
  const quotes = [
    python('invoke', 'write', "'it}s'"),
    python('ok', 'write', "'it}s'"),
    python('invoke', 'read', 'None'),
    python('ok', 'read', '"it\'s"'),
  ];
  test.each<[string, string, RegExp, string?]>([
    ['Python', quotes.join('\n'), /returned "it's"/],
    ['a list of Python', `[${quotes.join(', ')}]`, /returned "it's"/],
    [
      'Ruby',
      `{:process=>0, :type=>:invoke, :f=>"write", :value=>1}
{:process=>0, :type=>:ok, :f=>"write", :value=>1}
{:process=>1, :type=>:invoke, :f=>"read", :value=>nil}
{:process=>1, :type=>:ok, :f=>"read", :value=>2}`,
      /returned 2/,
    ],
    [
      'JavaScript',
      `[
  { process: 0, type: 'invoke', f: 'write', value: 1 },
  { process: 0, type: 'ok', f: 'write', value: 1 },
  { process: 1, type: 'invoke', f: 'read', value: undefined },
  { process: 1, type: 'ok', f: 'read', value: 2 }
]`,
      /returned 2/,
    ],
    [
      'Go, %+v',
      `[{ClientId:0 Input:{op:put key:x value:a b} Call:2026-03-14 09:00:10.1 +0000 UTC m=+0.1 Output:{value:} Return:2026-03-14 09:00:10.2 +0000 UTC m=+0.2}
{ClientId:1 Input:{op:get key:x value:} Call:2026-03-14 09:00:10.3 +0000 UTC m=+0.3 Output:{value:c} Return:2026-03-14 09:00:10.4 +0000 UTC m=+0.4}]`,
      /returned "c"/,
    ],
    [
      'Go, %#v',
      `main.Op{Client:0, Kind:"write", Value:0x1, Start:10, End:20}
main.Op{Client:1, Kind:"read", Value:2, Start:30, End:40}`,
      /returned 2/,
      'f=Kind',
    ],
    [
      'Rust',
      `Operation { client: 0, op: Put { key: "x", value: 5 }, start: 10, end: Some(20), result: Ok(()) }
Operation { client: 1, op: Get { key: "x" }, start: 30, end: Some(40), result: Ok(4) }
Operation { client: 1, op: Get { key: "x" }, start: 50, end: None, result: None }`,
      /returned 4/,
    ],
    [
      'Rust, as JSON',
      `{"thread_id":0,"op":{"Write":5},"started_at":10,"ended_at":20,"ret":"WriteOk"}
{"thread_id":1,"op":"Read","started_at":30,"ended_at":40,"ret":{"ReadOk":4}}`,
      /returned 4/,
    ],
  ])('%s', async (_, text, says, map) => {
    expect(await judged(text, map === undefined ? {} : { map })).toMatch(
      new RegExp(`^false\\n.*${says.source}`),
    );
  });

  test('what is none of these is refused', async () => {
    for (const text of ['{a: [1, 2}', '{a: {b: 1}', "{'a' 1}", `{a: ${'['.repeat(20_000)}`])
      expect(await judged(text)).toMatch(/^refused|torn/);
  });
});

test.each<[string, string, string?]>([
  [
    'numbers for operations, as Porcupine’s models have them',
    `[{"ClientId":0,"Input":{"Op":1,"Key":"x","Value":"y"},"Call":0,"Output":{"Value":""},"Return":10},
{"ClientId":1,"Input":{"Op":0,"Key":"x","Value":""},"Call":20,"Output":{"Value":"z"},"Return":30}]`,
    'read=0,write=1',
  ],
  [
    'Rust, events with a tag inside and a clock of two numbers',
    `{"thread":"ThreadId(2)","kind":"Invoke","op":{"type":"Write","value":1},"ts":{"secs":1,"nanos":5}}
{"thread":"ThreadId(2)","kind":"Ok","op":{"type":"Write","value":1},"ts":{"secs":1,"nanos":9}}
{"thread":"ThreadId(3)","kind":"Invoke","op":{"type":"Read"},"ts":{"secs":2,"nanos":5}}
{"thread":"ThreadId(3)","kind":"Ok","op":{"type":"Read","value":"z"},"ts":{"secs":2,"nanos":9}}`,
  ],
  [
    'Rust, events with the name of their kind around them',
    `[{"process":0,"time":1,"event":{"Invoke":{"Write":{"key":1,"value":2}}}},{"process":0,"time":2,"event":{"Return":"WriteOk"}},
{"process":1,"time":3,"event":{"Invoke":{"Read":{"key":1}}}},{"process":1,"time":4,"event":{"Return":{"ReadOk":{"value":"z"}}}}]`,
  ],
  [
    'Java, with ids in the names and truth values',
    `{"processId":1,"eventType":"INVOKE","operation":"WRITE","value":true,"nanoTime":100}
{"processId":1,"eventType":"OK","operation":"WRITE","value":true,"nanoTime":200}
{"processId":2,"eventType":"INVOKE","operation":"READ","nanoTime":300}
{"processId":2,"eventType":"OK","operation":"READ","value":"z","nanoTime":400}`,
  ],
  [
    'dates as times, and a cas by the names of its values',
    ['write 1', 'cas {"from":1,"to":2}', 'read null "z"']
      .flatMap((line, i) => {
        const [f, asked, said = asked] = line.split(' ');
        return [`"invoke","value":${asked}`, `"ok","value":${said}`].map(
          (type, j) =>
            `{"process":0,"f":"${f}","type":${type},"time":"2026-03-01T10:00:0${2 * i + j}Z"}`,
        );
      })
      .join('\n'),
  ],
])('events of %s', async (_, text, map) => {
  expect(await judged(text, map === undefined ? {} : { map })).toMatch(/^false\n.*returned "z"/);
});

test.each([
  ['Python, Kotlin', "Op(client=1, f='write', value=5, start=1, end=2)", '\n'],
  ['a list of Python', "Op(client=1, f='write', value=5, start=1, end=2)", ', '],
  ['Java', 'Operation{client=1, type=WRITE, value=5, start=1, end=2}', '\n'],
  ['records of Java', 'Operation[client=1, type=WRITE, value=5, start=1, end=2]', '\n'],
  ['a list of records', 'Operation[client=1, type=WRITE, value=5, start=1, end=2]', ', '],
])('data classes: %s', async (_, write, between) => {
  const read = write
    .replace(/write/i, 'read')
    .replace('value=5, start=1, end=2', 'value=4, start=3, end=4');
  const both = `${write}${between}${read}`;
  const text = between === ', ' ? `[${both}]` : both;
  expect(await judged(text)).toMatch(/^false\n.*returned 4/);
});

test('an answer that holds both its outcome and what was read', async () => {
  const text = `{"thread":1,"op":"write","arg":5,"start":1,"end":2,"res":{"ok":true}}
{"thread":2,"op":"read","start":3,"end":4,"res":{"ok":true,"value":4}}`;
  expect(await judged(text)).toMatch(/^false\n.*returned 4/);
});

test('operations that are only numbered are asked about', async () => {
  const rows = 'client,op,value,start,end\n0,1,5,1,2';
  expect(await judged(rows)).toContain(
    'the operation is 1: say what that means, as in --map read=0',
  );
});

describe('a table as programs print it', () => {
  const cells = [
    ['client', 'op', 'value', 'start', 'end'],
    ['a', 'write', '1', '1', '2'],
    ['a', 'write', '2', '3', '4'],
    ['b', 'read', '1', '5', '6'],
  ];
  const columns = cells.map((row) => row.map((cell) => cell.padEnd(7)));
  const rule = columns[0]?.map(() => '-------').join('+');
  test.each([
    ['in columns', columns.map((row) => row.join(''))],
    ['with single blanks', cells.map((row) => row.join(' '))],
    ['by pandas', columns.map((row, i) => `${i === 0 ? ' ' : i - 1}  ${row.join('')}`)],
    ['by psql', columns.map((row) => row.join('|')).toSpliced(1, 0, rule ?? '')],
    [
      'by MySQL',
      [`+${rule}+`, ...columns.map((row) => `|${row.join('|')}|`), `+${rule}+`, '3 rows in set'],
    ],
  ])('%s', async (_, lines) => {
    expect(await judged(lines.join('\n'))).toMatch(/^false\n.*returned 1/);
  });

  test('a gap in it is refused', async () => {
    const said = await judged('client op value start end\na write 1 1 2\nb read 5 6');
    expect(said).toContain('line 3: 4 words stand under 5 names');
  });

  test('without names', async () => {
    const rows = ['0,invoke,write,1', '0,ok,write,1', '1,invoke,read,', '1,ok,read,2'];
    expect(await judged(rows.join('\n'))).toMatch(/^false\n.*returned 2/);
    // Names that are not clear are asked about, and no event below them stands for them.
    expect(await judged(['client,worker,f,type', ...rows].join('\n'))).toMatch(/could both be/);
  });
});

describe('what became of an operation, by a column of any name', () => {
  const judgedWith = (name: string, write: string, read: string): Promise<string> =>
    judged(
      `client,op,value,start,end,${name}\n1,write,1,1,2,${write}\n1,write,2,3,4,${read}\n2,read,2,5,6,${write}`,
    );
  test.each([
    ['ok', 'true', 'false'],
    ['status', '200', '409'],
  ])('%s: %s or %s', async (name, good, bad) => {
    expect(await judgedWith(name, good, good)).toMatch(/^true/);
    expect(await judgedWith(name, good, bad)).toMatch(/^false\n.*returned 2/);
  });

  test('an answer that is an outcome', async () => {
    const rows = (became: string): string =>
      `client,op,value,start,end,result\n0,write,1,1,2,OK\n0,write,2,3,4,${became}\n1,read,,5,6,1`;
    expect(await judged(rows('OK'))).toMatch(/^false\n.*returned 1/);
    expect(await judged(rows('TIMEOUT'))).toMatch(/^true/);
  });
});

test.each([
  ['start', 'duration', '0.5'],
  ['start_ms', 'latency_us', '500'],
  ['start_s', 'elapsed_ms', '500'],
])('operations of %s and %s', async (start, duration, half) => {
  const rows = (long: string): string =>
    `client,op,value,${start},${duration}\n0,write,1,1,${half}\n0,write,2,2,${long}\n1,read,1,3,${half}`;
  expect(await judged(rows(half))).toMatch(/^false\n.*returned 1/);
  expect(await judged(rows(`${Number(half) * 4}`))).toMatch(/^true/);
});

test('operations with all that they were given in one cell, and names of two words', async () => {
  const rows = (stale: string): string =>
    `client,op,result,start,end\n0,SET x 1,OK,1,2\n0,SET x 2,OK,3,4\n1,GET x,${stale},5,6`;
  const said = await judged(rows('1'));
  expect(said).toMatch(/^false\n.*returned 1/);
  expect(said).toContain('"SET x 1" is taken as f=set,key=x,value=1');
  expect(await judged(rows('2'))).toMatch(/^true/);
  const named = 'client,op,value,start,end\n0,write it,1,1,2\n1,read it,2,3,4';
  expect(await judged(named)).toMatch(/^refused: no built-in model knows the operation "write it"/);
  expect(await judged(named, { map: 'write=write it,read=read it' })).toMatch(/^false/);
});

test('samples of JMeter', async () => {
  const rows = `timeStamp,elapsed,label,value,threadName,success
1700000000000,5,write,1,t1,true\n1700000000010,5,write,2,t1,true\n1700000000020,5,read,1,t2,true`;
  expect(await judged(rows, { map: 'f=label' })).toMatch(/^false\n.*returned 1/);
});

test('a duration of an unknown unit is asked about', async () => {
  const rows = 'client,op,value,start,latency\n0,write,1,2026-03-01 10:00:00.5,12';
  expect(await judged(rows)).toContain('line 2: the duration is 12, of which unit?');
});

test('values of 64 bits are shown as they stand there', async () => {
  const rows =
    'client,op,value,start,end\n0,write,9007199254740993,1,2\n0,read,9007199254740992,3,4';
  expect(await judged(rows)).toMatch(/^false\n.*returned 9007199254740992,/);
});

test.each([
  "[(0, 'invoke', 'write', 1), (0, 'ok', 'write', 1),\n (1, 'invoke', 'read', None), (1, 'ok', 'read', 2)]",
  '[0,"invoke","write",1]\n[0,"ok","write",1]\n[1,"invoke","read",null]\n[1,"ok","read",2]\n',
  '[[0,"invoke","write","x",1],[0,"ok","write","x",1],[1,"invoke","read","x",null],[1,"ok","read","x",2]]',
])('events as lists: %s', async (text) => {
  expect(await judged(text)).toMatch(/^false\n.*returned 2/);
  expect(await judged(text.replace('"ok"', '7').replace("'ok'", '7'))).toMatch(/no event/);
});

test('Jepsen events in the middle of an issue', async () => {
  const text = `It's wrong, I think:

**{:type :invoke, :f :write, :value 4, :process 3}**
{:type :ok, :f :write, :value 4, :process 3}
=> (def h [{:type :invoke, :f :read, :value nil, :process 5}
           {:type :ok, :f :read, :value 3, :process 5}])
{:valid? false, :op {:type :ok, :f :read, :value 3, :process 5}}`;
  const said = await judged(text, {}, 'issue.md');
  expect(said).toMatch(/^false\n.*returned 3/);
  expect(said).toContain('4 events were found in the text around them');
});

test.each([
  ['1.250', '3,5', '"1.250" may be a number of thousands, since others have a decimal comma'],
  ['1,250', '900', '"1,250" may be a number of thousands, or one with a fraction'],
  ['1.250', '1.250.000', '"1.250" may be a number of thousands, as others are'],
  ['2.1E+03', '0,5', '"2.1E+03" is a number that a spreadsheet has shortened'],
])('a number that may be two is asked about: %s beside %s', async (one, other, says) => {
  const separator = one.includes('.') ? ';' : '\t';
  const rows = [
    ['client', 'op', 'value', 'start', 'end'],
    ['0', 'write', '1', other, one],
  ];
  const said = await judged(rows.map((row) => row.join(separator)).join('\n'));
  expect(said).toContain(`history, line 2: ${says}`);
});

test.each([
  ['in a fence', ['```json', '@', '```', '']],
  ['below a comment', ['// from run 7', '@']],
  ['below a comment of Python', ['# from run 7', '', '@']],
])('events %s', async (_, around) => {
  const events = [
    '{"process":0,"type":"invoke","f":"write","value":1}',
    '{"process":0,"type":"ok","f":"write","value":1}',
    '{"process":0,"type":"invoke","f":"read","value":null}',
    '{"process":0,"type":"ok","f":"read","value":2}',
  ];
  const text = around.join('\n').replace('@', events.join('\n'));
  expect(await judged(text)).toMatch(/^false\n.*returned 2/);
});

test.each([
  '11:59:5@ AM',
  '59:0@.0',
  '2026/03/14 09:00:0@',
  '14 Mar 2026 09:00:0@',
  'Sat Mar 14 09:00:0@ 2026',
  '2026-03-14 09:00:00.00000000@ +0100 CET m=+0.00001',
])('times like %s', async (form) => {
  const rows = STALE.map((row, i) => {
    const at = (n: number): string => form.replace('@', `${n}`);
    return i === 0 ? row : row.replace(/[^,]+,[^,]+$/, `${at(2 * i)},${at(2 * i + 1)}`);
  });
  expect(await judged(rows.join('\n'), { map: MAP })).toMatch(/^false\n.*returned 1/);
});

describe('what others call things', () => {
  test('fields of JSON, with numbers as text and times that decide', async () => {
    const events = [
      { p: 1, type: 'invoke', f: 'get', k: 'x', t_ns: '30' },
      { p: 1, type: 'ok', f: 'get', k: 'x', v: '7', t_ns: '40' },
      { p: 0, type: 'invoke', f: 'set', k: 'x', v: 7, t_ns: '10' },
      { p: 0, type: 'ok', f: 'set', k: 'x', v: 7, t_ns: '20' },
    ];
    for (const text of [
      events.map((event) => JSON.stringify(event)).join('\n'),
      JSON.stringify(events, null, 2),
    ]) {
      const said = await judged(text);
      expect(said).toMatch(/^true\n/);
      expect(said).toContain('fields: process=p,type=type,f=f,key=k,time=t_ns');
      expect(said).toContain('in the order of their times');
      expect(said).toContain('operations: get as read, set as write');
      expect(said).toContain('"1" and 1 are taken as one value');
    }
  });

  test('--map names the fields of JSON too', async () => {
    const text = [
      { machine: 'a', what: 'write', kind: 'invoke', x: 1 },
      { machine: 'a', what: 'write', kind: 'ok', x: 1 },
      { machine: 'b', what: 'read', kind: 'invoke' },
      { machine: 'b', what: 'read', kind: 'ok', x: 2 },
    ]
      .map((event) => JSON.stringify(event))
      .join('\n');
    const map = 'process=machine,f=what,type=kind,value=x';
    expect(await judged(text, { map })).toMatch(/^false\n.*returned 2/);
  });

  test('the end of an operation and its outcome apart, and a sum below them', async () => {
    const rows = [
      'client,op,event,value,status',
      '0,PUT,start,1,',
      '0,PUT,end,,error',
      '1,GET,start,,',
      '1,GET,end,1,ok',
      'Total,,,2,',
    ];
    const said = await judged(rows.join('\n'));
    expect(said).toMatch(/^true\n/);
    expect(said).toContain('line 6 holds no operation and was left out');
    expect(await judged(rows.join('\n').replace('error', 'aborted'))).toMatch(/^false\n/);
  });

  test.each([
    ['start_ms', 'end_ms', 1, '1.000 ms'],
    ['start', 'end', 0.001, '1.000 ms'],
    ['start', 'end', 1, '1 ns'],
    ['start', 'end', 1_770_000_000_000, '1770000000000.000 ms'],
  ])('times in %s and %s count %s as %s', async (start, end, tick, shown) => {
    const at = (n: number): string => String(Math.round(n * tick * 1000) / 1000);
    const rows = [
      `client,op,value,${start},${end}`,
      `0,write,1,${at(1)},${at(2)}`,
      `0,write,2,${at(3)},${at(4)}`,
      `1,read,1,${at(5)},${at(6)}`,
    ];
    expect(await judged(rows.join('\n'))).toContain(`had ended ${shown} before it began`);
  });

  test('a cas as Python writes it into a cell', async () => {
    const rows = [
      'thread,operation,argument,returned,began_at,ended_at',
      '0,write,1,None,0.1,0.2',
      '1,cas,"(1, 2)",True,0.3,0.4',
      '2,read,None,1,0.5,0.6',
    ];
    expect(await judged(rows.join('\n'))).toMatch(/^false\n.*returned 1/);
  });

  test('starts without ends are no history', async () => {
    const said = await judged('client,op,value,start\n0,write,1,100');
    expect(said).toContain('no operation has an end');
  });

  test('a field that only later events have', async () => {
    const text =
      '{"op":"write","thread":1,"arg":3,"t0":1,"t1":2}\n{"op":"read","thread":2,"got":4,"t0":3,"t1":4}';
    const map = 'start=t0,end=t1,result=got';
    expect(await judged(text, { map })).toMatch(/^false\n.*returned 4/);
    expect(await judged(text, { map: `${map}x` })).toContain('there is no field "gotx"');
  });

  test('an operation that no model knows is named', async () => {
    const rows = 'client,op,value,start,end\n0,frobnicate,1,1,2';
    expect(await judged(rows)).toContain('refused: no built-in model knows the operation "frob');
  });
});
