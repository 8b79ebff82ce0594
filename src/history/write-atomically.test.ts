import { execFileSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkOutput } from './check-output.ts';
import { testDirectory } from './directory.case.ts';
import { makeDirectory } from './make-directory.ts';
import { checkStoreWritable } from './store.ts';
import { writeAtomically } from './write-atomically.ts';

const dir = testDirectory();

test('a write follows symbolic links, even to a missing file', async () => {
  symlinkSync('x.xml', join(dir, 'link'));
  for (const text of ['old', 'new']) {
    await writeAtomically(join(dir, 'link'), [text]);
    expect(readFileSync(join(dir, 'x.xml'), 'utf8')).toBe(text);
  }
  expect(readlinkSync(join(dir, 'link'))).toBe('x.xml');
  expect(readdirSync(dir)).toEqual(['link', 'x.xml']);
});

test('a descriptor that is redirected to a file is appended to', async () => {
  const log = join(dir, 'log');
  writeFileSync(log, 'earlier\n');
  const descriptor = openSync(log, 'a');
  checkOutput(`/dev/fd/${descriptor}`, 'junit');
  await writeAtomically(`/dev/fd/${descriptor}`, ['later\n']);
  closeSync(descriptor);
  expect(readFileSync(log, 'utf8')).toBe('earlier\nlater\n');
});

test('a pipe is written to, not replaced', async () => {
  const pipe = join(dir, 'pipe');
  execFileSync('mkfifo', [pipe]);
  checkOutput(pipe, 'junit');
  const read = import('node:fs/promises').then(({ readFile }) => readFile(pipe, 'utf8'));
  await writeAtomically(pipe, ['through']);
  expect(await read).toBe('through');
});

test('parent directories are created and returned outermost first', () => {
  const a = join(dir, 'a');
  const b = join(dir, 'a', 'b');
  expect(makeDirectory(b)).toEqual([a, b]);
  expect(makeDirectory(b)).toEqual([]);
  expect(() => makeDirectory(join(dir, 'x.xml', 'c'))).toThrow(/exists/);
});

test('checking a store does not change it', () => {
  checkStoreWritable(join(dir, 'new', 'store'));
  expect(existsSync(join(dir, 'new'))).toBe(false);
  mkdirSync(join(dir, 'there'));
  checkStoreWritable(join(dir, 'there'));
  expect(readdirSync(join(dir, 'there'))).toEqual([]);
  expect(() => checkStoreWritable(join(dir, 'x.xml'))).toThrow(/cannot create a run directory/);
});

test.runIf(existsSync('/proc/self'))('a path that can never be created fails immediately', () => {
  expect(() => checkStoreWritable('/proc/nothing')).toThrow(/cannot create a run directory/);
});

test('concurrent writers of one path each write a complete file', async () => {
  const path = join(dir, 'shared.txt');
  const texts = ['a', 'b', 'c'].map((letter) => letter.repeat(100_000));
  await Promise.all(texts.map((text) => writeAtomically(path, [text])));
  expect(texts).toContain(readFileSync(path, 'utf8'));
});
