import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { UserError } from '../../base/user-error.ts';
import { loadRegions } from './load-regions.ts';
import { parseRegions } from './parse-regions.ts';

const EXPECTED = {
  names: ['us', 'eu', 'asia'],
  roundTripMs: [
    [0, 80, 150.5],
    [80, 0, 220],
    [150.5, 220, 0],
  ],
};

const parse = (lines: string) => parseRegions(lines.replaceAll(' / ', '\n'), 'rtt.csv');

test.each([
  ['a full matrix', ',us,eu,asia / us,0,80,150.5 / eu,80,0,220 / asia,150.5,220,0'],
  ['an upper triangle', 'ms,us,eu,asia / us,-,80,150.5 / eu,,-,220 / asia,,,-'],
  ['an unpadded upper triangle', 'us eu asia / us 0 80 150.5 / eu 0 220 / asia 0'],
  ['a lower triangle', ',us,eu,asia / us / eu,80 / asia,150.5,220'],
  ['a lower triangle without its diagonal', ',us,eu / eu,80 / asia,150.5,220'],
  ['an upper triangle without its diagonal', ',eu,asia / us,80,150.5 / eu,,220'],
  ['rows without names', 'us,eu,asia / 0,80,150.5 / 80,0,220 / 150.5,220,0'],
  ['rows in another order and case', ',us,eu,asia / ASIA,150.5,220,0 / Eu,80,0,220'],
  ['a list of pairs', 'from,to,rtt / us,eu,80 / us,asia,150.5 / asia,eu,220 / eu,us,80'],
  ['pairs with remarks', 'us,eu,80,ping / us,asia,150.5 / eu,asia,220,estimate'],
  ['empty columns', 'Title / ,,,us,eu,,asia / ,us,,0,80,,150.5 / ,eu,,,0,,220'],
  ['units', ',us,eu,asia / us,0,80 ms,150500µs / eu,,,0.22s'],
  ['decimal commas', 'sep=; / ;us;eu;asia / us;0;80;150,5 / eu;;0;220'],
  [
    'a title and a note',
    'Ping times, 2026 / # ms / ,us,eu,asia / us,,80,150.5 / eu,,,220 / Source: ping',
  ],
  [
    'a Markdown table',
    '| | us | eu | asia | / |-|-|-|-| / | us | | 80 | 150.5 | / | eu | | | 220 |',
  ],
])('reads %s', (_, lines) => {
  expect(parse(lines)).toEqual(EXPECTED);
});

test('the diagonal and small differences between directions are kept', () => {
  expect(parse(',a,b / a,1.5,70 / b,72,2').roundTripMs).toEqual([
    [1.5, 70],
    [72, 2],
  ]);
});

test.each([
  ['0,80 / 80,0', 'rtt.csv: expected a row of region names'],
  [',a,b / a,0,8o / b,,0', 'line 2: the round-trip time from a to b is "8o"'],
  [',a,b / a,0,-5', 'from a to b is "-5"; expected 0 to 1000 ms'],
  [',a,b / a,0,72000', 'or add a unit'],
  [',a,b,c / a,0,1,2 / b,1,0', 'between b and c is missing'],
  [',a,b / a,0,80 / b,0,0', 'line 2: the round-trip time from a to b is "80", but line 3 says "0"'],
  [',a,b / a,0,80,5 / b,80,0', 'line 2: the row of a has 3 times, but the header has 2 regions'],
  [',a,b,A / a,0,1,2', 'line 1: A has more than one column'],
  [',a,,c / a,0,1,2', 'line 1: column 2 has no region name'],
  [',east,west / east,0,80 / wset,80,0', 'line 3: the row of wset has no matching column'],
  [',a,b / a,0,80 / b,80,0 / mean,40,40', 'line 4: the row of mean has no matching column'],
  ['a,b,80 / a,b,90', 'line 2: the round-trip time from a to b is "90", but line 1 says "80"'],
])('rejects %s', (lines, expected) => {
  let text = '';
  try {
    parse(lines);
  } catch (error) {
    text = `${(error as UserError).message} ${(error as UserError).hint}`;
  }
  expect(text).toContain(expected);
});

test('names cannot control a terminal', () => {
  const name = 'a\u001B[2J\u202Eb';
  expect(parse(`,${name},c / ${name},0,5`).names).toEqual(['a\uFFFD[2J\\u202eb', 'c']);
});

test.each(['utf8', 'utf16le'] as const)('a file in %s is decoded', async (encoding) => {
  const dir = await mkdtemp(join(tmpdir(), 'regions-'));
  const path = join(dir, 'rtt.csv');
  await writeFile(path, `\uFEFF,São Paulo,Zürich\r\nSão Paulo,0,200\r\n`, encoding);
  const { names } = await loadRegions(path).finally(() => rm(dir, { recursive: true }));
  expect(names).toEqual(['São Paulo', 'Zürich']);
});

test('a missing file suggests the example', async () => {
  await expect(loadRegions('five')).rejects.toMatchObject({
    message: '--regions five cannot be read: no such file or directory.',
    hint: expect.stringContaining('--regions example') as string,
  });
});
