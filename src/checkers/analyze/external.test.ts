/** Tests that external histories are interpreted as intended and that each inference is reported. */
import { describe, expect, test } from 'vitest';
import { checkText } from './external.case.ts';

const STALE = [
  'who,op,key,value,from,to',
  '0,write,x,1,1.5,2.25',
  '1,write,x,2,3.5,4.25',
  '2,read,x,1,5.5,6.25',
];
const MAP = 'process=who,f=op,start=from,end=to';
const ROWS = STALE.slice(1);

describe('finds a stale read in a table of any format', () => {
  const cells = (rows: readonly string[], separator: string): string =>
    rows.join('\n').replaceAll(',', separator);
  test.each<[string, string | Buffer, string?]>([
    ['as programs write it', STALE.join('\n')],
    ['without a header', ROWS.join('\n'), 'process=1,f=2,key=3,value=4,start=5,end=6'],
    ['with a title and empty rows above', ['Run 7,,,,,', ',,,,,', '', ...STALE].join('\r\n')],
    ['with a line that declares the separator', ['sep=;', cells(STALE, ';')].join('\n')],
    ['with decimal commas', cells(STALE, ';').replaceAll('.', ',')],
    ['with decimal commas between tabs', cells(STALE, '\t').replaceAll('.', ',')],
    ['as Unicode text', Buffer.from(`\uFEFF${cells(STALE, '\t')}`, 'utf16le')],
    ['with spaces and capital letters', STALE.join('\n').replaceAll('write', ' Write ')],
    [
      'with thousands separators',
      STALE.join('\n')
        .replaceAll(',1,', ',"1,250",')
        .replace(/"1,250"(.*)$/, '1250$1'),
    ],
    ['with full-width digits', STALE.join('\n').replace('5.5', '５．５')],
    ['in Markdown', ['```', ...STALE, '```'].join('\n')],
    [
      'as a Markdown table',
      STALE.toSpliced(1, 0, '---,---,---,---,---,---')
        .map((row) => `| ${row.replaceAll(',', ' | ')} |`)
        .join('\n'),
    ],
  ])('%s', async (_, text, map = MAP) => {
    expect(await checkText(text, { map }, 'table.csv')).toMatch(/^false\n.*returned 1/);
  });

  test.each(['', '.0'])('preserves the order of 64-bit timestamps%s', async (point) => {
    const since1970 = (n: number): string =>
      `17700000000000000${String(n).padStart(2, '0')}${point}`;
    const rows = STALE.map((row, i) =>
      i === 0 ? row : row.replace(/[\d.]+,[\d.]+$/, `${since1970(2 * i)},${since1970(2 * i + 1)}`),
    );
    expect(await checkText(rows.join('\n'), { map: MAP })).toMatch(/^false\n.*returned 1/);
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
    ['with dots', () => '1.3.2026'],
    ['with slashes, all on one day', () => '3/1/2026'],
    ['with slashes and an unambiguous month', (i: number) => `3/${14 + i}/2026`],
  ])('%s', async (_, day) => {
    expect(await checkText(dated(on(day)), { map: MAP })).toMatch(/^false\n.*returned 1/);
  });

  test('rejects dates with an ambiguous month', async () => {
    const output = await checkText(dated(on((i) => `3/${1 + i}/2026`)), { map: MAP });
    expect(output).toContain('an earlier date is 3/1/2026, so the month is ambiguous');
  });
});

describe('objects printed by programs', () => {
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
    ['a Python list', `[${quotes.join(', ')}]`, /returned "it's"/],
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
  ])('%s', async (_, text, message, map) => {
    expect(await checkText(text, map === undefined ? {} : { map })).toMatch(
      new RegExp(`^false\\n.*${message.source}`),
    );
  });

  test('rejects unrecognized syntax', async () => {
    for (const text of ['{a: [1, 2}', '{a: {b: 1}', "{'a' 1}", `{a: ${'['.repeat(20_000)}`])
      expect(await checkText(text)).toMatch(/^rejected|truncated/);
  });
});

test.each<[string, string, string?]>([
  [
    'numeric operation codes, as in Porcupine’s models',
    `[{"ClientId":0,"Input":{"Op":1,"Key":"x","Value":"y"},"Call":0,"Output":{"Value":""},"Return":10},
{"ClientId":1,"Input":{"Op":0,"Key":"x","Value":""},"Call":20,"Output":{"Value":"z"},"Return":30}]`,
    'read=0,write=1',
  ],
  [
    'Rust, internally tagged events with two-part timestamps',
    `{"thread":"ThreadId(2)","kind":"Invoke","op":{"type":"Write","value":1},"ts":{"secs":1,"nanos":5}}
{"thread":"ThreadId(2)","kind":"Ok","op":{"type":"Write","value":1},"ts":{"secs":1,"nanos":9}}
{"thread":"ThreadId(3)","kind":"Invoke","op":{"type":"Read"},"ts":{"secs":2,"nanos":5}}
{"thread":"ThreadId(3)","kind":"Ok","op":{"type":"Read","value":"z"},"ts":{"secs":2,"nanos":9}}`,
  ],
  [
    'Rust, externally tagged events',
    `[{"process":0,"time":1,"event":{"Invoke":{"Write":{"key":1,"value":2}}}},{"process":0,"time":2,"event":{"Return":"WriteOk"}},
{"process":1,"time":3,"event":{"Invoke":{"Read":{"key":1}}}},{"process":1,"time":4,"event":{"Return":{"ReadOk":{"value":"z"}}}}]`,
  ],
  [
    'Java, with ids in the names and booleans',
    `{"processId":1,"eventType":"INVOKE","operation":"WRITE","value":true,"nanoTime":100}
{"processId":1,"eventType":"OK","operation":"WRITE","value":true,"nanoTime":200}
{"processId":2,"eventType":"INVOKE","operation":"READ","nanoTime":300}
{"processId":2,"eventType":"OK","operation":"READ","value":"z","nanoTime":400}`,
  ],
  [
    'dates as times, and a cas with named values',
    ['write 1', 'cas {"from":1,"to":2}', 'read null "z"']
      .flatMap((line, i) => {
        const [f, invoked, output = invoked] = line.split(' ');
        return [`"invoke","value":${invoked}`, `"ok","value":${output}`].map(
          (type, j) =>
            `{"process":0,"f":"${f}","type":${type},"time":"2026-03-01T10:00:0${2 * i + j}Z"}`,
        );
      })
      .join('\n'),
  ],
])('reads events printed by %s', async (_, text, map) => {
  expect(await checkText(text, map === undefined ? {} : { map })).toMatch(/^false\n.*returned "z"/);
});

test.each([
  ['Python, Kotlin', "Op(client=1, f='write', value=5, start=1, end=2)", '\n'],
  ['a Python list', "Op(client=1, f='write', value=5, start=1, end=2)", ', '],
  ['Java', 'Operation{client=1, type=WRITE, value=5, start=1, end=2}', '\n'],
  ['Java records', 'Operation[client=1, type=WRITE, value=5, start=1, end=2]', '\n'],
  ['a list of records', 'Operation[client=1, type=WRITE, value=5, start=1, end=2]', ', '],
])('reads data classes: %s', async (_, write, between) => {
  const read = write
    .replace(/write/i, 'read')
    .replace('value=5, start=1, end=2', 'value=4, start=3, end=4');
  const both = `${write}${between}${read}`;
  const text = between === ', ' ? `[${both}]` : both;
  expect(await checkText(text)).toMatch(/^false\n.*returned 4/);
});

test('accepts a response that contains both the outcome and the value read', async () => {
  const text = `{"thread":1,"op":"write","arg":5,"start":1,"end":2,"res":{"ok":true}}
{"thread":2,"op":"read","start":3,"end":4,"res":{"ok":true,"value":4}}`;
  expect(await checkText(text)).toMatch(/^false\n.*returned 4/);
});

test('reports numeric operation codes as ambiguous', async () => {
  const rows = 'client,op,value,start,end\n0,1,5,1,2';
  expect(await checkText(rows)).toContain(
    'the operation is 1: specify what it means, as in --map read=0',
  );
});

describe('tables printed by programs', () => {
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
    ['with single spaces', cells.map((row) => row.join(' '))],
    ['by pandas', columns.map((row, i) => `${i === 0 ? ' ' : i - 1}  ${row.join('')}`)],
    ['by psql', columns.map((row) => row.join('|')).toSpliced(1, 0, rule ?? '')],
    [
      'by MySQL',
      [`+${rule}+`, ...columns.map((row) => `|${row.join('|')}|`), `+${rule}+`, '3 rows in set'],
    ],
  ])('%s', async (_, lines) => {
    expect(await checkText(lines.join('\n'))).toMatch(/^false\n.*returned 1/);
  });

  test('rejects a table with omitted rows', async () => {
    const output = await checkText('client op value start end\na write 1 1 2\nb read 5 6');
    expect(output).toContain('line 3: the row has 4 cells but the header has 5');
  });

  test('reads a table without a header', async () => {
    const rows = ['0,invoke,write,1', '0,ok,write,1', '1,invoke,read,', '1,ok,read,2'];
    expect(await checkText(rows.join('\n'))).toMatch(/^false\n.*returned 2/);
    // Ambiguous column names are an error. A data row below them must not be used as the header instead.
    expect(await checkText(['client,worker,f,type', ...rows].join('\n'))).toMatch(/could both be/);
  });
});

describe('outcome columns with arbitrary names', () => {
  const checkWith = (name: string, write: string, read: string): Promise<string> =>
    checkText(
      `client,op,value,start,end,${name}\n1,write,1,1,2,${write}\n1,write,2,3,4,${read}\n2,read,2,5,6,${write}`,
    );
  test.each([
    ['applied', 'true', 'false'],
    ['status', '200', '409'],
  ])('%s: %s or %s', async (name, good, bad) => {
    expect(await checkWith(name, good, good)).toMatch(/^true/);
    expect(await checkWith(name, good, bad)).toMatch(/^false\n.*returned 2/);
  });

  test('recognizes a response that is an outcome', async () => {
    const rows = (became: string): string =>
      `client,op,value,start,end,result\n0,write,1,1,2,OK\n0,write,2,3,4,${became}\n1,read,,5,6,1`;
    expect(await checkText(rows('OK'))).toMatch(/^false\n.*returned 1/);
    expect(await checkText(rows('TIMEOUT'))).toMatch(/^true/);
  });
});

test.each([
  ['start', 'duration', '0.5'],
  ['start_ms', 'latency_us', '500'],
  ['start_s', 'elapsed_ms', '500'],
])('accepts operations named %s and %s', async (start, duration, half) => {
  const rows = (long: string): string =>
    `client,op,value,${start},${duration}\n0,write,1,1,${half}\n0,write,2,2,${long}\n1,read,1,3,${half}`;
  expect(await checkText(rows(half))).toMatch(/^false\n.*returned 1/);
  expect(await checkText(rows(`${Number(half) * 4}`))).toMatch(/^true/);
});

test('accepts all arguments in one cell and two-word operation names', async () => {
  const rows = (stale: string): string =>
    `client,op,result,start,end\n0,SET x 1,OK,1,2\n0,SET x 2,OK,3,4\n1,GET x,${stale},5,6`;
  const output = await checkText(rows('1'));
  expect(output).toMatch(/^false\n.*returned 1/);
  expect(output).toContain('"SET x 1" was parsed as f=set,key=x,value=1');
  expect(await checkText(rows('2'))).toMatch(/^true/);
  const named = 'client,op,value,start,end\n0,write it,1,1,2\n1,read it,2,3,4';
  expect(await checkText(named)).toMatch(
    /^rejected: no built-in model supports the operation "write it"/,
  );
  expect(await checkText(named, { map: 'write=write it,read=read it' })).toMatch(/^false/);
});

test('reads JMeter samples', async () => {
  const rows = `timeStamp,elapsed,label,value,threadName,success
1700000000000,5,write,1,t1,true\n1700000000010,5,write,2,t1,true\n1700000000020,5,read,1,t2,true`;
  expect(await checkText(rows, { map: 'f=label' })).toMatch(/^false\n.*returned 1/);
});

test('reports a duration without a unit as ambiguous', async () => {
  const rows = 'client,op,value,start,latency\n0,write,1,2026-03-01 10:00:00.5,12';
  expect(await checkText(rows)).toContain('line 2: the duration is 12, but its unit is unknown');
});

test('shows 64-bit values exactly as written', async () => {
  const rows =
    'client,op,value,start,end\n0,write,9007199254740993,1,2\n0,read,9007199254740992,3,4';
  expect(await checkText(rows)).toMatch(/^false\n.*returned 9007199254740992,/);
});

test.each([
  "[(0, 'invoke', 'write', 1), (0, 'ok', 'write', 1),\n (1, 'invoke', 'read', None), (1, 'ok', 'read', 2)]",
  '[0,"invoke","write",1]\n[0,"ok","write",1]\n[1,"invoke","read",null]\n[1,"ok","read",2]\n',
  '[[0,"invoke","write","x",1],[0,"ok","write","x",1],[1,"invoke","read","x",null],[1,"ok","read","x",2]]',
])('reads events written as lists: %s', async (text) => {
  expect(await checkText(text)).toMatch(/^false\n.*returned 2/);
  expect(await checkText(text.replace('"ok"', '7').replace("'ok'", '7'))).toMatch(
    /expected an event/,
  );
});

test('finds Jepsen events inside an issue report', async () => {
  const text = `It's wrong, I think:

**{:type :invoke, :f :write, :value 4, :process 3}**
{:type :ok, :f :write, :value 4, :process 3}
=> (def h [{:type :invoke, :f :read, :value nil, :process 5}
           {:type :ok, :f :read, :value 3, :process 5}])
{:valid? false, :op {:type :ok, :f :read, :value 3, :process 5}}`;
  const output = await checkText(text, {}, 'issue.md');
  expect(output).toMatch(/^false\n.*returned 3/);
  expect(output).toContain('4 events were extracted from the surrounding text');
});

test.each([
  [
    '1.250',
    '3,5',
    'the number "1.250" may contain a thousands separator, because other cells use a decimal comma',
  ],
  ['1,250', '900', 'the number "1,250" may contain a thousands separator or a decimal separator'],
  ['1.250', '1.250.000', 'the number "1.250" may contain a thousands separator, as other cells do'],
  ['2.1E+03', '0,5', '"2.1E+03" was rounded by a spreadsheet'],
])('reports an ambiguous number: %s next to %s', async (one, other, message) => {
  const separator = one.includes('.') ? ';' : '\t';
  const rows = [
    ['client', 'op', 'value', 'start', 'end'],
    ['0', 'write', '1', other, one],
  ];
  const output = await checkText(rows.map((row) => row.join(separator)).join('\n'));
  expect(output).toContain(`history, line 2: ${message}`);
});

test.each([
  ['in a code fence', ['```json', '@', '```', '']],
  ['below a comment', ['// from run 7', '@']],
  ['below a Python comment', ['# from run 7', '', '@']],
])('reads events %s', async (_, around) => {
  const events = [
    '{"process":0,"type":"invoke","f":"write","value":1}',
    '{"process":0,"type":"ok","f":"write","value":1}',
    '{"process":0,"type":"invoke","f":"read","value":null}',
    '{"process":0,"type":"ok","f":"read","value":2}',
  ];
  const text = around.join('\n').replace('@', events.join('\n'));
  expect(await checkText(text)).toMatch(/^false\n.*returned 2/);
});

test.each([
  '11:59:5@ AM',
  '59:0@.0',
  '2026/03/14 09:00:0@',
  '14 Mar 2026 09:00:0@',
  'Sat Mar 14 09:00:0@ 2026',
  '2026-03-14 09:00:00.00000000@ +0100 CET m=+0.00001',
])('reads timestamps such as %s', async (form) => {
  const rows = STALE.map((row, i) => {
    const at = (n: number): string => form.replace('@', `${n}`);
    return i === 0 ? row : row.replace(/[^,]+,[^,]+$/, `${at(2 * i)},${at(2 * i + 1)}`);
  });
  expect(await checkText(rows.join('\n'), { map: MAP })).toMatch(/^false\n.*returned 1/);
});

describe('alternative names', () => {
  test('accepts JSON fields with numeric strings and orders events by timestamp', async () => {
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
      const output = await checkText(text);
      expect(output).toMatch(/^true\n/);
      expect(output).toContain('fields: process=p,type=type,f=f,key=k,time=t_ns');
      expect(output).toContain('sorted by time');
      expect(output).toContain('operations: get as read, set as write');
      expect(output).toContain('"1" and 1 are treated as one value');
    }
  });

  test('applies --map to JSON fields', async () => {
    const text = [
      { machine: 'a', what: 'write', kind: 'invoke', x: 1 },
      { machine: 'a', what: 'write', kind: 'ok', x: 1 },
      { machine: 'b', what: 'read', kind: 'invoke' },
      { machine: 'b', what: 'read', kind: 'ok', x: 2 },
    ]
      .map((event) => JSON.stringify(event))
      .join('\n');
    const map = 'process=machine,f=what,type=kind,value=x';
    expect(await checkText(text, { map })).toMatch(/^false\n.*returned 2/);
  });

  test('accepts separate end and outcome columns followed by a totals row', async () => {
    const rows = [
      'client,op,event,value,status',
      '0,PUT,start,1,',
      '0,PUT,end,,error',
      '1,GET,start,,',
      '1,GET,end,1,ok',
      'Total,,,2,',
    ];
    const output = await checkText(rows.join('\n'));
    expect(output).toMatch(/^true\n/);
    expect(output).toContain('line 6 contains no operation and was skipped');
    expect(await checkText(rows.join('\n').replace('error', 'aborted'))).toMatch(/^false\n/);
  });

  test.each([
    ['start_ms', 'end_ms', 1, '1.000 ms'],
    ['start', 'end', 0.001, '1.000 ms'],
    ['start', 'end', 1, '1 ns'],
    ['start', 'end', 1_770_000_000_000, '1770000000000.000 ms'],
  ])('with times in %s and %s, interprets %s as %s', async (start, end, tick, shown) => {
    const at = (n: number): string => String(Math.round(n * tick * 1000) / 1000);
    const rows = [
      `client,op,value,${start},${end}`,
      `0,write,1,${at(1)},${at(2)}`,
      `0,write,2,${at(3)},${at(4)}`,
      `1,read,1,${at(5)},${at(6)}`,
    ];
    expect(await checkText(rows.join('\n'))).toContain(`completed ${shown} before it began`);
  });

  test('accepts a cas written into a cell by Python', async () => {
    const rows = [
      'thread,operation,argument,returned,began_at,ended_at',
      '0,write,1,None,0.1,0.2',
      '1,cas,"(1, 2)",True,0.3,0.4',
      '2,read,None,1,0.5,0.6',
    ];
    expect(await checkText(rows.join('\n'))).toMatch(/^false\n.*returned 1/);
  });

  test('rejects a history with start times but no end times', async () => {
    const output = await checkText('client,op,value,start\n0,write,1,100');
    expect(output).toContain('no operation has an end');
  });

  test('recognizes a field that only appears in later events', async () => {
    const text =
      '{"op":"write","thread":1,"arg":3,"t0":1,"t1":2}\n{"op":"read","thread":2,"got":4,"t0":3,"t1":4}';
    const map = 'start=t0,end=t1,result=got';
    expect(await checkText(text, { map })).toMatch(/^false\n.*returned 4/);
    expect(await checkText(text, { map: `${map}x` })).toContain('there is no field "gotx"');
  });

  test('names an operation that no model supports', async () => {
    const rows = 'client,op,value,start,end\n0,frobnicate,1,1,2';
    expect(await checkText(rows)).toContain(
      'rejected: no built-in model supports the operation "frob',
    );
  });
});
