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
  'of UTF-16 without a mark': wide,
  'of UTF-16 without a mark, big end first': (text) => wide(text).swap16(),
  'with CRLF line endings': (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
  'with CR line endings': (text) => Buffer.from(text.replaceAll('\n', '\r')),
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

test('keeps the characters of a legacy code page distinct and adds a note', async () => {
  const path = join(dir, 'old.jsonl');
  const text = `{"process":0,"type":"invoke","f":"write","value":"é"}\n{"process":1,"type":"invoke","f":"write","value":"è"}\n`;
  await writeFile(path, Buffer.from(text, 'latin1'));
  expect(await readColumnar(path)).toBeUndefined();
  const { history, notes } = await readHistory(path);
  expect(history.events.map(({ value }) => value)).toEqual(['é', 'è']);
  expect(notes[0]).toContain('the file is not valid UTF-8');
});
