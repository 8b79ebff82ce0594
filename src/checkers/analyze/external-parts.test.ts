/** The files of one run are read separately, and their events are merged by time. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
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

test('lets operations of different files overlap at equal times', async () => {
  const { verdict } = await checkParts({
    'a.csv': toTable([...WRITER, ['write', 3, 9, 9]]),
    'b.csv': toTable([['read', 1, 8, 12]]),
  });
  expect(verdict.valid).toBe(true);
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

test('names the file and the line of an error', async () => {
  const files = { 'a.csv': toTable(WRITER), 'b.csv': toTable([['read', 1, 6, 5]]) };
  await expect(checkParts(files)).rejects.toThrow('b.csv, line 2');
});
