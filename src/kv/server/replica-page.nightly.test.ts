/** Runs the commands of the replica documentation verbatim, with one process per terminal. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, test } from 'vitest';
import { eventually } from './replicas.case.ts';

const run = promisify(execFile);
const repo = fileURLToPath(new URL('../../..', import.meta.url));
const page = readFileSync(new URL('../../../docs/store/replica.md', import.meta.url), 'utf8');
const blocks = [
  ...page.matchAll(/(?:<!-- shows: (.*) -->\n)?```sh terminal=(\d)\n([^`]*)\n```/g),
].map(([, shows, terminal, command]) => ({
  shows,
  terminal: Number(terminal),
  command: command as string,
}));

const possible =
  existsSync(new URL('../../../dist/commands/replica.js', import.meta.url)) &&
  (await run('redis-cli', ['--version']).then(
    () => true,
    () => false,
  ));

/** Put the project's Node.js first on the path, as npm scripts do. */
const env = { ...process.env, PATH: `${repo}node_modules/.bin:${process.env['PATH']}` };
const terminals = new Map<number, ChildProcess>();

async function stopAll(terminal: number): Promise<void> {
  const child = terminals.get(terminal);
  if (child === undefined || child.exitCode !== null) return;
  const ended = once(child, 'close');
  // Like Ctrl-C, signal the terminal's whole process group.
  process.kill(-(child.pid as number), 'SIGINT');
  await ended;
}

afterAll(async () => {
  await Promise.all([...terminals.keys()].map(stopAll));
  rmSync('/tmp/hermes-by-hand', { recursive: true, force: true });
});

test('the page has a code block for each terminal', () => {
  expect(blocks.map((b) => b.terminal)).toEqual([1, 2, 3, 4, 4, 4, 4, 3, 4]);
});

test.skipIf(!possible)(
  'the documented commands produce the documented output',
  async () => {
    rmSync('/tmp/hermes-by-hand', { recursive: true, force: true });
    for (const { terminal, command, shows } of blocks) {
      if (shows === undefined) {
        await stopAll(terminal);
        terminals.set(
          terminal,
          spawn('bash', ['-c', command], { cwd: repo, env, detached: true, stdio: 'ignore' }),
        );
        continue;
      }
      await eventually(async () => {
        const { stdout, stderr } = await run('bash', ['-c', command], { cwd: repo, env });
        return `${stdout}${stderr}`.includes(shows);
      });
    }
  },
  120_000,
);
