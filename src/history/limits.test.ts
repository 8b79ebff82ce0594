import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { readColumnar } from './read-columnar.ts';
import { testDirectory } from './directory.case.ts';
import {
  GAP_MAX_BYTES,
  GAP_MAX_LINES,
  GAP_MAX_LISTS,
  limitingGaps,
  limitingPipeGaps,
} from './limits.ts';
import { parseHistory, readHistory } from './read.ts';

const directory = testDirectory();
const MB = 2 ** 20;
const EVENT = '{"process":0,"type":"invoke","f":"write","value":1}';

/** Writes a gzip file that expands to `start` followed by `megabytes` of `filler`, and returns its path. */
function writeGzip(start: string, filler: string, megabytes: number): string {
  const path = join(directory, 'history.gz');
  const member = gzipSync(Buffer.alloc(MB, filler));
  writeFileSync(
    path,
    Buffer.concat([gzipSync(start), ...Array.from({ length: megabytes }, () => member)]),
  );
  return path;
}

test.each([
  ['JSON Lines', `{"process":0,"type":"invoke","f":"read","error":DEEP}\n`],
  ['an unterminated last line', `${EVENT}\n{"process":1,"type":"invoke","f":"read","value":DEEP}`],
  ['a JSON array', `[{"process":0,"type":"invoke","f":"read","value":DEEP}]`],
  ['EDN', '{:process 0 :type :invoke :f :read :value DEEP}'],
  ['a table', 'process,type,f,value\n0,invoke,write,DEEP\n'],
  ['a log', '0 :invoke :write DEEP'],
  ['Python', `{'process': 0, 'type': 'invoke', 'f': 'read', 'value': DEEP}`],
  ['dbcop', '[[{"committed":true,"events":DEEP}]]'],
])('both readers refuse excessive nesting in %s', async (_, template) => {
  const text = template.replace('DEEP', `${'['.repeat(20_000)}${']'.repeat(20_000)}`);
  expect(() => parseHistory(text)).toThrow(/line \d: .*nested too deeply/);
  expect(await readColumnar(writeGzip(text, ' ', 0))).toBeUndefined();
});

test.each([
  ['JSON Lines', '{"process":0,"type":"invoke","f":"write","value":DEEP}'],
  ['a log', '0 :invoke :write DEEP'],
  ['a table', 'process,type,f,value\n0,invoke,write,DEEP'],
])('the error for a value with too many levels in %s names the limit', (_, template) => {
  const text = template.replace('DEEP', `${'['.repeat(33)}1${']'.repeat(33)}`);
  expect(() => parseHistory(`${text}\n`)).toThrow('at most 32 levels');
});

test('brackets in a string do not count as nesting', () => {
  const value = `"${'['.repeat(1000)}`;
  const { history } = parseHistory(JSON.stringify({ ...JSON.parse(EVENT), value }));
  expect(history.events[0]?.value).toBe(value);
});

describe.each([readHistory, readColumnar])('%o', (read) => {
  test('refuses an endless line', async () => {
    const path = writeGzip(`${EVENT}\n{"value":"`, 'x', (2 * GAP_MAX_BYTES) / MB);
    await expect(read(path)).rejects.toThrow('no complete event was found in 128 MB');
  });

  test.each([
    ['cells', 'process,type,f,value\n', ',', 'values'],
    ['rows of empty cells', 'process,type,f,value\n', `${','.repeat(255)}\n`, 'values'],
    ['JSON numbers', `${EVENT}\n{"value":[`, '0,', 'values'],
    ['JSON lists', `${EVENT}\n{"value":[`, '[], ', 'lists and maps'],
    ['EDN vectors', '[{:process 0 :type :invoke :f :read} ', '[]', 'lists and maps'],
    ['lists in a log', '0 :invoke :read [', '[]', 'lists and maps'],
  ])('refuses too many %s without an event', async (_, start, filler, what) => {
    await expect(read(writeGzip(start, filler, 48))).rejects.toThrow(
      new RegExp(`no complete event was found in [\\d,]+ ${what}`),
    );
  });

  test('refuses endless blank lines', async () => {
    const path = writeGzip(`${EVENT}\n`, '\n', Math.ceil((3 * GAP_MAX_LINES) / MB));
    await expect(read(path)).rejects.toThrow('no complete event was found in 2,000,000 lines');
  });
});

test.each([
  [
    'JSON',
    (process: number, value: string) =>
      JSON.stringify({ process, type: 'invoke', f: 'write', value }),
  ],
  [
    'EDN',
    (process: number, value: string) =>
      `{:process ${process} :type :invoke :f :write :value ${JSON.stringify(value)}}`,
  ],
])('reads %s on one line in parts, even if a part ends inside a string', async (_, format) => {
  const values = [...Array.from({ length: 300 }, () => '\\}"{'.repeat(1500)), '}'.repeat(3 * MB)];
  const text = `[${values.map((value, process) => format(process, value)).join(',')}]`;
  const { history } = await readHistory(writeGzip(text, ' ', 0));
  expect(history.events.map(({ value }, i) => value === values[i])).toEqual(values.map(() => true));
});

test('reads a set with millions of elements on one line', async () => {
  const value = Array.from({ length: 3_000_000 }, (_, i) => i);
  const read = { process: 0, f: 'read' };
  const text = [
    { ...read, type: 'invoke' },
    { ...read, type: 'ok', value },
  ].map((event) => JSON.stringify(event));
  expect(parseHistory(text.join('\n')).history.events[1]?.value).toHaveLength(value.length);
});

test('the lists of a history that is parsed at once do not count as input without events', () => {
  const take = limitingGaps(() => 0, { name: 'history', countEvents: () => 0 });
  const event = `{"process":0,"type":"ok","value":[${'[],'.repeat(999)}[]]},`;
  expect(take(Buffer.from(event.repeat(GAP_MAX_LISTS / 400)), false)).toBe(0);
});

test('a pipe is abandoned only if its chunks cannot contain events', async () => {
  const countChunks = async (filler: string): Promise<number> => {
    const chunk = Buffer.alloc(MB, filler);
    const chunks = Readable.from(Array.from({ length: 130 }, () => chunk));
    return (await Readable.from(limitingPipeGaps(chunks, 'stdin')).toArray()).length;
  };
  expect(await countChunks(EVENT)).toBe(130);
  expect(await countChunks('0,read,1\n')).toBe(130);
  await expect(countChunks('\n')).rejects.toThrow('stdin: no complete event');
  await expect(countChunks('1')).rejects.toThrow('stdin: no complete event');
});
