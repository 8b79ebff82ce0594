/** Tests that no verdict on a file from another tool rests on an ignored field or on one of several readings. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { convertHistory } from '../../report/convert-history.ts';
import { checkJob } from './check-job.ts';
import { checkText, csv, dir, edn, go, rows } from './external.case.ts';

type Case = readonly [
  name: string,
  text: string,
  verdict: boolean | 'unknown',
  options?: Parameters<typeof checkText>[1],
];

function verdicts(...all: readonly Case[]): void {
  test.each(all.map(([name, text, verdict, options]) => ({ name, text, verdict, options })))(
    '$name',
    async ({ text, verdict, options }) => {
      expect(await checkText(text, options)).toMatch(new RegExp(`^${verdict}\\b`));
    },
  );
}

const put = (value: string, version: number, err = 'OK'): string =>
  `Op:put Key:x Value:${value} Version:${version} -> Value: Version:0 Err:${err}`;
const get = (value: string, version: number, err = 'OK'): string =>
  `Op:get Key:x Value: Version:0 -> Value:${value} Version:${version} Err:${err}`;

describe('versions', () => {
  const zookeeper = (...more: readonly string[]): string =>
    csv(
      'op,key,value,expected_version,version,error',
      'create,/a,p,,0,',
      'setData,/a,q,0,1,',
      'setData,/a,r,-1,2,',
      ...more,
    );
  const consul = (...more: readonly string[]): string =>
    go(
      'Op:cas Key:x Value:a ModifyIndex:0 -> Success:true',
      'Op:get Key:x -> Value:a ModifyIndex:41 Success:true',
      'Op:cas Key:x Value:b ModifyIndex:41 -> Success:true',
      ...more,
    );
  const flat = (last: string): string =>
    csv('op,key,value,rev', 'put,x,a,7', 'get,x,a,7', 'put,x,b,12', last);
  const pairs = (last: string): string =>
    edn(
      '0 write [3 [nil 8]] -> [3 [1 8]]',
      '0 write [3 [nil 9]] -> [3 [2 9]]',
      '0 write [3 [nil 8]] -> [3 [3 8]]',
      last,
    );
  const maps = (version: number): string =>
    edn(
      '0 write {:value 8 :version 0}',
      `1 write {:value 9 :version ${version}}`,
      '2 read nil -> {:value 9 :version 2}',
    );
  const inline = (version: number): string =>
    rows(
      [0, version].flatMap((expected, i) =>
        ['invoke', 'ok'].map((type) => ({
          process: i,
          type,
          f: 'write',
          value: 5 + i,
          expected_version: expected,
        })),
      ),
    );
  verdicts(
    [
      'puts in turn',
      go(
        get('', 0, 'ErrNoKey'),
        put('a', 0),
        put('b', 0, 'ErrVersion'),
        put('c', 1, 'ErrMaybe'),
        get('c', 2),
      ),
      true,
    ],
    ['two puts of one version', go(put('a', 0), put('b', 1), put('c', 1)), false],
    ['two puts that create the key', go(put('a', 0), put('b', 0), get('b', 2)), false],
    ['a rejected put that is read', go(put('a', 0), put('b', 5, 'ErrVersion'), get('b', 2)), false],
    [
      'a put that is rejected for the right version',
      go(put('a', 0), get('a', 1), put('b', 1, 'ErrVersion')),
      false,
    ],
    ['a version that skips', go(put('a', 0), put('b', 1), get('b', 3)), 'unknown'],
    [
      'the same with a model',
      go(put('a', 0), put('b', 1), get('b', 3)),
      false,
      { model: 'versioned-register' },
    ],
    [
      'the same with a model without versions',
      go(put('a', 0), put('b', 1), get('b', 3)),
      'unknown',
      { model: 'register' },
    ],
    [
      'ZooKeeper',
      zookeeper('setData,/a,s,1,,BadVersion', 'create,/a,t,,,NodeExists', 'getData,/a,r,,2,'),
      true,
    ],
    ['ZooKeeper with an old version', zookeeper('setData,/a,s,1,3,'), false],
    [
      'Consul',
      consul(
        'Op:cas Key:x Value:c ModifyIndex:41 -> Success:false',
        'Op:get Key:x -> Value:b ModifyIndex:57 Success:true',
      ),
      true,
    ],
    [
      'Consul with an old index',
      consul('Op:cas Key:x Value:c ModifyIndex:41 -> Success:true'),
      false,
    ],
    ['one column of revisions', flat('get,x,b,12'), true],
    ['a revision that decreases', flat('put,x,c,9'), false],
    ['a revision that may be that of the store', flat('get,x,b,15'), 'unknown'],
    [
      'a column with an unfamiliar name',
      csv('op,key,value,stamp', 'put,x,a,0', 'put,x,b,1', 'put,x,c,1', 'get,x,c,3'),
      'unknown',
    ],
    ...['OK', 'ErrVersion'].map((error): Case => [
      `written as calls, with ${error}`,
      csv(
        'op',
        `"put('x', 'a', '0') -> ('OK')"`,
        `"put('x', 'b', '0') -> ('${error}')"`,
        `"get('x') -> ('a', '1', 'OK')"`,
      ),
      error !== 'OK',
    ]),
    ['pairs', pairs('1 read [3 [nil nil]] -> [3 [3 8]]'), true],
    ['pairs with an old version', pairs('1 read [3 [nil nil]] -> [3 [1 8]]'), false],
    ['maps', maps(1), true],
    ['maps with an old version', maps(0), false],
    ['beside the standard fields', inline(1), true],
    ['beside the standard fields, with an old version', inline(0), false],
    [
      'with any names',
      csv('op,value,need,got', 'put,a,0,1', 'put,b,1,2', 'put,c,1,3'),
      false,
      { map: 'ifversion=need,version=got' },
    ],
    [
      'a mismatch without a condition',
      csv('op,key,value,need,err', 'put,x,a,1,', 'put,x,b,1,ErrVersion', 'get,x,a,1,'),
      'unknown',
    ],
  );
});

describe('outcomes', () => {
  const vanished = (output: string): string =>
    go(
      'Op:put Key:x Value:a -> Ok:true',
      'Op:get Key:x -> Value:a Ok:true',
      `Op:get Key:x -> Value: ${output}`,
    );
  const late = (flag: string): string =>
    go(
      'Op:write Value:1',
      `Op:write Value:2 -> ${flag}`,
      'Op:read -> Value:1',
      'Op:read -> Value:2',
    );
  const refused = (old: number): string =>
    go(
      'Op:write Old:0 Value:1 -> Ok:true Value:0',
      `Op:cas Old:${old} Value:2 -> Ok:false Value:0`,
      'Op:read Old:0 Value:0 -> Ok:true Value:1',
    );
  const deletes = (found: boolean): string =>
    go(
      'Op:put Key:x Value:a -> Found:false',
      'Op:delete Key:x Value: -> Found:true',
      `Op:delete Key:x Value: -> Found:${found}`,
      'Op:get Key:x Value: -> Value: Found:false',
    );
  const unused = (read: number): string =>
    go(
      'Op:Store Value:1 -> Value:0 Ok:true',
      'Op:Store Value:2 -> Value:0 Ok:true',
      `Op:Load Value:0 -> Value:${read} Ok:false`,
    );
  const skipped = (...last: readonly string[]): string =>
    csv('op,key,value,result', 'put,x,a,ok', 'put,x,b,ok', ...last);
  verdicts(
    ['a read that is not ok', vanished('Ok:false'), 'unknown'],
    [
      'the same as absent',
      vanished('Ok:false'),
      false,
      { assumptions: { 'get:Ok:false': 'absent' } },
    ],
    ['the same as failed', vanished('Ok:false'), true, { assumptions: { 'Ok:false': 'failed' } }],
    ["a client's own error for a missing key", vanished('Err:badger: no entry'), 'unknown'],
    ['an error of the server', vanished('Err:no leader found'), true],
    ['a flag for a missing key', vanished('NotFound:true'), false],
    ['a write that is marked unknown', late('Unknown:true'), true],
    [
      'flags from a spreadsheet',
      csv('op,value,maybe', 'write,1,FALSE', 'write,2,TRUE', 'read,1,FALSE'),
      true,
    ],
    ['a write that is not', late('Unknown:false'), false],
    ['a write with an unfamiliar flag', late('Shaky:true'), 'unknown'],
    [
      'the same with its meaning',
      late('Shaky:true'),
      true,
      { assumptions: { 'Shaky:true': 'unknown' } },
    ],
    ['the same with its role', late('Shaky:true'), true, { map: 'unknown=Output.Shaky' }],
    ['a cas that is rightly refused', refused(3), true],
    ['a cas that is wrongly refused or failed', refused(1), 'unknown'],
    ['a cas that is wrongly refused', refused(1), false, { request: { failedCas: 'observed' } }],
    [
      'a cas that returns 0',
      csv('op,old,value,result', 'write,,1,', 'cas,4,2,0', 'cas,1,3,1', 'read,,,3'),
      true,
    ],
    ['a delete that finds nothing', deletes(false), true],
    ['a key that is deleted twice', deletes(true), false],
    ['fields that an operation does not use', unused(2), true],
    ['the same with a stale read', unused(1), false],
    ['a write with an unfamiliar status', skipped('put,x,a,replayed', 'get,x,b,ok'), 'unknown'],
    [
      'the same with its meaning',
      skipped('put,x,a,replayed', 'get,x,b,ok'),
      true,
      { assumptions: { replayed: 'failed' } },
    ],
    ['a stale read before it', skipped('get,x,a,ok', 'put,x,a,replayed'), false],
    [
      'a read of 0 from an absent key',
      go('Op:read -> Value:0', 'Op:write Value:1', 'Op:read -> Value:1'),
      'unknown',
    ],
    ['a read of 0 after a write', go('Op:write Value:1', 'Op:read -> Value:0'), false],
  );

  test('rejects an assumption that matches nothing', async () => {
    expect(await checkText(late('Unknown:true'), { assumptions: { ErrTypo: 'absent' } })).toMatch(
      /^rejected: --assume ErrTypo/,
    );
  });
});

describe('fields and results', () => {
  const previous = (result: number): string =>
    csv('op,value,returned', 'put,5,', 'put,6,5', `put,7,${result}`, 'get,,7');
  const appends = (old: string): string =>
    go(
      'Op:append Key:x Value:p -> Value:',
      'Op:append Key:x Value:q -> Value:p',
      `Op:append Key:x Value:r -> Value:${old}`,
      'Op:get Key:x -> Value:pqr',
    );
  const withField = (first: string, second: string, read = 2): string =>
    go(`Op:write Value:1 ${first}`, `Op:write Value:2 ${second}`, `Op:read -> Value:${read}`);
  const slots = csv('op,slot,value', 'write,p,1', 'write,q,2', 'read,p,1');
  verdicts(
    ['puts that return the previous value', previous(6), true],
    ['a put that returns an older one', previous(5), 'unknown'],
    ['the same as getset', previous(5), false, { map: 'getset=put' }],
    ['the same without results', previous(5), true, { map: 'ignore=result' }],
    ['appends that return the previous string', appends('pq'), true],
    ['an append that returns an older one', appends('p'), 'unknown'],
    [
      'the same with its meaning',
      appends('p'),
      false,
      { assumptions: { 'append:result': 'previous' } },
    ],
    [
      'adds that may return the previous sum',
      csv('op,value,result', 'add,1,0', 'add,1,1', 'read,,2'),
      'unknown',
    ],
    ['a further argument', csv('op', 'SET x 1 NX', 'SET x 2', 'GET x'), 'unknown'],
    ['a constant field', withField('Mode:fast', 'Mode:fast'), true],
    ['a field that repeats the value', withField('Echo:1', 'Echo:2'), true],
    ['metadata', withField('RequestId:8', 'RequestId:9'), true],
    ['a field that varies', withField('Lease:8', 'Lease:9'), 'unknown'],
    ['the same, ignored', withField('Lease:8', 'Lease:9'), true, { map: 'ignore=Input.Lease' }],
    ['an output that varies, and a stale read', withField('-> Epoch:8', '-> Epoch:9', 1), false],
    ['a constant condition', withField('Expected:7', 'Expected:7'), false],
    ['a key with an unfamiliar name', slots, 'unknown'],
    ['the same with its role', slots, true, { map: 'key=slot' }],
    [
      'no operation column',
      '5,<nil>,1,2\n6,<nil>,3,4\n<nil>,5,5,6\n',
      false,
      { map: 'value=1,result=2,start=3,end=4' },
    ],
    [
      'calls and returns with a payload',
      rows(
        [
          [1, 5, 0],
          [1, 6, 0],
          [0, 0, 5],
        ].flatMap(([Op, argument, Value]) => [
          { action: 'call', proc: 1, data: { Op, Value: argument } },
          { action: 'return', proc: 1, data: { Value } },
        ]),
      ),
      false,
      { map: 'read=0,write=1' },
    ],
  );

  test('names the field and the flag that settles it', async () => {
    expect(await checkText(withField('Lease:8', 'Lease:9'))).toContain(
      'the field Input.Lease of write was not interpreted, and has values such as 8. Use --map ignore=Input.Lease',
    );
  });
});

describe('kinds of objects', () => {
  const pops = (first: number, second: number): string =>
    csv('op,value', 'push,1', 'push,2', `pop,${first}`, `pop,${second}`);
  const nested = edn(
    '0 acquire nil',
    '0 acquire nil',
    '0 release nil',
    '0 release nil',
    '1 acquire nil',
  );
  const set = (...reads: readonly string[]): string =>
    edn('0 add 1', '0 add 2', ...reads.map((read) => `1 read nil -> ${read}`));
  const fork = (...reads: readonly string[]): string =>
    edn(
      '0 txn [[:w :x 1]]',
      '1 txn [[:w :y 1]]',
      ...reads.map((read, i) => `${2 + i} txn [[:r :x nil] [:r :y nil]] -> ${read}`),
    );
  const predicate = (read: number): string =>
    edn(
      '0 txn [[:w :x 1]]',
      '0 txn [[:w :x 2]]',
      `1 txn [[:r :x nil]] -> [[:r :x ${read}]]`,
      '1 txn [[:rp :true nil]] -> [[:rp :true {:x 2}]]',
    );
  verdicts(
    ['a stack or a queue', pops(1, 2), 'unknown'],
    ['a queue', pops(1, 2), true, { model: 'queue' }],
    ['a queue in reverse', pops(2, 1), false, { model: 'queue' }],
    ['neither', pops(2, 2), false],
    ['a lock that may be reentrant', nested, 'unknown'],
    ['a reentrant lock', nested, true, { model: 'reentrant-mutex' }],
    [
      'a reentrant lock with two holders',
      edn('0 acquire nil', '0 acquire nil', '0 release nil', '1 acquire nil'),
      false,
    ],
    ['a set that converges', set('#{1}', '#{1 2}'), 'unknown'],
    ['a set that may lose an element', set('#{1 2}', '#{1}'), 'unknown'],
    [
      'the same with final reads',
      set('#{1 2}', '#{1}'),
      false,
      { assumptions: { 'final-reads': 'yes' } },
    ],
    ['a set that is read as nil', set('nil'), 'unknown', { request: { checkers: ['set'] } }],
    [
      'the same after a full read',
      set('#{1 2}', 'nil'),
      true,
      { request: { checkers: ['set'], nilRead: 'any' } },
    ],
    [
      'a stale read without a fork',
      fork('[[:r :x 1] [:r :y nil]]', '[[:r :x 1] [:r :y 1]]'),
      'unknown',
    ],
    ['a long fork', fork('[[:r :x 1] [:r :y nil]]', '[[:r :x nil] [:r :y 1]]'), false],
    ['a predicate read', predicate(2), true],
    ['an anomaly beside a predicate read', predicate(1), false],
  );

  test.each([
    ['1', true],
    ['', false],
  ])('checks transactions for causal consistency: "%s"', async (read, verdict) => {
    const text = [
      'txn_id,client,op,key,value',
      '1,0,write,x,1',
      '1,0,write,z,1',
      '2,1,read,x,1',
      '2,1,write,y,1',
      '3,2,read,y,1',
      `3,2,read,z,${read}`,
    ].join('\n');
    expect(await checkText(text, { request: { checkers: ['causal'] } })).toMatch(
      new RegExp(`^${verdict}`),
    );
  });
});

describe('the order of lines', () => {
  /** Formats events, each given as `process type f value position`. The field `name` holds the position. */
  const lines = (name: string, ...events: readonly string[]): string =>
    events
      .map((event) => event.split(' '))
      .map(
        ([process, type, f, value, at]) =>
          `{:process ${process} :type :${type} :f :${f} :value ${value} :${name} ${at}}\n`,
      )
      .join('');
  const writes = ['0 invoke write 1 1', '0 ok write 1 2', '0 invoke write 2 3', '0 ok write 2 6'];
  for (const name of ['index', 'time'])
    verdicts(
      [
        `grouped, overlapping by ${name}`,
        lines(name, ...writes, '1 invoke read nil 4', '1 ok read 1 5'),
        true,
      ],
      [
        `grouped, stale by ${name}`,
        lines(name, '1 invoke read nil 7', '1 ok read 1 8', ...writes),
        false,
      ],
    );
  const interleaved = lines(
    'time',
    '2 invoke write 1 0',
    ...writes,
    '1 invoke read nil 4',
    '1 ok read 1 5',
    '2 info write 1 9',
  ).replace(/write :value 1 :time ([09])/g, 'write :value 3 :time $1');
  verdicts(
    ['interleaved against the times', interleaved, 'unknown'],
    ['the same by time', interleaved, true, { assumptions: { order: 'time' } }],
  );
});

test('a model may return several states', async () => {
  const model = join(dir, 'lossy.mjs');
  const step = "(s, op, { value }) => (op.f === 'write' ? [s, op.value] : s === value ? [s] : [])";
  writeFileSync(
    model,
    `export default { name: 'lossy', nondeterministic: true, init: 0, key: (s) => s, step: ${step} };`,
  );
  const reads = (...values: readonly number[]): Promise<string> =>
    checkText(edn('0 write 1', '0 write 2', ...values.map((value) => `1 read nil -> ${value}`)), {
      model,
    });
  expect(await reads(1, 1)).toMatch(/^true/);
  expect(await reads(1, 2)).toMatch(/^false/);
});

test('a custom model receives the further fields', async () => {
  const model = join(dir, 'tickets.mjs');
  const step =
    "(s, { fields }) => (fields['Output.Ticket'] === s + fields['Input.By'] ? fields['Output.Ticket'] : undefined)";
  writeFileSync(
    model,
    `export default { name: 'tickets', init: 0, key: (s) => s, step: ${step} };`,
  );
  const take = (ticket: number): string => `Op:take By:2 -> Ticket:${ticket} Desk:a`;
  expect(await checkText(go(take(2), take(4)), { model })).toMatch(/^true/);
  expect(await checkText(go(take(2), take(2)), { model })).toMatch(/^false/);
});

test.each([
  [1, /^true/],
  [2, /^false/],
])(
  'beside cas-version, the result %i of a read in a table is its version',
  async (version, verdict) => {
    const lines = [
      'process,type,f,value,result',
      '1,invoke,read,,',
      '1,ok,read,,0',
      '1,invoke,cas-version,"[0,2]",',
      '1,ok,cas-version,"[0,2]",',
      '1,invoke,read,,',
      `1,ok,read,2,${version}`,
    ];
    expect(await checkText(lines.join('\n'), { model: 'versioned-register' })).toMatch(verdict);
  },
);

describe('a counter without additions', () => {
  const read = (...values: readonly (number | '')[]): string =>
    csv('op,key,value', 'add,y,2', 'read,y,2', ...values.map((value) => `read,x,${value}`));
  const counter = { model: 'counter' };
  verdicts(
    ['is 0', read(0), true],
    ['is 0 or absent', read(0, '', 0), true, counter],
    ['is absent if it starts at 0', read('', 0), true, { ...counter, request: { initial: 0 } }],
    ['is not 2', read(0, 2), false],
    [
      'may be 0 if other counters are also written',
      csv('op,key,value', 'write,y,1', 'add,y,2', 'read,y,3', 'read,x,0'),
      'unknown',
    ],
    [
      'is not 0 if it starts at 5',
      csv('op,key,value', 'add,y,2', 'read,y,7', 'read,x,0'),
      false,
      { ...counter, request: { initial: 5 } },
    ],
  );
});

describe('reads that fill both value and result', () => {
  /** Each step writes a value, which a read then returns in two cells. */
  const steps = (...all: readonly (readonly [written: number, value: number, result: number])[]) =>
    csv(
      'op,value,result',
      ...all.flatMap(([written, value, result]) => [
        `write,${written},`,
        `read,${value},${result}`,
      ]),
    );
  const equal = Array.from({ length: 300 }, (_, i) => [i + 1, i + 1, i + 1] as const);
  const versions = steps([10, 10, 1], [1, 1, 2]);
  const byValue = { assumptions: { 'read:response': 'value' } };
  const versioned = { model: 'versioned-register' };
  verdicts(
    ['versions that were also written', versions, 'unknown'],
    ['the same, with the field named', versions, true, byValue],
    ['versions that long equal the values', steps(...equal, [7, 7, 301]), 'unknown'],
    ['versions that were never written', steps([10, 10, 1], [20, 20, 2]), true],
    ['a wrong version', steps([10, 10, 1], [20, 20, 1]), false, versioned],
    ['a constant status', steps([10, 10, 1], [20, 20, 1]), true],
    ['a stale value beside a status', steps([10, 10, 0], [20, 10, 0]), false],
    ['an unused value', steps([1, 2, 1], [2, 1, 2]), true],
  );

  const table = (...lines: readonly string[]): string => csv('op,value,result', ...lines);
  const sums = table('add,5,', 'add,7,', 'read,12,2');
  const zeros = table('cas-version,"[0,10]",1', 'read,0,10');
  verdicts(
    ['a sum and its version', sums, 'unknown'],
    ['a sum, with the field named', sums, true, byValue],
    ['a sum beside an amount', table('add,1,', 'add,1,', 'read,1,2'), true],
    ['a list and its version', table('append,5,', 'append,7,', 'read,"[5,7]",2'), 'unknown'],
    ['a list beside an element', table('append,5,', 'append,7,', 'read,7,"[5,7]"'), true],
    ['a list that lacks an element', table('append,5,', 'append,7,', 'read,7,[7]'), false],
    ['a written list and its version', table('write,"[5,6]",', 'read,"[5,6]",1'), true],
    [
      'the initial value and its version',
      table('read,7,1', 'write,8,'),
      'unknown',
      { request: { initial: 7 } },
    ],
    [
      'the version of a deleted key',
      table('write,1,', 'read,1,1', 'delete,,', 'read,,2'),
      'unknown',
    ],
    [
      'an expectation without a result',
      table('write,1,', 'read,1,1', 'write,2,', 'read,2,'),
      'unknown',
    ],
    [
      'a placeholder for an absent key',
      csv('op,value,result,error', 'read,-1,0,not found', 'write,10,,', 'read,10,1,'),
      true,
    ],
    ['an unused value beside cas-version', zeros, 'unknown'],
    ['the same, with result named', zeros, true, { assumptions: { 'read:response': 'result' } }],
  );

  test('a joined file without writes has both readings', async () => {
    const parts = ['0,write,10,,1,2', '1,read,10,1,3,4'].map((row, i) => {
      const path = join(dir, `responses-${i}.csv`);
      writeFileSync(path, `client,op,value,result,start,end\n${row}\n`);
      return path;
    });
    const { verdict } = await checkJob({ path: parts[0] as string, parts, request: {} });
    expect(verdict).toMatchObject({ valid: 'unknown', reason: 'ambiguous' });
  });

  test('a status word in the result keeps an anomaly on the fast path', async () => {
    const path = join(dir, 'status-words.csv');
    writeFileSync(path, table('write,10,ok', 'write,20,ok', 'read,10,ok'));
    const { verdict, declined } = await checkJob({ path, request: {} });
    expect([verdict.valid, declined]).toEqual([false, undefined]);
  });

  test.each([
    ['result', steps([5, 0, 5], [0, 0, 0], [6, 0, 6], [7, 0, 99]), 99],
    ['value', steps([2, 2, 1], [30, 30, 2], [40, 99, 3]), 99],
  ])('an anomaly of both readings is shown for the likely %s', async (_, text, returned) => {
    expect(await checkText(text)).toMatch(new RegExp(`^false\\n.*returned ${returned}\\b`));
  });
});

test('says how the file was read, on the fast path too', async () => {
  const path = join(dir, 'summary');
  writeFileSync(path, go(put('a', 0), put('b', 0, 'ErrVersion'), get('a', 1)));
  expect((await checkJob({ path, request: {} })).reading).toMatch(
    /^versioned-register \(cas-version, read\); put with ErrVersion means mismatch; versions in /,
  );
  writeFileSync(path, csv('op,value', 'write,1', 'read,1'));
  const { reading, declined } = await checkJob({ path, request: {} });
  expect([reading, declined]).toEqual(['register (read, write)', undefined]);
});

test.each(['jsonl', 'edn'])('converting to %s keeps versions and mismatches', async (extension) => {
  const input = join(dir, 'versions.txt');
  const path = join(dir, `versions.${extension}`);
  for (const version of [0, 1]) {
    writeFileSync(input, go(put('a', 0), get('a', 1), put('b', version, 'ErrVersion')));
    await convertHistory(input, path, { store: dir });
    expect((await checkJob({ path, request: {} })).verdict.valid).toBe(version === 0);
  }
});

describe('columns with unfamiliar names', () => {
  const skipped = (column: string, yes: string, no: string): string =>
    csv(`op,key,value,${column}`, `put,x,a,${yes}`, `put,x,b,${no}`, `get,x,a,${yes}`);
  const stamped = (column: string, ...cells: readonly number[]): string =>
    csv(
      `op,key,value,${column}`,
      ...['put,x,5', 'get,x,5', 'put,x,6', 'get,x,6'].map((row, i) => `${row},${cells[i]}`),
    );
  const lock = (column: string, ...lines: readonly string[]): string =>
    csv(`op,key,${column}`, ...lines);
  const nested = ['lock,L,A', 'lock,L,A', 'unlock,L,A', 'unlock,L,A', 'lock,L,B'];
  verdicts(
    ['a flag of letters', skipped('kept', 'Y', 'N'), 'unknown'],
    ['a flag of words', skipped('disposition', 'kept', 'dropped'), 'unknown'],
    ['a message that denies a write', skipped('message', 'stored', 'not stored'), true],
    [
      'a flag in the output',
      go(
        'Op:put Value:1 -> Value:0 Lost:0',
        'Op:put Value:2 -> Value:0 Lost:1',
        'Op:get -> Value:1 Lost:0',
      ),
      'unknown',
    ],
    [
      'a part of the key',
      csv('op,bucket,key,value', 'put,t1,k,1', 'put,t2,k,2', 'get,t1,k,1'),
      'unknown',
    ],
    ['a version', stamped('stamp', 15, 15, 16, 15), 'unknown'],
    ['a condition that is named like metadata', stamped('base_index', 7, 0, 7, 0), 'unknown'],
    ['a measurement', stamped('rtt', 15, 40, 15, 31), true],
    ['a row number', stamped('ordinal', 0, 1, 2, 3), true],
    [
      'an owner that acquires a lock again',
      lock('owner', ...nested),
      true,
      { model: 'reentrant-mutex' },
    ],
    ['the same under another name', lock('who', ...nested), 'unknown'],
    ['two owners', lock('owner', 'lock,L,A', 'lock,L,B'), false],
    ['a release by another owner', lock('owner', 'lock,L,A', 'unlock,L,B', 'lock,L,B'), 'unknown'],
    [
      'a status that contradicts the type',
      edn('0 write 1', '0 cas [2 3] -> [2 3] :status "CONFLICT"', '1 read nil -> 1'),
      true,
    ],
    [
      'a response field beside an unused input',
      go('Op:put Arg:a -> Reply:', 'Op:get Arg: -> Reply:a'),
      true,
    ],
    [
      'the error of a Redis client for an absent key',
      csv('op,value,error', 'put,a,', 'get,,redis: nil'),
      false,
    ],
  );
});

describe('constant results', () => {
  const cas = (...lines: readonly string[]): string => csv('op,expected,value,result', ...lines);
  const set = (second: number): string =>
    csv('op,value,result', 'add,1,true', `add,${second},true`, 'contains,1,true');
  const counter = (f: string): string => csv('op,value,result', `${f},1,0`, `${f},1,0`, 'read,,2');
  const refused = cas('write,,1,', 'cas,4,2,1', 'cas,5,3,1', 'read,,,1');
  verdicts(
    ['a cas that may return the value 1', refused, 'unknown'],
    ['the same with its meaning', refused, true, { assumptions: { 'cas:result': 'previous' } }],
    ['a cas that returns a flag', cas('write,,1,', 'cas,1,2,1', 'cas,1,3,0', 'read,,,2'), true],
    [
      'a cas that returns the previous value',
      cas('write,,3,', 'cas,3,1,3', 'cas,5,4,1', 'read,,,1'),
      true,
    ],
    ['a stale previous value', cas('write,,3,', 'cas,3,1,3', 'cas,5,4,3'), false],
    ['a fetch-and-add that always returns 0', counter('fetch_add'), 'unknown'],
    ['an element that is new twice', set(1), 'unknown'],
    ['two new elements', set(2), true],
  );
});

test('converting leaves the choice between a stack and a queue open', async () => {
  const input = join(dir, 'jobs.csv');
  const path = join(dir, 'jobs.jsonl');
  writeFileSync(input, csv('op,value', 'push,1', 'push,2', 'pop,1', 'pop,2'));
  for (const [assume, valid] of [
    [undefined, 'unknown'],
    [['model=queue'], true],
    [['model=stack'], false],
  ] as const) {
    await convertHistory(input, path, { store: dir, assume });
    expect((await checkJob({ path, request: {} })).verdict.valid).toBe(valid);
  }
});
