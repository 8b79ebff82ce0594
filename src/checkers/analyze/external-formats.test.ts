/**
 * Writes one run in randomly chosen formatting conventions. The columnar reader must accept it and agree with both the
 * general reader and the known verdict.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { type Random, random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { blocksToColumns } from '../../history/columnar-text.case.ts';
import { readColumnar } from '../../history/read-columnar.ts';
import { dir, events, checkText, rows } from './external.case.ts';
import { checkEvents } from './check-events.ts';
import { checkJob } from './check-job.ts';
import { RegisterCheck } from './check-registers.ts';
import type { CheckJob, CheckResult } from './check-types.ts';

interface Step {
  readonly client: number;
  readonly type: 'invoke' | 'ok' | 'fail';
  readonly isRead: boolean;
  readonly key: number;
  readonly value: number | null;
  readonly start: number;
  readonly time: number;
  readonly error?: string;
}

/**
 * Generates a run in which writes take effect on completion, even if they time out. Unless `sound` is set, the final
 * read returns the value of a failed write.
 */
function run(r: Random, sound: boolean): Step[] {
  const steps: Step[] = [];
  const held = new Map<number, number | null>();
  const open = new Map<number, Step>();
  const add = (step: Omit<Step, 'time'>): Step =>
    steps[steps.push({ ...step, time: steps.length + 1 }) - 1] as Step;
  const call = (client: number, isRead: boolean, key: number): Step => {
    const start = steps.length + 1;
    return add({ client, type: 'invoke', isRead, key, value: isRead ? null : start, start });
  };
  const end = (step: Step, error?: string): Step => {
    if (step.isRead) return add({ ...step, type: 'ok', value: held.get(step.key) ?? null });
    if (error !== 'refused') held.set(step.key, step.value);
    return add(error === undefined ? { ...step, type: 'ok' } : { ...step, type: 'fail', error });
  };
  while (steps.length < 120 || open.size > 0) {
    const client = r.below(4);
    const step = open.get(client);
    if (open.delete(client))
      end(step as Step, r.pick([undefined, undefined, 'timeout', 'refused']));
    else if (steps.length < 120) open.set(client, call(client, r.chance(1, 2), r.below(3)));
  }
  const { value } = end(call(0, false, 0), sound ? 'timeout' : 'refused');
  add({ ...call(1, true, 0), type: 'ok', value });
  return steps;
}

const LONG = 1_766_000_000_000_000_000n;
type EncodedFields = Readonly<Record<Exclude<keyof Step, 'isRead'> | 'f' | 'more', string>>;

/** Returns a formatter with random conventions that encodes every field as JSON. */
function randomConventions(r: Random): (step: Step) => EncodedFields {
  const plain = (x: number): string => String(x);
  const long = (x: number): string => String(LONG + BigInt(x));
  const label = (x: number): string => `"k${x}"`;
  const hex = (x: number): string => `"${(x * 7919).toString(16)}-4f"`;
  const text = (x: number): string => `"${x}"`;
  const client = r.pick([plain, label, (x: number) => plain(14e13 + x)]);
  const key = r.pick([plain, label, long, (x: number) => `"user:${x}"`]);
  const written = r.pick([
    plain,
    long,
    label,
    hex,
    text,
    (x: number) => plain(-x),
    (x: number) => `${x}.5`,
  ]);
  const read = written === plain ? r.pick([plain, text]) : written;
  const time = r.pick([
    plain,
    long,
    (x: number) => plain(1766e12 + x),
    (x: number) => plain(x / 8),
  ]);
  const more = r.pick([plain, hex, long, (x: number) => plain(x / 4)]);
  const names = r.pick([
    ['write', 'read'],
    ['put', 'get'],
    ['SET', 'GET'],
    ['Write', 'Read'],
  ]);
  return (step) => ({
    client: client(step.client),
    type: step.type,
    f: names[Number(step.isRead)] as string,
    key: key(step.key),
    value: step.value === null ? 'null' : (step.isRead ? read : written)(step.value),
    start: time(step.start),
    time: time(step.time),
    error: JSON.stringify(step.error ?? null),
    more: more(step.time + 8),
  });
}

const ends = (all: readonly EncodedFields[]): EncodedFields[] =>
  all.filter(({ type }) => type !== 'invoke');
const lines = (all: readonly EncodedFields[], line: (s: EncodedFields) => string): string =>
  `${all.map(line).join('\n')}\n`;
const edn = (text: string): string => text.replaceAll('null', 'nil');
const bare = (text: string): string => text.replaceAll(/"|null/g, '');
const encoded = (s: EncodedFields): string =>
  edn(`${bare(s.client)}\t:${s.type}\t:${s.f}\t[${s.key} ${s.value}]\t${bare(s.error)}`);
const whole = (s: EncodedFields): string =>
  `{"client":${s.client},"op":"${s.f}","key":${s.key},"value":${s.value},"start":${s.start},"end":${s.time},"status":"${s.type}","error":${s.error},"serial":${s.more}}`;

const FORMATS: Readonly<Record<string, (all: readonly EncodedFields[]) => string>> = {
  EDN: (all) =>
    lines(all, (s) =>
      edn(
        `{:process ${s.client} :type :${s.type} :f :${s.f} :value [${s.key} ${s.value}] :time ${s.time} :error ${s.error} :tag ${s.more}}`,
      ),
    ),
  'history.txt': (all) => lines(all, encoded),
  'jepsen.log': (all) =>
    lines(
      all,
      (s) => `INFO [worker ${s.more}] jepsen.util: ${encoded(s)}\nWARN slow :n1 at=${s.time}`,
    ),
  'JSON lines': (all) =>
    lines(
      all,
      (s) =>
        `{"process":${s.client},"type":"${s.type}","f":"${s.f}","key":${s.key},"value":${s.value},"time":${s.time},"error":[${s.error}],"tag":${s.more}}`,
    ),
  'JSON events with other names': (all) =>
    lines(
      all,
      (s) =>
        `{"thread": ${s.client}, "event": "${s.type}", "op": "${s.f}", "k": ${s.key}, "val": ${s.value}, "ts": ${s.time}, "err": ${s.error}}`,
    ),
  'JSON operations': (all) => lines(ends(all), whole),
  'JSON operations in a list': (all) =>
    `[\n${ends(all).map(whole).join(',').replaceAll(',', ',\n  ')}]`,
  'a table of operations': (all) =>
    `client,op,key,value,start,end,status,error,serial\n${lines(ends(all), (s) => bare([s.client, s.f, s.key, s.value, s.start, s.time, s.type, s.error, s.more].join()))}`,
};

function summarize({ verdict, notes }: CheckResult): unknown {
  const { valid, operations, keys } = verdict;
  const wrong = verdict.valid === false && verdict.anomalies.map(({ why }) => why).toSorted();
  return { valid, operations, keys, wrong, notes: notes.toSorted() };
}

/** Splits the text at random offsets after the prefix that identifies its format. */
function* blocks(r: Random, text: string): Iterable<Buffer> {
  for (let at = 0, size = 4096; at < text.length; at += size, size = 1 + r.below(300))
    yield Buffer.from(text.slice(at, at + size));
}

test.each(Object.entries(FORMATS))('%s', async (name, format) => {
  const path = join(dir, 'forms');
  for (let i = 0; i < cases(40); i++) {
    const r = random(`forms/${name}/${i}`);
    const sound = r.chance(2, 3);
    const timedOut = r.pick(['unknown', 'unknown', 'failed'] as const);
    const text = format(run(r, sound).map(randomConventions(r)));
    writeFileSync(path, text);
    const job: CheckJob = { path, request: { nilRead: 'unset' }, timedOut };
    const columnar = await readColumnar(path, { timedOut });
    const which = `${i}: ${text.slice(0, 600)}`;
    for (const each of [columnar, blocksToColumns(blocks(r, text), { timedOut })]) {
      // If a failed write may be indeterminate, only the general checker reports an anomaly.
      if (each?.mayBeMisread === true && !(sound && timedOut === 'unknown')) continue;
      const fast = each && (await new RegisterCheck(job, () => {}, undefined).finish(each));
      expect(fast?.verdict.valid, which).toBe(sound && timedOut === 'unknown');
      expect(fast && summarize(fast), which).toEqual(summarize(await checkEvents(job, () => {})));
    }
  }
});

test.each(Object.entries(FORMATS))(
  'gives the same result as the general reader for %s with a corrupt character',
  async (name, format) => {
    const job: CheckJob = { path: join(dir, 'damaged'), request: {}, timedOut: 'unknown' };
    const ending = (check: typeof checkEvents): Promise<unknown> =>
      check(job, () => {}).then(
        ({ verdict }) => [verdict.valid, verdict.operations],
        (error: unknown) => (error instanceof UserError ? error.message : Promise.reject(error)),
      );
    for (let i = 0; i < cases(40); i++) {
      const r = random(`damaged/${name}/${i}`);
      const text = format(run(r, true).map(randomConventions(r)));
      const at = r.below(text.length);
      const damaged =
        text.slice(0, at) +
        r.pick(['', ...'01e.-:,"x {}[]\n'.split('')]) +
        text.slice(at + r.below(2));
      writeFileSync(job.path, damaged);
      expect(
        await ending(checkJob),
        `${i}: ${damaged.slice(Math.max(0, at - 80), at + 80)}`,
      ).toEqual(await ending(checkEvents));
    }
  },
);

describe('treats the first row of a headerless table as an operation', () => {
  test.each([
    ['with decimal commas', 'a;write;7;1,5;2\nb;read;7;3;4', 'process=1,f=2,value=3,start=4,end=5'],
    ['without clients', 'write,7,1,2\nread,7,3,4', 'f=1,value=2,start=3,end=4'],
    ['shorter than the others', 'a,write,7,1\nb,read,7,3,4', 'process=1,f=2,value=3,start=4,end=5'],
  ])('%s', async (_, text, map) => {
    expect(await checkText(text, { map })).toMatch(/^true/);
  });

  test('reports a first row that is not an operation', async () => {
    const output = await checkText('was,wert,von,bis\nwrite,7,1,2\nread,7,3,4', {
      map: 'f=1,value=2,start=3,end=4',
    });
    expect(output).toMatch(/^true\n.*line 1 was read as the header/);
  });
});

test('does not mistake the status of a get for its value', async () => {
  const text = 'client,op,value,result,start,end\n0,get,,ok,1,2\n0,put,1,ok,3,4\n0,get,1,ok,5,6';
  for (const request of [{}, { verify: true }])
    expect(await checkText(text, { request })).toMatch(/^true/);
});

test('does not pass a set operation that returns a different value', async () => {
  const encoded = events(2).map(([process, type, f, value], i) => ({
    process,
    type,
    f: f.replace('write', 'set'),
    value: i === 1 ? 9 : value,
  }));
  expect(await checkText(rows(encoded))).toMatch(/^unknown/);
});

test('recognizes alternative key field names in EDN', async () => {
  const encoded = events(2).map(
    ([process, type, f, value]) =>
      `{:process ${process} :type :${type} :f :${f} :k ${process} :value ${value ?? 'nil'}}`,
  );
  expect(await checkText(encoded.join('\n'))).toMatch(/^false\n.*returned 2/);
});

test('skips a summary row of times', async () => {
  const output = await checkText(
    'client,op,value,start,end\n0,write,1,1,2\n0,read,1,3,4\nTotal,,,4,6',
  );
  expect(output).toMatch(/^true[^]*line 4 contains no operation/);
});

describe('--init', () => {
  const reads = (x: unknown, y: unknown): string =>
    rows(
      Object.entries({ x, y }).map(([key, value]) => ({
        client: key,
        op: 'read',
        key,
        value,
        start: 1,
        end: 2,
      })),
    );

  test.each(['x=1,y=2', '{:x 1 :y 2}', "{'x': 1, 'y': 2}", '{x:1,y:2}'])(
    'parses %s as per-key values',
    async (initial) => {
      expect(await checkText(reads(1, 2), { request: { initial } })).toMatch(
        /^true[^]*parsed as \{"x":1,"y":2\}/,
      );
      expect(await checkText(reads(2, 1), { request: { initial } })).toMatch(/^false/);
    },
  );

  test('keeps the argument as a string if the history contains that string', async () => {
    expect(await checkText(reads('x=1', 'x=1'), { request: { initial: 'x=1' } })).toMatch(/^true/);
  });

  test('matches 0 with a read of "0"', async () => {
    const txn = (type: string, seen: unknown): object => ({
      process: 0,
      type,
      f: 'txn',
      value: [
        ['r', 'x', seen],
        ['w', 'x', '1'],
      ],
    });
    for (const text of [reads('0', '0'), rows([txn('invoke', null), txn('ok', '0')])]) {
      expect(await checkText(text, { request: { initial: 0 } })).toMatch(/^true/);
      expect(await checkText(text, { request: { initial: 5 } })).toMatch(/^false/);
    }
  });
});

test.each([
  ['write', 'read'],
  ['put', 'get'],
])('after %s, reads the response of %s from a `result` field', async (write, read) => {
  const text = (result: string): string =>
    rows([
      ...['a', 'b'].flatMap((value) =>
        ['invoke', 'ok'].map((type) => ({ process: 0, type, f: write, value })),
      ),
      { process: 1, type: 'invoke', f: read },
      { process: 1, type: 'ok', f: read, result },
    ]);
  for (const request of [{}, { verify: true }]) {
    expect(await checkText(text('b'), { request })).toMatch(/^true/);
    expect(await checkText(text('a'), { request })).toMatch(/^false\n.*returned "a"/);
  }
});
