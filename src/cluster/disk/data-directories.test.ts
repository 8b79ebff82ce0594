import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openDirectories } from './data-directories.ts';
import type { Damage, DiskResult } from '../../nemesis/disk-requests.ts';
import type { NodeDisk } from './node-disk.ts';

let directory: string;
let disk: NodeDisk;
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'hermes-damage-'));
  mkdirSync(join(directory, 'log'));
  disk = await openDirectories([directory], 'plain');
});
afterEach(() => rmSync(directory, { recursive: true }));

const write = (name: string, data: string | Buffer): void =>
  writeFileSync(join(directory, name), data);
const read = (name: string): Buffer => readFileSync(join(directory, name));
const damage = (damage: Damage, seed = 1, files = ['log/*']): Promise<DiskResult> =>
  disk.request({ op: 'damage', damage, files, seed });

const START = 300_000;
const preallocated = (): Buffer => Buffer.alloc(600_000).fill('record', START, START + 2000);

test('a bit flip changes one bit of real data, depends on the seed and reports its position', async () => {
  write('other', 'x'.repeat(100_000));
  write('log/empty', '');
  write('log/zeros', Buffer.alloc(100_000));
  symlinkSync('../other', join(directory, 'log/link'));
  const details: string[] = [];
  for (const seed of [1, 2, 3, 1]) {
    const expected = preallocated();
    write('log/wal', expected);
    const { counters, detail = '' } = await damage('bitflip', seed);
    const [, bit, offset] = /^flipped bit (\d) at offset (\d+) of log\/wal$/.exec(detail) ?? [];
    const original = expected.readUInt8(Number(offset));
    expect([counters, original > 0]).toEqual([{ bytesDamaged: 1 }, true]);
    expected[Number(offset)] = original ^ (1 << Number(bit));
    expect(read('log/wal').equals(expected)).toBe(true);
    details.push(detail);
  }
  expect(details.map((detail) => details.indexOf(detail))).toEqual([0, 1, 2, 0]);
});

test('a truncation removes real data', async () => {
  write('log/wal', preallocated());
  const result = await damage('truncate');
  const { length } = read('log/wal');
  expect(length >= START && length < START + 2000).toBe(true);
  expect(result).toEqual({
    counters: { bytesDamaged: 600_000 - length },
    detail: `truncated log/wal at offset ${length} of 600000`,
  });
});

test('stale damage restores a file that has changed, and prefers a copy with data', async () => {
  for (const name of ['log/same', 'log/removed']) write(name, 'data');
  write('log/empty', '');
  write('log/wal', preallocated());
  await disk.request({ op: 'copy', files: ['**'] });
  expect(readdirSync(directory)).toEqual(['log']);
  rmSync(join(directory, 'log/removed'));
  write('log/empty', 'data');
  write('log/wal', Buffer.concat([preallocated().fill('x', 400_000, 400_010), Buffer.from('end')]));
  expect(await damage('stale')).toEqual({
    counters: { bytesDamaged: 13 },
    detail: 'restored an earlier copy of log/wal, which differs from offset 400000',
  });
  expect(read('log/wal').equals(preallocated())).toBe(true);
  expect((await damage('stale')).detail).toContain('log/empty');
  expect(await damage('stale')).toEqual({ counters: { bytesDamaged: 0 } });
});

test.each(['bitflip', 'truncate', 'stale'] as const)('%s needs a suitable file', async (kind) => {
  write('log/zeros', Buffer.alloc(100));
  expect(await damage(kind)).toEqual({ counters: { bytesDamaged: 0 } });
});

test('each kind of file has its turn, however small it is, unless it has no data', async () => {
  for (const name of ['log/1.wal', 'log/2.wal']) write(name, 'x'.repeat(100_000));
  write('log/7.snap', 'x');
  write('lock', '');
  write('term', 'x');
  const kinds: (string | undefined)[] = [];
  for (const turn of [5, 6, 7, 8]) {
    const request = { op: 'damage', damage: 'bitflip', files: ['**'], seed: 1, turn } as const;
    kinds.push(/\w+$/.exec((await disk.request(request)).detail ?? '')?.[0]);
  }
  expect(kinds).toEqual(['wal', 'snap', 'term', 'wal']);
});

test('a wipe empties the directory regardless of the patterns, and follows no link', async () => {
  await using outside = await mkdtempDisposable(join(tmpdir(), 'hermes-outside-'));
  writeFileSync(join(outside.path, 'kept'), 'kept');
  symlinkSync(outside.path, join(directory, 'link'));
  symlinkSync('missing', join(directory, 'dangling'));
  write('log/wal', 'data');
  write('.term', '7');
  expect((await damage('wipe')).counters['bytesDamaged']).toBeGreaterThanOrEqual(4);
  expect([readdirSync(directory), readdirSync(outside.path)]).toEqual([[], ['kept']]);
});

test.each(['wipe', 'bitflip', 'truncate'] as const)(
  '%s spares the target of a link that has replaced the directory',
  async (kind) => {
    await using outside = await mkdtempDisposable(join(tmpdir(), 'hermes-outside-'));
    writeFileSync(join(outside.path, 'kept'), 'kept');
    rmSync(directory, { recursive: true });
    symlinkSync(outside.path, directory);
    expect((await damage(kind, 1, ['**'])).counters).toEqual({ bytesDamaged: 0 });
    expect(readFileSync(join(outside.path, 'kept'), 'utf8')).toBe('kept');
  },
);

test('a plain directory cannot lose power', async () => {
  await expect(disk.request({ op: 'cut', loss: 'torn', seed: 1 })).rejects.toThrow(
    'needs a mounted disk',
  );
});

test('a core dump is damaged only if a pattern names it', async () => {
  write('core', 'dump');
  write('core.123', 'dump');
  expect(await damage('bitflip', 1, ['**'])).toEqual({ counters: { bytesDamaged: 0 } });
  expect((await damage('bitflip', 1, ['core.*'])).detail).toContain('core.123');
});
