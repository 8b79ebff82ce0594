import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { withFileContents } from './fenced-blocks.ts';
import { readDoc } from './paths.ts';
import { exampleFile } from './write.ts';

const readme = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');

test('the test file is that of the example (npm run docs copies it)', () => {
  expect(readme).toContain('defineTest');
  expect(readme).toBe(withFileContents(readme, exampleFile));
});

test('the sample output matches what its command prints', () => {
  const [, flags, output] =
    /^\$ npx hermes (fuzz --runtime sim .*)\n([\s\S]*?)^```$/m.exec(readme) ?? [];
  const store = mkdtempSync(join(tmpdir(), 'hermes-readme-'));
  try {
    const stdout = runInvalid([...String(flags).split(' '), '--store', store]);
    // The README abbreviates the lines that contain paths.
    const [sample = ''] = String(output).split('  report  ');
    expect(sample).toContain('invalid');
    expect(stdout).toContain(sample);
  } finally {
    rmSync(store, { recursive: true });
  }
});

test('the figures on speed are those of the performance page', () => {
  const million = readFigures('registers, 5,000 keys, EDN');
  const billion = readFigures('1 billion');
  const store = readFigures('hermes');
  const figures = [
    `${Number(million['Elapsed seconds']).toFixed(1)} seconds`,
    billion['Elapsed']?.replace('min', 'minutes'),
    billion['Memory'],
    `${store['GET/s']} reads`,
    `${store['SET/s']} writes`,
  ];
  // Comparing every number of the section also catches a figure that is added without a source.
  const [, section = ''] = /^## Speed\b.*\n\n([\s\S]*?)\n\n/m.exec(readme) ?? [];
  expect(section.replaceAll('\n', ' ').match(/\d[\d,.]* \w+/g)).toEqual(figures);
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

/** Runs a command that must exit with 1, and returns its stdout. */
function runInvalid(args: readonly string[]): string {
  const program = fileURLToPath(new URL('../../bin/dev.js', import.meta.url));
  const env = { ...process.env, NO_COLOR: '1' };
  try {
    execFileSync(process.execPath, [program, ...args], { encoding: 'utf8', stdio: 'pipe', env });
  } catch (error) {
    if ((error as { status?: number }).status === 1)
      return String((error as { stdout?: string }).stdout);
    throw error;
  }
  throw new Error('Expected the command to exit with 1.');
}
