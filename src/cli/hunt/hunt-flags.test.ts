import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { parseBudget } from '../time-budget.ts';
import { readKnown } from '../read-known.ts';

const dir = testDirectory();

test.each([
  ['1500ms', 1.5],
  ['90s', 90],
  ['10m', 600],
  ['1.5H', 5400],
  ['1h30m', 5400],
  ['2 minutes', 120],
  ['30d', 2_592_000],
])('--for %s', (text, seconds) => expect(parseBudget(text)).toBe(seconds * 1000));

test.each(['', '10', '0s', '-1m', '10ms', '1h30', 'm'])('--for "%s" is rejected', (text) =>
  expect(() => parseBudget(text)).toThrow('expected a duration with a unit'),
);

test('--known ignores comments, blank lines and the encoding', async () => {
  const text = '# issue 7\r\n\r\n  lost-event: é  \r\ncrash';
  const utf16 = Buffer.from(`\uFEFF${text}`, 'utf16le');
  for (const bytes of [text, `\uFEFF${text}`, utf16, Buffer.from(utf16).swap16()]) {
    writeFileSync(join(dir, 'known'), bytes);
    expect([...(await readKnown(join(dir, 'known')))]).toEqual(['lost-event: é', 'crash']);
  }
  await expect(readKnown(join(dir, 'absent'))).rejects.toThrow('absent');
});
