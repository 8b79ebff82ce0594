/** Checks that the commands in the help, the manual and the findings parse, and that the command reference is up to date. */
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Parser, type Command } from '@oclif/core';
import { describe, expect, test } from 'vitest';
import { sourceConfig } from '../scripts/docs/write.ts';
import { WORDS } from '../src/base/words.ts';
import { fold } from '../src/base/fold.ts';
import { escapeValues, withUnescaping } from '../src/cli/flag-values.ts';
import { FINDINGS } from '../src/kv/bugs/findings.ts';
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

test('the commands in the manual and the examples parse', async () => {
  const pages = globSync(['*.md', '{docs,examples,histories,bench,docker}/**/*.md'], {
    cwd: root,
    exclude: (path) => path.endsWith('node_modules'),
  });
  const calls = pages.flatMap((page) =>
    listCalls(readFileSync(root + page, 'utf8')).map((call) => ({ page, call })),
  );
  expect(calls.length).toBeGreaterThan(200);
  const errors: string[] = [];
  for (const { page, call } of calls)
    await parse(words(call)).catch((error: Error) =>
      errors.push(`${page}: ${call}: ${error.message}`),
    );
  expect(errors).toEqual([]);
});

test.each(FINDINGS)(
  'the commands of the finding $name parse',
  async ({ by = 'fuzz', run, holds }) => {
    for (const line of [run, holds])
      await expect(parse([by, ...words(line)])).resolves.toBeUndefined();
  },
);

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

/** Returns the arguments of each call in a page's code. A span with at most one flag may only name it. */
function listCalls(markdown: string): string[] {
  const BLOCK = /^```(\w*).*\n([^]*?)^```$/gm;
  const text = markdown.replaceAll(/\\\n\s*/g, '');
  const prose = text.replaceAll(BLOCK, '');
  const lines = [
    ...[...text.matchAll(BLOCK)].flatMap(([, language = '', body = '']) =>
      /^(?:sh|ya?ml)$/.test(language) ? body.split('\n') : [],
    ),
    ...(prose.match(/^ {4}.*/gm) ?? []),
    ...Array.from(prose.matchAll(/`([^`]+)`/g), ([, span = '']) =>
      span.replaceAll('\n', ' '),
    ).filter((span) => / -\S+[ =]/.test(span)),
  ];
  const CALL =
    /(?:^\s*|[&|;$] |run: )(?:\w+=\S+ )*(?:npx (?:--no -- )?)?hermes ([a-z](?:'[^']*'|"[^"]*"|[^&|;'])*)/g;
  return lines.flatMap((line) =>
    Array.from(line.replace(/ # .*/, '').matchAll(CALL), ([, call = '']) => call.trim()),
  );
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
  for (const path of calls
    .flatMap(words)
    .filter((word) => /^(\.\/)?(examples|histories\/examples)\//.test(word))) {
    expect(globSync(path, { cwd: root }), `${path} is not there`).not.toEqual([]);
  }
}

async function parse(argv: readonly string[]): Promise<void> {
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
    await Parser.parse(escapeValues(argv.slice(n), flags), {
      flags: withUnescaping(flags),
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
  const all = Array.from(line.matchAll(/(?:'[^']*'|"[^"]*"|\S)+/g), ([word]) =>
    word.replaceAll(/(['"])(.*?)\1/g, '$2'),
  );
  const end = all.findIndex((word) => /^\d?[<>]/.test(word) || word === '#');
  return end === -1 ? all : all.slice(0, end);
}
