import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findTool } from '../src/cluster/netns/tool.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { type Ended, start } from '../src/cli/start.case.ts';

const dev = fileURLToPath(new URL('../bin/dev.js', import.meta.url));
const state = testDirectory();
const env = { HERMES_STATE: state, TERM: 'xterm' };

function hermes(args: readonly string[], lines: readonly string[] = []): Promise<Ended> {
  const { child, ended } = start(args, env);
  child.stdin.end(lines.map((line) => `${line}\n`).join(''));
  return ended;
}

/** Types the lines at a prompt and returns the terminal's output. */
function typed(command: string, lines: readonly string[]): Promise<string> {
  const all = { ...process.env, ...env };
  const child = spawn('script', ['-qec', command, '/dev/null'], { env: all });
  const left = [...lines];
  let stdout = '';
  child.stdout.on('data', (chunk: Buffer) => {
    stdout += chunk.toString();
    // Waits for the prompt and the cursor movement that follows it.
    // eslint-disable-next-line no-control-regex
    if (left.length > 0 && /> \x1b\[\d+G$/.test(stdout)) child.stdin.write(`${left.shift()}\r`);
  });
  return new Promise((resolve) => {
    child.on('close', () => resolve(stdout));
  });
}

beforeAll(async () => {
  const up = await hermes(['cluster', 'up', '--nodes', '3', '--runtime', 'process']);
  expect(up.code, up.stderr).toBe(0);
});
afterAll(() => hermes(['cluster', 'down']));

test('sends piped lines to the connected node', async () => {
  const lines = [
    'w greeting hello',
    'connect n3',
    'r greeting',
    'c greeting hello bye',
    'connect n2',
    'GET greeting',
    'incr n',
  ];
  const { code, stdout } = await hermes(['repl'], lines);
  expect(stdout.split('\n')).toEqual(['OK', '"hello"', 'OK', '"bye"', '(integer) 1', '']);
  expect(code).toBe(0);
});

test('partitions and heals the cluster with cluster commands', async () => {
  const lines = [
    'w cut 1',
    'partition n1 / n2 n3',
    'w cut 2',
    'heal',
    'connect n2',
    'echo connected',
    'status',
  ];
  const { code, stdout, stderr } = await hermes(['repl', 'n1'], lines);
  expect(stderr).toBe('');
  expect(stdout).toMatch(
    // The view at this point depends on timing, so only the messages about the partition are checked.
    /^OK\n.*\{n1 \| n2 n3\}[\s\S]*\(error\) (UNKNOWN|NOTSERVING|EXPIRED) [\s\S]*healed[\s\S]*\n"connected"\n[\s\S]*members .* epoch \d+[\s\S]*n3 +\w/,
  );
  expect(code).toBe(0);
  // The following tests need all three nodes.
  const write = async (): Promise<string> => (await hermes(['repl', 'n1'], ['w cut 3'])).stdout;
  await expect.poll(write, { interval: 500, timeout: 30_000 }).toBe('OK\n');
});

test('--json prints one document with every line and reply', async () => {
  const { stdout, code } = await hermes(
    ['repl', 'n2', '--json'],
    ['w j 1', 'r j', 'hermes view', 'heal', 'quit', 'r j'],
  );
  expect(code).toBe(0);
  const { cluster, lines } = JSON.parse(stdout) as {
    cluster: string;
    lines: { node: string; line: string; reply?: string }[];
  };
  expect(cluster).toBe('default');
  expect(lines.map(({ node, line }) => `${node} ${line}`)).toEqual([
    'n2 w j 1',
    'n2 r j',
    'n2 hermes view',
    'n2 heal',
  ]);
  expect(lines.map(({ reply }) => reply).slice(0, 2)).toEqual(['OK', '1']);
  expect(JSON.parse(lines[2]?.reply as string)).toMatchObject({ epoch: expect.any(Number) });
});

test('exits with 254 after a mistyped command, but runs the remaining lines', async () => {
  const { stdout, code } = await hermes(['repl', 'n2'], ['wirte k 1', 'r nothing']);
  expect(stdout).toMatch(/did you mean write\?.*\n\(nil\)\n$/);
  expect(code).toBe(254);
});

test.each([
  [['repl', 'n7'], /has no node n7[\s\S]*n1, n2, n3/],
  [['repl', '--name', 'other'], /no cluster named "other" is running[\s\S]*default/],
])('%j lists the available nodes', async (args, message) => {
  const { code, stderr } = await hermes(args);
  expect(code).toBe(254);
  expect(stderr).toMatch(message);
});

test.skipIf(findTool('script') === undefined)(
  'shows the node and view in the prompt, and saves the line history',
  async () => {
    const stdout = await typed(`${process.execPath} ${dev} repl n3`, ['w t 1', 'r t', 'q']);
    expect(stdout).toMatch(/n3 view \d+> /);
    expect(stdout).toMatch(/OK\r\n[\s\S]*"1"\r\n/);
    expect(readFileSync(`${state}/repl-history`, 'utf8')).toContain('w t 1\nr t\n');
  },
);

test('connects to a node that was added from the prompt', async () => {
  const lines = ['w k v', 'join', 'connect n4', 'r k', 'leave n4', 'connect n1', 'r k'];
  const { code, stdout } = await hermes(['repl'], lines);
  expect(stdout).toMatch(/^OK\n✔ n4 has joined: [^]*\n"v"\n✔ n4 has left: [^]*\n"v"\n$/);
  expect(code).toBe(0);
});
