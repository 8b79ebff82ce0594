/** Checks that every command's examples parse and that the command reference is up to date. */
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Parser, type Command } from '@oclif/core';
import { describe, expect, test } from 'vitest';
import { sourceConfig } from '../scripts/docs/write.ts';
import { WORDS } from '../src/base/words.ts';
import { fold } from '../src/base/fold.ts';
import { ROOT_EXAMPLES } from '../src/cli/help/root-help.ts';
import { commandsPage } from '../scripts/docs/commands-page.ts';
import { renderCommandReference } from '../src/cli/commands-page.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const config = await sourceConfig();
const loaded = await Promise.all(config.commands.map(async (c) => [c.id, await c.load()] as const));

test('all commands load', () => {
  expect(loaded.map(([id]) => id)).toContain('help');
});

describe.each(loaded)('%s', (_, command) => {
  const examples = listExamples(command);

  test('has a summary and at least two examples', () => {
    expect(command.summary ?? command.description ?? '').not.toBe('');
    expect(examples.length).toBeGreaterThanOrEqual(2);
  });

  test.each(examples)('parses the example %s', async (line) => {
    await parseEach(line);
    expectQuoted(line);
  });
});

describe('examples in the root help and the glossary', () => {
  const lines: string[] = [...ROOT_EXAMPLES];
  lines.push(
    ...WORDS.flatMap(({ example }) => example.split('\n')).filter((line) =>
      line.startsWith('hermes '),
    ),
  );
  test.each(lines)('%s', async (line) => {
    await parseEach(line);
    expectQuoted(line);
  });
});

test('no glossary term has the name of a command, which would hide it in hermes help', () => {
  const spellings = WORDS.flatMap(({ word, also }) => [word, ...(also ?? [])]);
  expect(spellings.filter((s) => config.findCommand(s.replaceAll(' ', ':')) !== undefined)).toEqual(
    [],
  );
});

test('docs/reference/commands.md is up to date (npm run docs regenerates it)', () => {
  const page = readFileSync(new URL('../docs/reference/commands.md', import.meta.url), 'utf8');
  expect(page).toBe(commandsPage(config));
});

test.each([40, 60, 80])('help does not split words at %i columns', (columns) => {
  const known = new Set(renderCommandReference(config, 500).split(/\s+/));
  for (const line of fold(renderCommandReference(config, columns), columns).split('\n')) {
    const words = line.trim().split(/\s+/);
    const whole = Math.max(...words.map((word) => word.length)) < columns - 8;
    if (whole) expect(Array.from(line).length, line).toBeLessThanOrEqual(columns);
    expect(words.filter((word) => word !== '\\' && !known.has(word))).toEqual([]);
  }
});

/** Returns the command lines of the examples, without their descriptions. */
function listExamples(command: Command.Class): string[] {
  const examples: readonly Command.Example[] = command.examples ?? [];
  return examples
    .map((example) =>
      typeof example === 'string' ? (example.split('\n').at(-1) ?? '') : example.command,
    )
    .map((line) => line.replaceAll('<%= config.bin %>', 'hermes').replace(/^\$ /, '').trim())
    .map((line) => line.replaceAll('<%= command.id %>', (command.id ?? '').replaceAll(':', ' ')));
}

/** zsh rejects a command whose glob pattern matches no file. */
function expectQuoted(line: string): void {
  const bare = line.replaceAll(/'[^']*'|"[^"]*"/g, '');
  const patterns = bare.split(' ').filter((word) => /[[\]*?{}()]/.test(word));
  for (const pattern of patterns) {
    expect(globSync(pattern, { cwd: root }), `${pattern} needs quotes`).not.toEqual([]);
  }
}

/** Parses every `hermes …` call in a shell line, and throws if its flags or arguments are invalid. */
async function parseEach(line: string): Promise<void> {
  const ours = line.split(/&&|\|\||;|\|/).map((part) => part.trim());
  const calls = ours.filter((part) => part.startsWith('hermes '));
  expect(calls.length, `no call of hermes in: ${line}`).toBeGreaterThan(0);
  for (const call of calls) await parse(words(call).slice(1));
}

async function parse(argv: readonly string[]): Promise<void> {
  for (const path of argv.filter((word) => /^(\.\/)?(examples|histories\/examples)\//.test(word))) {
    expect(globSync(path, { cwd: root }), `${path} is not there`).not.toEqual([]);
  }
  const plain = argv.findIndex((word) => word.startsWith('-'));
  for (let n = plain === -1 ? argv.length : plain; n > 0; n--) {
    const command = config.findCommand(argv.slice(0, n).join(':'));
    if (command === undefined) continue;
    const found = await command.load();
    const flags = {
      ...found.baseFlags,
      ...found.flags,
      ...(found.enableJsonFlag ? JSON_FLAG : {}),
    };
    await Parser.parse(argv.slice(n), {
      flags,
      args: found.args,
      strict: found.strict,
      '--': true,
    });
    return;
  }
  throw new Error(`not a command: hermes ${argv.join(' ')}`);
}

const JSON_FLAG = { json: (await import('@oclif/core')).Flags.boolean() };

/** Splits a shell line into words, honouring quotes and dropping redirections. */
function words(line: string): string[] {
  const all = Array.from(
    line.matchAll(/'([^']*)'|"([^"]*)"|(\S+)/g),
    (m) => m[1] ?? m[2] ?? m[3] ?? '',
  );
  const end = all.findIndex((word) => /^\d?>/.test(word) || word === '#');
  return end === -1 ? all : all.slice(0, end);
}
