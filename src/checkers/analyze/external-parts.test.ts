/** The files of one run are read separately, and their events are merged by time. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mayBeOneRun } from '../../history/join-files.ts';
import { checkJob } from './check-job.ts';
import type { CheckJob, CheckResult } from './check-types.ts';
import { dir, rows } from './external.case.ts';

function checkParts(
  files: Readonly<Record<string, string>>,
  request: CheckJob['request'] = {},
): Promise<CheckResult> {
  const directory = mkdtempSync(join(dir, 'parts-'));
  const parts = Object.entries(files).map(([name, text]) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  });
  return checkJob({ path: parts[0] as string, parts, request });
}

/** An operation with its value, and the ticks at which it starts and ends. */
type Call = readonly [string, number, number, number];

const WRITER: readonly Call[] = [
  ['write', 1, 2, 3],
  ['write', 2, 7, 8],
];
const createReader = (last: number): Call[] => [
  ['read', 1, 5, 6],
  ['read', last, 10, 11],
];

function toEvents(calls: readonly Call[], time: (tick: number) => unknown = Number) {
  return calls.flatMap(([f, value, start, end]) => [
    { type: 'invoke', f, value: f === 'read' ? null : value, time: time(start) },
    { type: 'ok', f, value, time: time(end) },
  ]);
}

function toTable(calls: readonly Call[], time: (tick: number) => unknown = Number): string {
  const lines = calls.map(([f, value, start, end]) => [0, f, value, time(start), time(end)].join());
  return ['client,op,value,start,end', ...lines].join('\n');
}

const toDate = (tick: number): string => new Date(1.7e12 + tick).toISOString();
const toEpochNs = (tick: number): string => String(1_700_000_000_000_000_000n + BigInt(tick));

test.each<[string, string, (calls: readonly Call[]) => string]>([
  ['events without a client', 'jsonl', (calls) => rows(toEvents(calls))],
  [
    'a table of events without a client',
    'csv',
    (calls) =>
      ['type,op,value,time', ...toEvents(calls).map((each) => Object.values(each).join())].join(
        '\n',
      ),
  ],
  ['tables with the same client', 'csv', toTable],
  ['tables with a truncated last row', 'csv', (calls) => `${toTable(calls)}\n0,wri`],
  [
    'times of day around midnight',
    'csv',
    (calls) => toTable(calls, (tick) => new Date(tick - 4).toISOString().slice(11, -1)),
  ],
  ['dates', 'csv', (calls) => toTable(calls, toDate)],
  ['64-bit times in a table', 'csv', (calls) => toTable(calls, toEpochNs)],
  ['64-bit times in events', 'jsonl', (calls) => rows(toEvents(calls, toEpochNs))],
  [
    'seconds, of which only one file starts with a fraction',
    'csv',
    (calls) => toTable(calls, (tick) => tick / 2),
  ],
  [
    'a truncated last line',
    'jsonl',
    (calls) =>
      `${rows(toEvents(calls).map((each) => ({ process: 0, ...each })))}\n{"process":0,"ty`,
  ],
])('joins %s', async (_, extension, format) => {
  const check = async (last: number): Promise<unknown> => {
    const { verdict } = await checkParts({
      [`a.${extension}`]: format(createReader(last)),
      [`empty.${extension}`]: '',
      [`b.${extension}`]: format(WRITER),
    });
    return verdict.valid;
  };
  expect([await check(2), await check(1)]).toEqual([true, false]);
});

test('joins files of different formats', async () => {
  const { verdict, shown } = await checkParts({
    'a.csv': toTable(WRITER, toDate),
    'b.json': JSON.stringify(toEvents(createReader(1), (tick) => toEpochNs(tick * 1e6))),
  });
  expect(verdict.valid).toBe(false);
  expect(shown.events.map(({ process }) => process)).toContain('a.csv:0');
});

/** The start is no multiple of a second, so that a double cannot hold the times in nanoseconds. */
const START_MS = 1_767_261_600_001;
const UNIX_CLOCKS: Readonly<Record<string, (tick: number) => unknown>> = {
  dates: (tick) => new Date(START_MS + tick).toISOString(),
  seconds: (tick) => (START_MS + tick) / 1000,
  milliseconds: (tick) => START_MS + tick,
  microseconds: (tick) => (START_MS + tick) * 1000,
  nanoseconds: (tick) => String(BigInt(START_MS + tick) * 1_000_000n),
};

test.each(Object.entries(UNIX_CLOCKS))('joins %s with any other Unix time', async (_, clock) => {
  const writes = [0, 1, 2, 3, 4, 5].map((i): Call => ['write', i + 1, 11 * i, 11 * i + 3]);
  // Each read begins as the next write ends, so it is stale only if it is delayed.
  const createReads = (delay: number): Call[] =>
    writes.slice(1).map(([, value, , end]) => ['read', value - 1, end + delay, end + 2]);
  for (const other of Object.values(UNIX_CLOCKS))
    for (const delay of [0, 1]) {
      const { verdict } = await checkParts({
        'a.csv': toTable(writes, clock),
        'b.jsonl': rows(toEvents(createReads(delay), other)),
      });
      expect(verdict.valid === false).toBe(delay > 0);
    }
});

test.each([0.3e9, 250e9])('keeps ticks of %d ns, which may resemble Unix times', async (tickNs) => {
  const format = (calls: readonly Call[]): string => rows(toEvents(calls, (tick) => tick * tickNs));
  const files = { 'a.jsonl': format(WRITER), 'b.jsonl': format(createReader(2)) };
  expect((await checkParts(files)).verdict.valid).toBe(true);
});

test.each<[string, (tick: number) => unknown]>([
  ['times of day', (tick) => toDate(tick).slice(11, -1)],
  ['relative times', Number],
])('does not join dates with %s', async (kind, clock) => {
  const files = { 'a.csv': toTable(WRITER, toDate), 'b.csv': toTable(createReader(2), clock) };
  await expect(checkParts(files)).rejects.toThrow(
    `a.csv has dates or Unix times, but b.csv has ${kind}`,
  );
});

test('does not guess the unit of times if another file states its own', async () => {
  const files = {
    'a.csv': toTable(WRITER).replace('start,end', 'start_ms,end_ms'),
    'b.csv': toTable(createReader(2)),
  };
  await expect(checkParts(files)).rejects.toThrow('b.csv has relative times without a unit');
});

test('joins a file whose events all have the same date', async () => {
  const files = {
    'a.csv': toTable(WRITER, toDate),
    'b.csv': toTable([['read', 1, 5, 5]], toDate),
  };
  expect((await checkParts(files)).verdict.valid).toBe(true);
});

test('lets operations of different files overlap at equal times', async () => {
  const { verdict } = await checkParts({
    'a.csv': toTable([...WRITER, ['write', 3, 9, 9]]),
    'b.csv': toTable([['read', 1, 8, 12]]),
  });
  expect(verdict.valid).toBe(true);
});

test.each([
  [2, true],
  [1, false],
])("keeps the order of a client's events within one tick: a read of %i", async (read, valid) => {
  const calls: Call[] = [
    ['write', 1, 2, 2],
    ['write', 2, 2, 2],
    ['read', read, 2, 2],
  ];
  const { verdict } = await checkParts({
    'a.jsonl': rows(toEvents(calls)),
    // This read overlaps all three operations, so it may return the first value.
    'b.jsonl': rows(toEvents([['read', 1, 2, 2]])),
  });
  expect(verdict.valid).toBe(valid);
});

test('keeps apart the transactions of files that number them alike', async () => {
  const table = (...lines: string[]): string => ['txn_id,client,op,key,value', ...lines].join('\n');
  const check = async (y: string): Promise<unknown> => {
    const files = {
      'a.csv': table('1,0,write,x,1', '1,0,write,y,1'),
      'b.csv': table('1,0,read,x,1', `1,0,read,y,${y}`),
    };
    return (await checkParts(files, { consistencyModels: ['serializable'] })).verdict.valid;
  };
  expect([await check('1'), await check('')]).toEqual([true, false]);
});

test.each([
  ['history.edn', false],
  ['client.edn', true],
])('decides whether files named %s, without indices, may be one run', async (name, expected) => {
  const lines = toEvents(WRITER).map(
    ({ type, f, value, time }) =>
      `{:process 0, :type :${type}, :f :${f}, :value ${value}, :time ${Number(time)}}`,
  );
  const paths = [1, 2].map(() => join(mkdtempSync(join(dir, 'run-')), name));
  for (const path of paths) writeFileSync(path, lines.join('\n'));
  expect(await mayBeOneRun(paths)).toBe(expected);
});

test('names the file and the line of an error', async () => {
  const files = { 'a.csv': toTable(WRITER), 'b.csv': toTable([['read', 1, 6, 5]]) };
  await expect(checkParts(files)).rejects.toThrow('b.csv, line 2');
});
