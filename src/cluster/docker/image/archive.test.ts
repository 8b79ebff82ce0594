import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createArchive } from './archive.ts';
import type { TarEntry } from './tar-entry.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'hermes-tar-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

async function bytesOf(entries: readonly TarEntry[]): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of createArchive(entries)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

test('writes directories, files, links, modes and long paths that tar can read', async () => {
  const file = join(directory, 'big');
  writeFileSync(file, Buffer.alloc(70_001, 'x'));
  const deep = `${'d'.repeat(90)}/${'e'.repeat(60)}/f.js`;
  const archive = await bytesOf([
    { path: 'usr/bin/tool', content: { bytes: Buffer.from('#!') }, mode: 0o755 },
    { path: deep, content: { bytes: Buffer.from('deep') } },
    { path: 'big', content: { file, size: 70_001 } },
    { path: 'lib', content: { link: 'usr/lib' } },
    { path: 'tmp', content: { directory: true }, mode: 0o1777 },
  ]);
  const listed = execFileSync('tar', ['-tvf', '-'], { input: archive, encoding: 'utf8' });
  expect(listed).toMatch(/^-rwxr-xr-x (root\/root|0\/0) +2 .* usr\/bin\/tool$/m);
  expect(listed).toMatch(/^drwxr-xr-x .* usr\/$/m);
  expect(listed).toMatch(/^drwxrwxrwt .* tmp\/$/m);
  expect(listed).toMatch(/^lrw.* lib -> usr\/lib$/m);
  execFileSync('tar', ['-xf', '-', '-C', directory, deep, 'usr'], { input: archive });
  expect(readFileSync(join(directory, deep), 'utf8')).toBe('deep');
  expect(statSync(join(directory, 'usr/bin/tool')).mode & 0o777).toBe(0o755);
});

test('gives the same bytes for the same files in any order', async () => {
  const entry = (path: string): TarEntry => ({ path, content: { bytes: Buffer.from(path) } });
  const one = await bytesOf([entry('a/b'), entry('c')]);
  expect(await bytesOf([entry('c'), entry('a/b')])).toEqual(one);
});

test('keeps names and link targets that exceed the ustar limit of 100 bytes', async () => {
  const path = 'x'.repeat(101);
  const link = 'y'.repeat(101);
  const input = await bytesOf([{ path, content: { link } }]);
  const listed = execFileSync('tar', ['-tvf', '-'], { input, encoding: 'utf8' });
  expect(listed).toContain(`${path} -> ${link}`);
});

test('rejects a file whose size has changed', async () => {
  const file = join(directory, 'short');
  writeFileSync(file, 'x');
  const entry: TarEntry = { path: 'short', content: { file, size: 2 } };
  await expect(bytesOf([entry])).rejects.toThrow('unexpected EOF');
});
