import { beforeEach, expect, test, vi } from 'vitest';
import type { Config } from '@oclif/core';
import { sourceConfig } from '../../scripts/docs/write.ts';
import { LABELS } from '../base/labels.ts';
import { UserError } from '../base/user-error.ts';
import { WORDS, wordOf } from '../base/words.ts';
import { explain } from './explain.ts';
import { formatEntry } from './help/article-text.ts';

let config: Config;
beforeEach(async () => {
  config = await sourceConfig(); // Printing help modifies the command ids in place.
});

/** Returns the result of `explain` and its output. */
async function runExplain(
  words: readonly string[],
  quiet = false,
): Promise<{ result: object; text: string }> {
  let text = '';
  const spy = vi.spyOn(process.stdout, 'write').mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  try {
    return { result: await explain(words, config, quiet), text };
  } finally {
    spy.mockRestore();
  }
}

test('explains a term in any of its spellings', async () => {
  const { result, text } = await runExplain(['read', 'skew']);
  expect(result).toMatchObject({ word: 'G-single' });
  expect(text).toBe(formatEntry(wordOf('G-single') ?? WORDS[0]!));
});

test('prints the table and the flags of a topic', async () => {
  const { result, text } = await runExplain(['faults']);
  expect(text).toMatch(/^ {2}kill +terminates processes/m);
  expect(text).toContain('--nemesis-interval');
  expect(text).not.toContain('--workload');
  expect(result).toMatchObject({ word: 'nemesis', tables: [{ title: 'faults' }, {}] });
  expect((await runExplain(['kubernetes'])).text).toContain('--selector');
});

test('explains every label of a summary, even if a term or a command has its name', async () => {
  for (const [name, label] of Object.entries(LABELS))
    expect((await runExplain(name.split(' '), true)).result, name).toMatchObject({ label });
  for (const name of ['not tested', 'stall', 'replay'] as const) {
    const { text } = await runExplain(name.split(' '));
    expect(text.replaceAll(/\s+/g, ' ')).toContain(`SUMMARY ${LABELS[name]}`);
  }
});

test.each([
  ['sweep', ['sweep uses every tolerated shape']],
  ['sweeps', ['frees the records of deleted keys']],
  ['round', ['One part of a hunt', 'In a benchmark']],
  ['rounds', ['One part of a hunt', 'In a benchmark']],
])('explains each meaning of %s', async (term, meanings) => {
  const { text } = await runExplain([term]);
  for (const meaning of meanings) expect(text.replaceAll(/\s+/g, ' ')).toContain(meaning);
});

test('lists the commands of a topic', async () => {
  expect((await runExplain(['cluster'])).text).toContain('cluster up');
});

test('shows the help of a command, with examples first', async () => {
  const { result, text } = await runExplain(['cluster', 'up']);
  expect(result).toEqual({ command: 'cluster up' });
  expect(text.indexOf('EXAMPLES')).toBeGreaterThan(0);
  expect(text.indexOf('EXAMPLES')).toBeLessThan(text.indexOf('USAGE'));
});

test('shows examples and all commands without an argument', async () => {
  const { text } = await runExplain([]);
  expect(text).toContain('$ hermes fuzz\n');
  expect(text).toContain('COMMANDS');
  expect(text).not.toContain('VERSION');
});

test('returns the same result without printing when quiet', async () => {
  const loud = await runExplain(['lease']);
  const quiet = await runExplain(['lease'], true);
  expect(quiet).toEqual({ result: loud.result, text: '' });
  expect((await runExplain(['fuzz'], true)).text).toBe('');
});

test('suggests the nearest term for an unknown one, and lists all terms', async () => {
  const error = await explain(['leese'], config, true).catch((e: unknown) => e);
  expect(error).toBeInstanceOf(UserError);
  expect((error as UserError).hint).toContain('Did you mean hermes help lease?');
  const unrelated = await explain(['xylophone', 'quartet'], config, true).catch((e: unknown) => e);
  expect((unrelated as UserError).hint).not.toContain('Did you mean');
  expect((unrelated as UserError).hint).toContain('linearizable');
});

test('wraps entries to 80 columns without losing text', () => {
  for (const entry of WORDS) {
    const [, , ...lines] = formatEntry(entry).split('\n');
    const prose = lines.slice(0, lines.indexOf(''));
    expect(prose.every((line) => line.length <= 78)).toBe(true);
    expect(prose.join(' ')).toBe(entry.means);
  }
});
