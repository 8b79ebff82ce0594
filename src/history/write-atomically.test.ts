import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from './directory.case.ts';
import { makeDirectory } from './make-directory.ts';
import { checkStoreWritable } from './store.ts';
import { expectWritable, writeAtomically } from './write-atomically.ts';

const dir = testDirectory();

test('checking that a path is writable leaves no files behind', async () => {
  await expectWritable(join(dir, 'x.xml'));
  expect(readdirSync(dir)).toEqual([]);
  await writeAtomically(join(dir, 'x.xml'), ['old']);
  await expectWritable(join(dir, 'x.xml'));
  expect(readFileSync(join(dir, 'x.xml'), 'utf8')).toBe('old');
  expect(readdirSync(dir)).toEqual(['x.xml']);
});

test.each([
  ['no/x.xml', /the directory .*\/no does not exist\./, /mkdir -p /],
  ['x.xml/x.xml', /x\.xml cannot be written/, /./],
  ['.', /it is a directory/, /Specify a file/],
])('%s is rejected', async (name, message, hint) => {
  const rejected = expectWritable(join(dir, name));
  await expect(rejected).rejects.toThrow(message);
  await expect(rejected).rejects.toMatchObject({ hint: expect.stringMatching(hint) });
});

test('a pipe is written to, not replaced', async () => {
  const pipe = join(dir, 'pipe');
  execFileSync('mkfifo', [pipe]);
  await expectWritable(pipe);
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
