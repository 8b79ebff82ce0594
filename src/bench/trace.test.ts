import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../history/directory.case.ts';
import { READ, RMW, selectShare, WRITE } from './load/requests.ts';
import { readTrace } from './trace.ts';

const dir = testDirectory();

async function read(text: string, name = 'trace.txt') {
  const path = join(dir, name);
  await writeFile(path, text);
  const { kinds, keys, names, sizes, times, skipped } = await readTrace(path);
  const name_ = (key: number): string =>
    names.bytes.toString('utf8', names.starts[key], names.starts[key + 1]);
  return {
    asked: Array.from(kinds, (kind, i) => [kind, name_(keys[i] as number), sizes[i]]),
    times: times && [...times],
    skipped,
  };
}

test('parses one request per line, with or without a timestamp', async () => {
  const requests = [
    [READ, 'user:17', 0],
    [WRITE, 'user:17', 120],
    [RMW, 'hits', 32],
  ];
  const plain = 'GET user:17\nset user:17 120\nINCR hits\n';
  expect(await read(`# of Monday\n\n${plain}`)).toEqual({
    asked: requests,
    times: undefined,
    skipped: 0,
  });
  expect(await read(plain.replaceAll('\n', '\r\n'))).toMatchObject({ asked: requests });
  expect(await read('5 GET user:17\n5.25 SET user:17 120\n6 INCR hits')).toEqual({
    asked: requests,
    times: [0, 250, 1000],
    skipped: 0,
  });
});

test('parses the output of redis-cli MONITOR', async () => {
  const lines = [
    'OK',
    '1339518083.107412 [0 127.0.0.1:60866] "SET" "a \\"b\\"" "x\\x00y\\n"',
    '1339518083.207412 [0 127.0.0.1:60866] "get" "k"',
    '1339518083.307412 [0 127.0.0.1:60866] "ping"',
    '1339518084.107412 [0 lua] "lpush" "list" "1"',
  ];
  const found = await read(`${lines.join('\n')}\n`);
  expect(found.asked).toEqual([
    [WRITE, 'a \\"b\\"', 4],
    [READ, 'k', 0],
  ]);
  expect(found.times?.[1]).toBeCloseTo(100, 3);
  expect(found.skipped).toBe(2);
});

test('parses a recorded history', async () => {
  const trace = await readTrace('histories/examples/valid.jsonl');
  expect(trace.kinds.length).toBeGreaterThan(10);
  expect(trace.times?.at(-1)).toBeGreaterThan(0);
});

test('reports the line number of an invalid request', async () => {
  await expect(read('GET a\nGET\n')).rejects.toThrow(
    'trace.txt, line 2: "GET" is not a valid request',
  );
  await expect(read('# nothing\n')).rejects.toThrow('contains no reads or writes');
});

test('splits a trace among generators without duplicates', async () => {
  const path = join(dir, 'all.txt');
  await writeFile(path, Array.from({ length: 7 }, (_, i) => `${i} GET k${i}`).join('\n'));
  const all = await readTrace(path);
  const shares = [0, 1, 2].map((share) => selectShare(all, share, 3));
  expect(shares.map(({ keys }) => [...keys])).toEqual([
    [0, 3, 6],
    [1, 4],
    [2, 5],
  ]);
  expect([...(shares[1]?.times ?? [])]).toEqual([1000, 4000]);
});
