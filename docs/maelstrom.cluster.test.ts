/** The programs of the page pass the first challenge, in each language that this machine has. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { actedBlocks } from './fenced-blocks.ts';

const place = mkdtempSync(join(tmpdir(), 'hermes-challenge-'));
afterAll(() => rmSync(place, { recursive: true, force: true }));

const START = fileURLToPath(new URL('../bin/dev.js', import.meta.url));
const programs = actedBlocks(readFileSync(new URL('guides/maelstrom.md', import.meta.url), 'utf8'));
const run = (command: string, ...args: string[]): ReturnType<typeof spawnSync> =>
  spawnSync(command, args, { cwd: place, encoding: 'utf8' });
const have = (command: string): boolean => run('sh', '-c', `command -v ${command}`).status === 0;
const COMMANDS: Readonly<Record<string, string>> = { python: 'python3', js: 'node' };

test('there are four languages', () => {
  expect(programs.map(({ language }) => language)).toEqual(['python', 'js', 'ruby', 'go']);
});

const runnable = programs.filter(({ language }) => have(COMMANDS[language] ?? language));

test.each(runnable)('$file passes the first challenge', ({ language, file = '', text }) => {
  writeFileSync(join(place, file), text, { mode: 0o755 });
  if (language === 'go') run('go', 'build', file);
  const bin = language === 'go' ? './echo' : `./${file}`;
  const flags = ['--challenge', '1', '--time-limit', '1', '--bin', bin];
  const { status, stdout, stderr } = run(process.execPath, START, 'maelstrom', 'test', ...flags);
  expect(status, `${stdout}${stderr}`).toBe(0);
  expect(stdout).toContain('pass  correct');
});
