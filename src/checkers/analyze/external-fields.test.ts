/** Tests fields whose meaning shows only in their values, in every layout in which programs record them. */
import { describe, expect, test } from 'vitest';
import { checkText, csv, edn, go, rows } from './external.case.ts';

type Cell = string | number | boolean | undefined;
/** An operation on one object, with the cell of the additional field. */
type Call = readonly [f: string, value: Cell, cell: Cell];

/** Parses operations such as `write 5 NX; read 5`, in which `_` stands for no value. */
function parseCalls(text: string): Call[] {
  const parse = (word = '_'): Cell =>
    word === '_' ? undefined : /^(?:\d+|true|false)$/.test(word) ? JSON.parse(word) : word;
  return text.split('; ').map((call) => {
    const [f = '', value, cell] = call.split(' ');
    return [f, parse(value), parse(cell)];
  });
}

function jepsenEvents(name: string, calls: readonly Call[]): Record<string, Cell | null>[] {
  return calls.flatMap(([f, value = null, cell], i) => [
    {
      process: i % 3,
      type: 'invoke',
      f,
      value: f === 'read' ? null : value,
      [name]: f === 'read' ? undefined : cell,
    },
    { process: i % 3, type: 'ok', f, value, [name]: cell },
  ]);
}

const LAYOUTS: Readonly<Record<string, (name: string, calls: readonly Call[]) => string>> = {
  table: (name, calls) => csv(`key,op,value,${name}`, ...calls.map((call) => `x,${call.join()}`)),
  objects: (name, calls) =>
    rows(
      calls.map(([op, value = null, cell], i) => ({
        client: i % 3,
        op,
        value,
        [name]: cell,
        start: 2 * i + 1,
        end: 2 * i + 2,
      })),
    ),
  'Jepsen JSON': (name, calls) => rows(jepsenEvents(name, calls)),
  'Jepsen EDN': (name, calls) =>
    rows(jepsenEvents(name, calls))
      .replaceAll(/"([^"]+)":/g, ' :$1 ')
      .replaceAll(/(:type|:f) "(\w+)"/g, '$1 :$2')
      .replaceAll('null', 'nil'),
  'Jepsen table': (name, calls) =>
    [
      `process,type,f,value,${name}`,
      ...jepsenEvents(name, calls).map((event) => Object.values(event).join()),
    ].join('\n'),
};

const request = { nilRead: 'unset' } as const;

describe.each(Object.entries(LAYOUTS))('%s', (_, layout) => {
  // The third element is the verdict if the field is disregarded.
  test.each([
    ['seq', 'write a 1; read a 1; write b 2; write c 2; read c 2', true],
    ['seq_no', 'write a 0; read a 1; write b 1; write c 1; read c 2', true],
    ['epoch', 'write a 4; read a 4; write b 5; read b 4', true],
    ['lsn', 'write a 70; read a 70; write b 60; read b 60', true],
    ['guard', 'write a 0; write b 1; write c 1; read c', true],
    ['mode', 'write a NX; write b NX; read b', true],
    ['flags', 'write a XX; read a XX', true],
    ['policy', 'write a CREATE_ONLY; write b CREATE_ONLY; read a', false],
    ['precond', 'write a attribute_not_exists; write b attribute_not_exists; read b', true],
    ['nx', 'write a true; write b true; read b', true],
    ['overwrite', 'write a false; write b false; read b', true],
    ['was', 'write 5; write 6 5; write 7 5; read 7 7', true],
    ['displaced', 'write a none; write b a; write c a; read c none', true],
    ['before', 'write a; write b a; write c a; read c', true],
    ['ttl', 'write a 5; read a; read', false],
    ['ttl_ms', 'write a 5; read a 5; read _ 5', false],
    ['expiresAt', 'write a 17; write b 19; read', false],
    ['keep', 'write a 30s; read a; read', false],
    ['lease_ms', 'acquire _ 5; acquire _ 5', false],
    ['who', 'acquire _ A; acquire _ A; release _ A; release _ A', false],
    ['table', 'write a users; write b orders; read a users', false],
    ['tenant', 'write a 7; write b 9; read a 7; read b 9', false],
    ['shard', 'write a s1; write b s2; read a s1', false],
    ['metric', 'add 2 hits; add 3 misses; read 2 hits; read 3 misses', false],
    ['dropped', 'write a; write b true; read a', false],
    ['durable', 'write a true; write b false; read a true', false],
    ['dry_run', 'add 2; add 3 true; read 2', false],
    ['fate', 'write a; write b discarded; read a', false],
  ])('%s matters in: %s', async (name, calls, verdict) => {
    const text = layout(name, parseCalls(calls));
    const message = await checkText(text, { request });
    expect(message).toMatch(
      new RegExp(`^unknown\n.*(--assume ${name}=ignore|--map ignore=${name})`),
    );
    const flag = message.includes('--map ignore')
      ? { map: `ignore=${name}` }
      : { assumptions: { [name]: 'ignore' } };
    expect(await checkText(text, { request, ...flag })).toMatch(new RegExp(`^${verdict}`));
  });

  test.each<[string, (i: number) => Cell]>([
    ['seq', (i) => i],
    ['seq_no', (i) => Math.floor(i / 3)],
    ['epoch', (i) => 3 + Math.floor(i / 15)],
    ['coordinator', (i) => 2 + (i % 3)],
    ['via', (i) => `n${i % 5}`],
    ['shard', () => 4],
    ['consistency', () => 'quorum'],
    ['tls', () => true],
    ['ttl', () => 3600],
  ])('%s is harmless', async (name, cellAt) => {
    for (const last of [12, 11]) {
      const calls = Array.from({ length: 24 }, (_, i): Call => [
        i % 2 ? 'read' : 'write',
        i === 23 ? last : 1 + (i >> 1),
        cellAt(i),
      ]);
      expect(await checkText(layout(name, calls))).toMatch(new RegExp(`^${last === 12}`));
    }
  });

  test.each([
    ['seq', 'version', 'write a 1; read a 1; write b 2; write c 2; read c 2', false],
    ['seq', 'version', 'write a 1; read a 1; write b 2; write c 3; read c 3', true],
    ['was', 'previous', 'write 5; write 6 5; write 7 5; read 7 7', false],
    ['was', 'previous', 'write 5; write 6 5; write 7 6; read 7 7', true],
    ['ttl', 'expiry', 'write a 5; read a; read', true],
    ['table', 'key', 'write a users; write b orders; read a users', true],
  ])('--assume %s=%s decides: %s', async (name, role, calls, verdict) => {
    const options = { request, assumptions: { [name]: role } };
    expect(await checkText(layout(name, parseCalls(calls)), options)).toMatch(
      new RegExp(`^${verdict}`),
    );
  });
});

test.each([
  ['failed=outcome', edn('0 write 1', '0 write 2 -> 2 :failed true', '1 read nil -> 1')],
  [
    'aborted?=outcome',
    edn(
      '0 txn [[:append 1 1]] -> [[:append 1 1]] :aborted? true',
      '1 txn [[:r 1 nil]] -> [[:r 1 []]]',
    ),
  ],
  [
    'db=key',
    edn(
      '0 write [1 5] :db :a',
      '0 cas [1 [5 6]] :db :a',
      '0 write [1 7] :db :b',
      '1 read [1 nil] :db :a -> [1 6] :db :a',
    ),
  ],
  [
    'epoch=version',
    edn(
      '0 write [1 5] -> [1 5] :epoch 1',
      '0 cas [1 [5 6]] -> [1 [5 6]] :epoch 2',
      '1 read [1 nil] -> [1 6] :epoch 2',
      '1 read [1 nil] -> [1 6] :epoch 1',
    ),
  ],
  ['add:result=recorded', csv('op,value,result', 'add,1,0', 'add,1,0', 'read,,2')],
  [
    'incr:result=recorded',
    go('Op:incr Value:1 -> Value:0', 'Op:incr Value:1 -> Value:0', 'Op:get -> Value:2'),
  ],
  [
    'Input.Mode=ignore',
    go('Op:put Value:a Mode:IfAbsent', 'Op:put Value:b Mode:IfAbsent', 'Op:get -> Value:b'),
  ],
  [
    'Input.Lease=expiry',
    go('Op:put Value:a Lease:7', 'Op:get -> Value:a', 'Op:get -> Value:<nil>'),
  ],
  ['Input.Agent=holder', go('Op:lock Agent:a', 'Op:lock Agent:a', 'Op:unlock Agent:a')],
  [
    'Output.Seq=version',
    go('Op:put Value:a -> Seq:5', 'Op:put Value:b -> Seq:4', 'Op:get -> Value:b Seq:4'),
  ],
  ['arguments=expiry', csv('op,result', 'SET x 1 EX 5,OK', 'GET x,1', 'GET x,')],
  ['arguments', csv('op,result', 'SET x 1 NX,OK', 'SET x 2 NX,OK', 'GET x,2')],
])('is unknown and suggests %s', async (flag, text) => {
  expect((await checkText(text)).split('\n', 2)).toEqual([
    'unknown',
    expect.stringContaining(flag),
  ]);
});

test('a version with an unknown name does not excuse a stale read', async () => {
  const calls = Array.from({ length: 12 }, (_, i) => [
    `put,x,v${i},${50 + i}`,
    `get,x,v${i},${50 + i}`,
  ]);
  expect(await checkText(csv('op,key,value,lsn', ...calls.flat(), 'get,x,v0,50'))).toMatch(
    /^false/,
  );
});
