/** The consumed bytes must equal the file's contents, regardless of its kind and block boundaries. */
import { randomBytes } from 'node:crypto';
import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { random } from '../base/random.ts';
import { eachBlock } from './blocks.ts';
import { EMPTY, type BlockConsumer, createFeeder } from './block-feeder.ts';
import { testDirectory } from './directory.case.ts';

const MB = 1 << 20;
const dir = testDirectory();

/** Creates a consumer that takes only whole lines, and the remainder at the end. */
function lines(): { take: BlockConsumer; text: () => string; blocks: () => number } {
  const taken: string[] = [];
  const take: BlockConsumer = (bytes, last) => {
    const end = last ? bytes.length : bytes.lastIndexOf(0x0a) + 1;
    taken.push(bytes.toString('latin1', 0, end));
    return end;
  };
  return { take, text: () => taken.join(''), blocks: () => taken.length };
}

/** Generates incompressible lines, some longer than a block's headroom. */
function noise(bytes: number): string {
  const text = randomBytes(bytes).toString('latin1').replaceAll('\n', ' ');
  const broken: string[] = [];
  for (let at = 0, i = 0; at < text.length; i++) {
    const length = i % 7 === 0 ? 100_000 : 1000;
    broken.push(text.slice(at, at + length));
    at += length;
  }
  return broken.join('\n');
}

test.each([
  ['empty', 0, false],
  ['small', 5000, false],
  ['small and gzipped', 5000, true],
  ['of many blocks', 9 * MB, false],
  ['of many blocks and gzipped', 9 * MB, true],
])('reads a file that is %s', async (name, bytes, gzipped) => {
  const text = noise(bytes);
  const path = join(dir, name);
  const latin = Buffer.from(text, 'latin1');
  await writeFile(path, gzipped ? gzipSync(latin) : latin);
  const { take, text: taken, blocks } = lines();
  expect(await eachBlock(path, take)).toBe(true);
  expect(taken() === text).toBe(true);
  expect(blocks() > 1).toBe(bytes > MB);
});

test('feeds in-memory blocks of any size', () => {
  const r = random('blocks');
  const text = noise(300_000);
  const bytes = Buffer.from(text, 'latin1');
  const cut: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const length = 1 + r.below(20_000);
    cut.push(bytes.subarray(at, at + length));
    at += length;
  }
  const { take, text: taken } = lines();
  const feed = createFeeder(take);
  for (const block of cut) expect(feed(block, false)).toBe(true);
  expect(feed(EMPTY, true)).toBe(true);
  expect(taken() === text).toBe(true);
});

test('stops when the consumer is done and leaves no file open', async () => {
  const path = join(dir, 'long');
  await writeFile(path, noise(9 * MB));
  const open = async (): Promise<number> => (await readdir('/proc/self/fd')).length;
  const before = await open();
  let calls = 0;
  expect(await eachBlock(path, () => (++calls < 3 ? 0 : -1))).toBe(false);
  expect(calls).toBe(3);
  await expect(
    eachBlock(path, () => {
      throw new Error('mine');
    }),
  ).rejects.toThrow('mine');
  expect(await open()).toBe(before);
  await writeFile(path, gzipSync(noise(9 * MB)).subarray(0, 8 * MB));
  await expect(eachBlock(path, (bytes) => bytes.length)).rejects.toThrow('unexpected end of file');
});
