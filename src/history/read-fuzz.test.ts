/** Mutates a valid history in every format. Each result must be a history or a `UserError`, never another exception. */
import { expect, test } from 'vitest';
import { TEST_SEED, cases } from '../base/cases.case.ts';
import { type Random, random } from '../base/random.ts';
import { UserError } from '../base/user-error.ts';
import { textToColumns } from './columnar-text.case.ts';
import { testDirectory } from './directory.case.ts';
import { normalizeHistory } from '../checkers/analyze/import/normalize-history.ts';
import { parseHistory, readHistory } from './read.ts';
import {
  operationFiles,
  put,
  range,
  remove,
  revoke,
  writeReport,
} from './import/tools/etcd.case.ts';

const SAMPLES: Readonly<Record<string, string>> = {
  'JSON Lines': `{"hermes":1,"model":"register","initial":0}
{"index":0,"process":0,"type":"invoke","f":"cas","key":"x","value":[0,1],"time":5}
{"index":1,"process":"nemesis","type":"info","f":"start kill","value":{"id":1,"nodes":["n1"]},"time":6}
{"index":2,"process":0,"type":"fail","f":"cas","key":"x","value":[0,1],"error":"timeout","time":7}\n`,
  'JSON transactions': `[{"process":0,"type":"invoke","f":"txn","value":[["append",1,2],["r",1,null]]},
{"process":0,"type":"ok","f":"txn","value":[["append",1,2],["r",1,[2]]]}]`,
  'wrapped JSON': `{"run":1,"clients":[{"id":0,"ops":[{"op":"put","input":{"key":"a","value":1},"start":1,"end":2}]},
{"id":1,"ops":[{"op":"get","input":{"key":"a"},"output":{"value":1},"start":3,"end":4}]}]}`,
  'a data frame':
    '{"columns":["client","op","value","start","end"],"data":[[0,"write",1,1,2],[1,"read",1,3,4]]}',
  'a Porcupine visualization': `{"Partitions":[{"History":[{"ClientId":0,"Start":1,"End":2,"Description":"put('x', 'y')"}]}]}`,
  EDN: `[{:process 0, :type :invoke, :f :write, :value [1 #{2 "a"}], :time 1}
{:process :nemesis, :type :info, :f :start, :value {:n1 [:n2]}}
#jepsen.history.Op{:process 0, :type :ok, :f :write, :value [1 #{2 "a"}], :time 2}]`,
  'EDN completions': `{:process 0 :type :ok :value [[:w :x 1]] :time 1}\n{:process 0 :type :ok :value [[:r :x 1]] :time 2}`,
  'EDN in other text':
    'I got {:process 0 :type :invoke :f :read :value nil} and [0 :ok :read 1] here.',
  'a Jepsen log':
    'INFO  jepsen.util - 0 :invoke :cas [1 2]\nINFO  jepsen.util - 0 :fail :cas [1 2] :timeout\n',
  pairs:
    'process=0 type=invoke f=write key=x value=1\n10:00 {"process":0,"type":"ok","f":"write","key":"x","value":1}\n',
  'printed objects':
    '{ClientId:0 Input:{Op:write Key:x Value:1} Call:10 Output:{Value:1} Return:20}\n',
  tuples: "[(0, 'invoke', 'write', 1), (0, 'ok', 'write', 1)]",
  'a table':
    'client,op,key,value,start,end,status\n0,write,"x",1,10,20,ok\n1,cas,x,"[1,2]",30,40,503\n',
  'a table with dates':
    'client;op;value;start;latency_ms;run\n0;write;1,5;2026-03-01 09:00:00.5;3;1\n1;read;1,5;1.3.2026 9:05;2;2\n',
  statements: 'txn_id,client,op,key,value\n1,0,write,x,1\n1,0,commit,,\n2,0,read,x,1\n',
  dbcop:
    '{"data":[[{"events":[{"Write":{"variable":0,"version":1}},["r",0,1]],"committed":true}],[]]}',
  Plume: 'w(1,0,0,0)\nw(1,1,0,1)\nr(1,1,1,2)\nw(1,2,1,-1)\n',
};

const FRAGMENTS = [
  ...'[]{}()"\',:;#\\\n -.'.split(''),
  'null',
  'nil',
  'true',
  '[]',
  '{}',
  '[null]',
  '[[1]]',
  '{"a":1}',
  '""',
  '0',
  '-1',
  '1.5',
  '1e999',
  '9'.repeat(30),
  '__proto__',
  'constructor',
  'toString',
  '{"toString":1}',
  'txn',
  'nemesis',
  'final',
  'invoke',
  'ok',
  '\u202E',
];

/** Replaces, inserts, deletes or repeats a few tokens. */
function mutate(text: string, rng: Random): string {
  const tokens = [
    ...(text.match(rng.pick([/\w+|[^]/g, /"\w*"|\[[^[\]]*\]|\{[^{}]*\}|\w+|[^]/g])) ?? []),
  ];
  for (let edits = rng.between(1, 3); edits > 0; edits--) {
    const at = rng.below(tokens.length + 1);
    const from = rng.below(tokens.length + 1);
    const inserted = rng.pick([
      [],
      [rng.pick(FRAGMENTS)],
      [rng.pick(FRAGMENTS)],
      tokens.slice(from, from + rng.pick([1, 20])),
    ]);
    tokens.splice(at, rng.pick([0, 1, 1, 1, 5]), ...inserted);
  }
  return tokens.join('');
}

/** Returns how many mutations of the sample `read` accepted. Throws if it fails with anything but a `UserError`. */
async function countAccepted(
  sample: string,
  count: number,
  read: (text: string) => unknown,
): Promise<number> {
  await read(sample);
  const rng = random(TEST_SEED);
  let accepted = 0;
  for (let i = 0; i < count; i++) {
    const text = mutate(sample, rng);
    try {
      await read(text);
      accepted++;
    } catch (cause) {
      if (!(cause instanceof UserError))
        throw new Error(`The reader crashed on ${JSON.stringify(text)}`, { cause });
    }
  }
  return accepted;
}

test.each(Object.entries(SAMPLES))('%s', async (_, sample) => {
  const accepted = await countAccepted(sample, cases(200, 200), (text) => {
    textToColumns(text);
    normalizeHistory(parseHistory(text));
  });
  expect(accepted).toBeGreaterThan(0);
});

const directory = testDirectory();

test('an etcd report', async () => {
  const list = range('a', [['a', '1', 2]], { End: 'c', Limit: 1 });
  const sample = operationFiles([put('a', '1', 2, 7), list, remove('a', 1, 3), revoke(7, 3)])
    .join('')
    .replaceAll(/\n +| /g, '');
  const accepted = await countAccepted(sample, cases(100), (text) =>
    readHistory(writeReport(directory, [text])),
  );
  expect(accepted).toBeGreaterThan(0);
});
