import { expect, test } from 'vitest';
import { withFileContents } from './fenced-blocks.ts';
import { readDoc } from './paths.ts';
import { exampleFile } from './write.ts';

const readme = readDoc('../README.md');

test('the test file is that of the example (npm run docs copies it)', () => {
  expect(readme).toContain('defineTest');
  expect(readme).toBe(withFileContents(readme, exampleFile));
});

test('the figures on speed are those of the performance page', () => {
  const million = readFigures('registers, 5,000 keys, EDN');
  const large = readFigures('100 million');
  const store = readFigures('hermes');
  const figures = [
    `${Number(million['Elapsed seconds']).toFixed(1)} seconds`,
    large['Elapsed']?.replace('min', 'minutes'),
    large['Memory'],
    `${store['GET/s']} reads`,
    `${readFigures('SET/s')['Hermes']} durable`,
  ];
  // Comparing every number of the section also catches a figure that is added without a source.
  const [, section = ''] = /^## Speed\b.*\n\n([\s\S]*?)\n\n/m.exec(readme) ?? [];
  expect(section.replaceAll('\n', ' ').match(/\d[\d,.]* \w+/g)).toEqual(figures);
});

test('the figure on unseen bugs is that of the performance page', () => {
  const figure = /At (\w+), hunts found (\w+) of \[?(\w+)/;
  const [, ...stated] = figure.exec(readDoc('reference/performance.md')) ?? [];
  expect(stated).toHaveLength(3);
  expect(figure.exec(readme)?.slice(1)).toEqual(stated);
});

/** Returns the cells of a table row on the performance page, by the headings of their columns. */
function readFigures(label: string): Record<string, string | undefined> {
  for (const block of readDoc('reference/performance.md').split('\n\n')) {
    const rows = block.split('\n').map((line) => line.split('|').map((cell) => cell.trim()));
    const row = rows.find((cells) => cells[1] === label);
    if (row) return Object.fromEntries(row.map((cell, column) => [rows[0]?.[column], cell]));
  }
  throw new Error(`The performance page has no row "${label}".`);
}
