/** Runs the echo programs of the Maelstrom guide in each language that is installed. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { executableBlocks } from './fenced-blocks.ts';

const directory = mkdtempSync(join(tmpdir(), 'hermes-challenge-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const START = fileURLToPath(new URL('../bin/run.js', import.meta.url));
const programs = executableBlocks(
  readFileSync(new URL('guides/maelstrom.md', import.meta.url), 'utf8'),
);
const run = (command: string, ...args: string[]): ReturnType<typeof spawnSync> =>
  spawnSync(command, args, { cwd: directory, encoding: 'utf8' });
const isInstalled = (command: string): boolean =>
  run('sh', '-c', `command -v ${command}`).status === 0;
const COMMANDS: Readonly<Record<string, string>> = { python: 'python3', js: 'node' };

test('the guide has examples in four languages', () => {
  expect(programs.map(({ language }) => language)).toEqual(['python', 'js', 'ruby', 'go']);
});

const runnable = programs.filter(({ language }) => isInstalled(COMMANDS[language] ?? language));

test.each(runnable)('$file passes the first challenge', ({ language, file = '', text }) => {
  writeFileSync(join(directory, file), text, { mode: 0o755 });
  if (language === 'go') run('go', 'build', file);
  const bin = language === 'go' ? './echo' : `./${file}`;
  const flags = ['--challenge', '1', '--time-limit', '1', '--bin', bin];
  const { status, stdout, stderr } = run(process.execPath, START, 'maelstrom', 'test', ...flags);
  expect(status, `${stdout}${stderr}`).toBe(0);
  expect(stdout).toContain('pass  correct');
});
