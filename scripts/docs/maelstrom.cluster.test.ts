/** Runs the echo program of the Maelstrom guide, if Python is installed. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { executableBlocks } from './fenced-blocks.ts';
import { readDoc } from './paths.ts';

const directory = mkdtempSync(join(tmpdir(), 'hermes-challenge-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const START = fileURLToPath(new URL('../../bin/run.js', import.meta.url));
const programs = executableBlocks(readDoc('guides/maelstrom.md'));
const run = (command: string, ...args: string[]): ReturnType<typeof spawnSync> =>
  spawnSync(command, args, { cwd: directory, encoding: 'utf8' });
const hasPython = run('python3', '--version').status === 0;

test('the guide has one example, in Python', () => {
  expect(programs.map(({ language }) => language)).toEqual(['python']);
});

test.runIf(hasPython).each(programs)('$file passes the first challenge', ({ file = '', text }) => {
  writeFileSync(join(directory, file), text, { mode: 0o755 });
  const flags = ['--challenge', '1', '--time-limit', '1', '--bin', `./${file}`];
  const { status, stdout, stderr } = run(process.execPath, START, 'maelstrom', 'test', ...flags);
  expect(status, `${stdout}${stderr}`).toBe(0);
  expect(stdout).toContain('pass  correct');
});
