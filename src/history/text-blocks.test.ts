/** The same text must yield the same history in every encoding. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { testDirectory } from './directory.case.ts';
import { readColumnar } from './read-columnar.ts';
import { readHistory } from './read.ts';

const dir = testDirectory();

const wide = (text: string): Buffer => Buffer.from(text, 'utf16le');
const FORMS: Readonly<Record<string, (text: string) => Buffer>> = {
  plain: (text) => Buffer.from(text),
  'with a byte order mark': (text) => Buffer.from(`\uFEFF${text}`),
  'of UTF-16, little end first': (text) => wide(`\uFEFF${text}`),
  'of UTF-16, big end first': (text) => wide(`\uFEFF${text}`).swap16(),
  'with CRLF line endings': (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
};

/** The text spans several blocks and has multi-byte characters that a block boundary may split. */
const LINES = 6_000;
const TEXT = 'käse'.repeat(80);
const events = Array.from({ length: LINES }, (_, i) =>
  i % 2 === 0 ? ['invoke', `"${TEXT} ${i}"`] : ['ok', `"${TEXT} ${i - 1}"`],
);
const SAMPLES = {
  'h.jsonl': events.map(
    ([type, value]) => `{"process":0,"type":"${type}","f":"write","value":${value}}`,
  ),
  'h.edn': events.map(
    ([type, value]) => `{:process 0, :type :${type}, :f :write, :value ${value}} ; ü`,
  ),
  'history.txt': events.map(([type, value]) => `0\t:${type}\t:write\t${value}`),
  'h.csv': ['process,type,f,value', ...events.map(([type, value]) => `0,${type},write,${value}`)],
};

test.each(
  Object.entries(SAMPLES).flatMap(([name, lines]) =>
    Object.entries(FORMS).map(([form, write]) => [name, form, lines, write] as const),
  ),
)(
  '%s %s',
  async (name, _, lines, write) => {
    const path = join(dir, name);
    await writeFile(path, write(`${lines.join('\n')}\n`));
    const { history } = await readHistory(path);
    expect(history.events).toHaveLength(LINES);
    expect(history.events.at(-1)).toMatchObject({ type: 'ok', value: `${TEXT} ${LINES - 2}` });
    const columnar = await readColumnar(path);
    if (columnar !== undefined)
      expect(columnar.values.of(-1 - columnar.values.size)).toBe(`${TEXT} ${LINES - 2}`);
    await writeFile(`${path}.gz`, gzipSync(write(`${lines.slice(0, 101).join('\n')}\n`)));
    expect((await readHistory(`${path}.gz`)).history.events.length).toBeGreaterThanOrEqual(100);
  },
  60_000,
);

const formatWrite = (value: string): string =>
  `{"process":"${value}","type":"invoke","f":"write","value":"${value}"}\n`;
const MANY_WRITES = Array.from({ length: 80_000 }, (_, i) => formatWrite(`${i}`)).join('');

test.each<[string, Buffer, string]>([
  [
    'Windows-1252',
    Buffer.from(formatWrite('a') + formatWrite('é'), 'latin1'),
    'line 2: the text is not valid UTF-8',
  ],
  [
    'a late invalid byte',
    Buffer.from(MANY_WRITES + formatWrite('é'), 'latin1'),
    'line 80001: the text',
  ],
  [
    'a lone surrogate',
    wide(`\uFEFF${formatWrite('a')}${formatWrite('\uD800')}`),
    'line 2: the text is not valid UTF-16LE',
  ],
  ['UTF-16 without a mark', wide(formatWrite('a')), 'is a binary file'],
  [
    'CR line endings',
    Buffer.from((formatWrite('a') + formatWrite('b')).replaceAll('\n', '\r')),
    'carriage return',
  ],
])('rejects %s', async (_, bytes, message) => {
  const path = join(dir, 'rejected.jsonl');
  await writeFile(path, bytes);
  await expect(readHistory(path)).rejects.toThrow(message);
});

test('skips a last line that is truncated within a character', async () => {
  const path = join(dir, 'truncated.jsonl');
  await writeFile(path, Buffer.from(`${formatWrite('a')}{"process":"é`).subarray(0, -1));
  expect((await readHistory(path)).notes.join()).toContain('line 2 is truncated');
});
