/** Tests histories that record only completions, in which only the order of each client's transactions is known. */
import { describe, expect, test } from 'vitest';
import { serializeHistory } from '../../history/formats/write-history.ts';
import { parseHistory } from '../../history/read.ts';
import { checkText, rows } from './external.case.ts';

type Micro = readonly [f: 'r' | 'w', key: string, value: number | null];
type Txn = readonly [client: number, micros: readonly Micro[]];

/** Parses transactions such as `0: w x 1, r y -`, where `-` is nil. */
function parseTxns(...txns: readonly string[]): Txn[] {
  return txns.map((txn) => [
    Number(txn[0]),
    txn
      .slice(3)
      .split(', ')
      .map((micro) => {
        const [f, key, value] = micro.split(' ');
        return [f, key, value === '-' ? null : Number(value)] as Micro;
      }),
  ]);
}

function asJsonLines(txns: readonly Txn[]): string {
  return rows(txns.map(([process, value], index) => ({ index, process, type: 'ok', value })));
}

function asTable(txns: readonly Txn[]): string {
  const lines = txns.flatMap(([client, micros], id) =>
    micros.map(([f, ...rest]) => [client, id, f === 'r' ? 'read' : 'write', ...rest].join()),
  );
  return ['client,txn_id,op,key,value', ...lines].join('\n');
}

const FORMS: Readonly<Record<string, (txns: readonly Txn[]) => string>> = {
  'JSON Lines': asJsonLines,
  'a table': asTable,
  'EDN converted from JSON Lines': (txns) =>
    [...serializeHistory(parseHistory(asJsonLines(txns)).history, 'edn')].join(''),
};

const MISSED_OWN_WRITE = parseTxns('0: w x 1', '0: r x -', '1: r x 1');

describe.each(Object.entries(FORMS))('%s', (_, form) => {
  const check = (txns: readonly Txn[], model: string): Promise<string> =>
    checkText(form(txns), { request: { consistencyModels: [model] } });

  test('a client that misses its own write violates only the models with process order', async () => {
    expect(await check(MISSED_OWN_WRITE, 'serializable')).toMatch(/^true/);
    expect(await check(MISSED_OWN_WRITE, 'strong-session-serializable')).toMatch(
      /^false\nG-single-item-process/,
    );
    expect(await check(MISSED_OWN_WRITE, 'strict-serializable')).toMatch(/^false/);
  });

  test('the order of the file does not order different clients', async () => {
    const txns = parseTxns('0: r x 2', '1: w x 1', '1: w x 2', '2: r x -', '2: r x 1');
    expect(await check(txns, 'strict-serializable')).toMatch(/^true/);
  });

  test('a serial order must respect the order of each client', async () => {
    const txns = parseTxns('0: w x 1', '0: w x 2', '1: r x 2', '1: r x 1');
    expect(await check(txns, 'strict-serializable')).toMatch(/^false/);
    expect(await check(txns, 'serializable')).toMatch(/^true/);
  });
});

test('sequential keys follow the order of each client', async () => {
  const text = asJsonLines(parseTxns('0: w x 1', '0: w x 2', '1: r x 2', '1: r x 1'));
  const request = {
    consistencyModels: ['serializable'],
    keyAssumptions: ['sequential-keys'] as const,
  };
  expect(await checkText(text, { request })).toMatch(/^false\ncyclic-versions/);
});

test('an indeterminate transaction does not precede the next one of its client', async () => {
  const history = (type: string): string =>
    rows([
      { process: 0, type, value: [['append', 'x', 1]] },
      { process: 0, type: 'ok', value: [['r', 'x', []]] },
      { process: 1, type: 'ok', value: [['r', 'x', [1]]] },
    ]);
  expect(await checkText(history('info'))).toMatch(/^true/);
  expect(await checkText(history('ok'))).toMatch(/^false/);
});

test.each([
  [
    'a table',
    'client,txn_id,op,key,value,time\n0,2,read,x,,20\n1,3,read,x,1,30\n0,1,write,x,1,TIME',
  ],
  [
    'EDN',
    `{:process 0 :type :ok :value [[:r :x nil]] :time 20}
     {:process 1 :type :ok :value [[:r :x 1]] :time 30}
     {:process 0 :type :ok :value [[:w :x 1]] :time TIME}`,
  ],
])('completion times in %s order the transactions of one client', async (_, text) => {
  expect(await checkText(text.replace('TIME', '10'))).toMatch(/^false/);
  expect(await checkText(text.replace('TIME', '25'))).toMatch(/^true/);
});

test('checks that would ignore the order of each client do not pass', async () => {
  const table = asTable(MISSED_OWN_WRITE);
  for (const model of ['register', 'multi-register'])
    expect(await checkText(table, { model })).toMatch(/^rejected: .*no invocation times/);
  const request = { checkers: ['read-your-writes'] };
  expect(await checkText(table, { request })).toMatch(/^unknown/);
  const registers = rows([{ process: 0, type: 'ok', f: 'write', value: 1 }]);
  expect(await checkText(registers)).toMatch(/^rejected: .*no open operation/);
});

describe('proofs', () => {
  const prove = (text: string, model: string, map?: string): Promise<string> =>
    checkText(text, {
      request: { consistencyModels: [model], requireProof: true },
      ...(map !== undefined && { map }),
    });
  const completions = MISSED_OWN_WRITE.map(([sid, value]) => ({
    sid,
    type: 'ok',
    f: 'txn',
    value,
  }));
  const withoutClients = completions.map(({ sid: _, ...event }) => event);
  const SESSION_MODELS = [
    'strong-session-serializable',
    'strong-session-read-committed',
    'causal-biswas',
  ];
  const UNKNOWN_CLIENTS = /^unknown\n.*not proved: the history does not record the client/;

  test('each nested JSON list is one client', async () => {
    const [write, staleRead, read] = withoutClients;
    for (const model of ['strong-session-serializable', 'causal-biswas']) {
      expect(await prove(JSON.stringify([[write, staleRead], [read]]), model)).toMatch(/^false/);
      expect(await prove(JSON.stringify([[write, read], [staleRead]]), model)).toMatch(/^true/);
    }
  });

  test.each(
    Object.entries({
      'no client field': rows(withoutClients),
      'one list': JSON.stringify(withoutClients),
      'an unrecognized client field': rows(completions),
      'a table': 'txn_id,op,key,value\n1,write,x,1\n1,write,y,1\n2,read,x,\n3,read,x,1',
      'interleaved rows': 'client,txn_id,op,key,value\n0,1,write,x,1\n0,2,read,x,\n0,1,write,y,1',
      'a converted history': [
        ...serializeHistory(parseHistory(rows(withoutClients)).history, 'edn'),
      ].join(''),
      'a stale read with invocations': rows(
        withoutClients.flatMap((event) => [{ ...event, type: 'invoke' }, event]),
      ),
      'a stale read with start and end times': rows(
        withoutClients.map(({ f, value }, i) => ({ f, value, start: 2 * i + 1, end: 2 * i + 2 })),
      ),
    }),
  )('session order is neither proved nor refuted with %s', async (_, text) => {
    for (const model of SESSION_MODELS) expect(await prove(text, model)).toMatch(UNKNOWN_CLIENTS);
    expect(await prove(text, 'serializable')).toMatch(/^true/);
  });

  test('real-time order implies the order of unknown clients', async () => {
    const text = rows(
      withoutClients.toSpliced(1, 1).flatMap((event) => [{ ...event, type: 'invoke' }, event]),
    );
    for (const model of [...SESSION_MODELS, 'strict-serializable', 'strong-read-committed'])
      expect(await prove(text, model)).toMatch(/^true/);
  });

  test.each(Object.entries(FORMS))('real-time order is not proved in %s', async (_, form) => {
    const text = form(parseTxns('0: w x 1', '1: r x -', '1: r x 1'));
    for (const model of ['strict-serializable', 'strong-read-committed'])
      expect(await prove(text, model)).toMatch(/^unknown\n.*not proved: .*no invocation times/);
    expect(await prove(text, 'strong-session-serializable')).toMatch(/^true/);
  });

  test('the note proposes --map only if a field is left to map', async () => {
    const model = 'strong-session-serializable';
    const table = 'sid,txn_id,op,key,value\n0,1,write,x,1\n0,2,read,x,\n1,3,read,x,1';
    for (const text of [rows(completions), table]) {
      expect(await prove(text, model)).toContain('--map process=FIELD');
      expect(await prove(text, model, 'process=sid')).toMatch(/^false/);
    }
    for (const text of [rows(withoutClients), table.replaceAll(/^\w+,/gm, '')])
      expect(await prove(text, model)).not.toContain('--map process=');
  });
});
