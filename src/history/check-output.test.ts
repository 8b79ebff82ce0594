import { randomBytes } from 'node:crypto';
import { linkSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { checkOutput } from './check-output.ts';
import { testDirectory } from './directory.case.ts';

const dir = testDirectory();
const JUNIT = '<?xml version="1.0"?>\n<testsuites/>\n';

function write(name: string, content: string | Buffer): string {
  writeFileSync(join(dir, name), content);
  return join(dir, name);
}

test('a missing file, an empty one and one of the same kind are accepted, and nothing changes', () => {
  checkOutput(join(dir, 'x.xml'), 'junit');
  expect(readdirSync(dir)).toEqual([]);
  for (const content of ['', JUNIT]) {
    checkOutput(write('x.xml', content), 'junit');
    expect(readFileSync(join(dir, 'x.xml'), 'utf8')).toBe(content);
  }
  expect(readdirSync(dir)).toEqual(['x.xml']);
});

test.each([
  ['no/x.xml', /the directory .*\/no does not exist\./, /mkdir -p /],
  ['x.xml/x.xml', /x\.xml cannot be written/, /./],
  ['.', /it is a directory/, /Specify a file/],
])('%s is rejected', (name, message, hint) => {
  expect(() => checkOutput(join(dir, name), 'junit')).toThrow(
    expect.objectContaining({
      message: expect.stringMatching(message),
      hint: expect.stringMatching(hint),
    }),
  );
});

test.each([
  ['junit', '<?xml version="1.0"?>\n<project/>'],
  ['html', '<!doctype html>\n<title>Shop</title>'],
  ['playground', '<!doctype html>\n<title>Shop</title>'],
  ['markdown', '# `shop`\n\nHow to install it.\n'],
  ['svg', '<svg xmlns="http://www.w3.org/2000/svg"></svg>'],
  ['dot', 'digraph services {}'],
  ['jsonl', '{"process":0,"type":"invoke","f":"read"}\n'],
  ['edn', '{:index 0, :time 5, :type :invoke, :process 0, :f :read}\n'],
  ['jsonl', '{"name":"shop","index":1}\n'],
  ['edn', '{:index 0, :time 5, :type :info, :process :nemesis, :f :start}\n'],
  ['elle', '[{"name":"shop"}]'],
  ['elle', '[\n{"name":"shop","index":1}\n]'],
] as const)("the user's own file in the format of %s is rejected", (kind, content) => {
  expect(() => checkOutput(write('mine', content), kind)).toThrow(
    /mine already exists and is not /,
  );
});

test('a compressed file is recognized by its start', () => {
  const history = `{"hermes":1}\n${randomBytes(200_000).toString('hex')}`;
  checkOutput(write('history.gz', gzipSync(history)), 'jsonl');
  expect(() => checkOutput(write('notes.gz', gzipSync('notes')), 'jsonl')).toThrow(/is not a/);
});

test('an input is rejected under any name, even if it is empty', () => {
  const input = write('input', '');
  symlinkSync(input, join(dir, 'symbolic'));
  linkSync(input, join(dir, 'hard'));
  for (const name of ['input', 'symbolic', 'hard'])
    expect(() => checkOutput(join(dir, name), 'junit', [7, 'no/such', input])).toThrow(/an input/);
});

test('a link is checked by its target, and a cycle of links is rejected', () => {
  symlinkSync(write('notes', 'notes'), join(dir, 'to-notes'));
  expect(() => checkOutput(join(dir, 'to-notes'), 'junit')).toThrow(/is not a JUnit report/);
  symlinkSync('cycle', join(dir, 'cycle'));
  expect(() => checkOutput(join(dir, 'cycle'), 'junit')).toThrow(/too many symbolic links/);
});
