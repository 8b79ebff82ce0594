import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { UserError } from '../base/user-error.ts';
import { rejectUnknownCommand, withoutComment } from './main.ts';

const commandIDs = [
  'check',
  'cluster:down',
  'cluster:kill',
  'cluster:up',
  'fuzz',
  'help',
  'runs',
  'runs:open',
];
const ARGS: Readonly<Record<string, object>> = {
  check: { file: {} },
  help: { word: {} },
  'runs:open': { run: {} },
};
const FLAGS = { name: {} };
const config = {
  bin: 'hermes',
  commandIDs,
  findCommand: (id: string) =>
    commandIDs.includes(id)
      ? ({ id, strict: id !== 'cluster:kill', args: ARGS[id] ?? {}, flags: FLAGS } as never)
      : undefined,
  // In oclif, every command is also a topic.
  findTopic: (id: string) =>
    ['cluster', ...commandIDs].includes(id) ? ({ name: id } as never) : undefined,
} as unknown as Parameters<typeof rejectUnknownCommand>[1];

function rejection(line: string): UserError | undefined {
  try {
    rejectUnknownCommand(line.split(' ').filter(Boolean), config);
    return undefined;
  } catch (error) {
    return error as UserError;
  }
}

test.each([
  '',
  '--help',
  'fuzz',
  'fuzz --seed 4',
  'check some/folder',
  'cluster',
  'cluster up',
  'cluster kill n1 n2',
  'runs',
  'runs open 41',
  'help lease',
  '--json fuzz',
])('accepts %j', (line) => expect(rejection(line)).toBeUndefined());

describe('rejects an unknown command with a suggestion', () => {
  test.each([
    ['fuz', '"fuz" is not a command.', 'Did you mean hermes fuzz? '],
    ['chekc a b', '"chekc" is not a command.', 'Did you mean hermes check? '],
    [
      'cluster dwon --json',
      '"cluster dwon" is not a command.',
      'Did you mean hermes cluster down? ',
    ],
    ['clustr up', '"clustr" is not a command.', 'Did you mean hermes cluster up? '],
    ['runs opne', '"runs opne" is not a command.', 'Did you mean hermes runs open? '],
    ['benchmark', '"benchmark" is not a command.', ''],
  ])('%s', (line, message, suggestion) => {
    const error = rejection(line);
    expect(error).toBeInstanceOf(UserError);
    expect(error?.message).toBe(message);
    expect(error?.hint).toBe(`${suggestion}All commands: hermes --help`);
  });
});

test('suggests --name for a stray positional argument', () => {
  const error = rejection('cluster down nope');
  expect(error?.message).toBe('"hermes cluster down" does not take the argument "nope".');
  expect(error?.hint).toContain('hermes cluster down --name nope\n');
});

test('ignores a trailing comment on a pasted command', () => {
  expect(withoutComment(['fuzz', '--seed', '7', '#', 'a', 'run'])).toEqual(['fuzz', '--seed', '7']);
  expect(withoutComment(['repl', '#1'])).toEqual(['repl', '#1']);
});

test('runs as a user without a passwd entry, as in many containers', () => {
  const nobody = `import os from 'node:os';
    import { syncBuiltinESMExports } from 'node:module';
    os.userInfo = () => { throw new Error('no such user'); };
    syncBuiltinESMExports();`;
  const { SHELL: _, ...env } = process.env;
  const start = fileURLToPath(new URL('../../bin/dev.js', import.meta.url));
  const output = execFileSync(
    process.execPath,
    ['--import', `data:text/javascript,${encodeURIComponent(nobody)}`, start, 'cluster', 'status'],
    { env: { ...env, HERMES_STATE: `/tmp/${'long/'.repeat(20)}` }, encoding: 'utf8' },
  );
  expect(output).toContain('no cluster is running');
});
