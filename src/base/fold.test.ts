import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { fold } from './fold.ts';

test('leaves text unchanged if it fits or there is no terminal', () => {
  expect(fold('a line  of words', 40)).toBe('a line  of words');
  const long = 'word '.repeat(40);
  expect(fold(long, undefined)).toBe(long);
  expect(fold(long, 0)).toBe(long);
});

test('indents continuation lines to where the text began', () => {
  expect(fold('  served       longest gap for clients of live nodes 2.89 s (n3)', 40)).toBe(
    '  served       longest gap for clients\n               of live nodes 2.89 s (n3)',
  );
  expect(fold('    an indented sentence that does not fit', 30)).toBe(
    '    an indented sentence that\n    does not fit',
  );
});

test('keeps a number with its unit and indents past a status mark', () => {
  expect(fold('  clients      ok 665, mismatch 101, fail 25 in 10.2 s', 52)).toBe(
    '  clients      ok 665, mismatch 101, fail 25 in\n               10.2 s',
  );
  expect(fold('✘ 4899.909 to 4900.400     process 0, n1  read → 76', 40)).toBe(
    '✘ 4899.909 to 4900.400     process 0, n1\n  read → 76',
  );
});

describe('shell commands', () => {
  test('are wrapped with backslashes, keeping each flag with its value', () => {
    expect(fold('  again        hermes fuzz --runtime process --nodes 3 --seed 7', 40)).toBe(
      '  again        hermes fuzz \\\n                 --runtime process \\\n                 --nodes 3 --seed 7',
    );
  });
  test('are recognized after a launcher that has flags', () => {
    expect(fold('npx --no -- hermes fuzz --runtime process --seed 7', 30)).toBe(
      'npx --no -- hermes fuzz \\\n  --runtime process --seed 7',
    );
  });
  test('are not wrapped inside quotes', () => {
    expect(fold("$ hermes check x.jsonl --log-pattern 'panic at the end of it'", 40)).toBe(
      "$ hermes check x.jsonl \\\n  --log-pattern 'panic at the end of it'",
    );
  });
});

test('outdents a path that does not fit instead of breaking it', () => {
  const path = '/work/histories/examples/read.check.html';
  expect(fold(`  page         ${path}`, 50)).toBe(`  page\n    ${path}`);
});

test('truncates a diagram at the edge', () => {
  expect(fold(`   3  c0 write b ──────▶│ W 2.0=b       │`, 30)).toBe(
    '   3  c0 write b ──────▶│ W 2…',
  );
});

test('never breaks or drops a word, and exceeds the width only for a single word', async () => {
  const word = fc.stringMatching(/^[a-z,.:]{1,15}$/);
  await fc.assert(
    fc.property(
      fc.array(word, { minLength: 1, maxLength: 40 }),
      fc.integer({ min: 20, max: 100 }),
      (words, columns) => {
        const folded = fold(words.join(' '), columns);
        expect(folded.split(/\s+/).filter((each) => each !== '')).toEqual(words);
        for (const line of folded.split('\n')) expect(line.length).toBeLessThanOrEqual(columns);
      },
    ),
  );
});

test('ignores color codes when measuring width', () => {
  expect(fold('\u001b[32m✔ valid\u001b[39m   a few words', 26)).toBe(
    '\u001b[32m✔ valid\u001b[39m   a few words',
  );
});

test('a wide character takes two columns', () => {
  expect(fold('漢字漢字漢字 漢字漢字漢字', 20)).toBe('漢字漢字漢字\n漢字漢字漢字');
});
