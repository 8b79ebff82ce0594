/** Checks that the build rejects Node-only dependencies before they can reach a browser. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { bundle, pageText } from './bundle-page.ts';

const dir = mkdtempSync(join(tmpdir(), 'hermes-bundle-'));
afterAll(() => rmSync(dir, { recursive: true }));

function entry(source: string): string {
  const file = join(dir, `${source.length}.ts`);
  writeFileSync(file, source);
  return file;
}

test.each([
  ["import { readFileSync } from 'node:fs'; globalThis.x = readFileSync('a');", 'node_fs'],
  ['globalThis.x = process.pid;', 'process'],
  ['globalThis.x = () => setImmediate(() => {});', 'setImmediate'],
])('%s', async (source, named) => {
  await expect(bundle(entry(source))).rejects.toThrow(
    `The page depends on Node-only APIs: ${named}.`,
  );
});

test('accepts code that only resembles Node APIs, and substitutes Buffer', async () => {
  const source = `globalThis.x = [globalThis.at.process, Buffer.from('a')];`;
  expect((await bundle(entry(source))).code).toContain('process');
});

test('bundles the page with the licence notice of each library', { timeout: 120_000 }, async () => {
  const text = await pageText();
  expect(text.length).toBeGreaterThan(100_000);
  const notices = text.slice(text.lastIndexOf('<!--')).split('\n## ').slice(1);
  const names = notices.map((notice) => notice.split(' ')[0] ?? '');
  expect(names.toSorted()).toEqual([
    'ansi-regex',
    'base64-js',
    'buffer',
    'get-east-asian-width',
    'ieee754',
    'pathe',
    'preact',
    'string-width',
    'strip-ansi',
  ]);
  // Packages with the same notice share it, below the last of their headings.
  const shared = notices.filter((notice) => !notice.includes('Copyright'));
  expect(shared.map((notice) => notice.split(' ')[0])).toEqual(names.slice(0, 3));
});
