import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { classifyExit } from '../exits/classify-exit.ts';
import { lastLines, readExitLog, NodeProcess, processState } from './node-process.ts';
import { findDescendants, MARKER_VARIABLE } from './process-tree.ts';

const CHILD = 'setInterval(() => {}, 1000)';
const PARENT = `require('node:child_process').spawn(process.execPath, ['-e', '${CHILD}'], { detached: true }); ${CHILD}`;

test('pauses and kills descendants that are in other process groups', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const node = new NodeProcess('n1', join(dir, 'n1.log'), () => {});
  await node.start([process.execPath, '-e', PARENT], { command: '', args: [] });
  const child = await expect
    .poll(() => findDescendants(node.pid as number), { timeout: 20_000 })
    .toHaveLength(1)
    .then(() => findDescendants(node.pid as number)[0] as number);
  expect(await node.hold(true)).toBe(true);
  await expect.poll(() => processState(child)).toBe('T');
  expect(await node.hold(false)).toBe(true);
  await expect.poll(() => processState(child)).not.toBe('T');
  await node.kill();
  await expect.poll(() => processState(child)).toMatch(/^Z?$/);
});

test('a program receives variables whose names a shell would drop', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const exited = Promise.withResolvers();
  const node = new NodeProcess('n1', join(dir, 'n1.log'), exited.resolve);
  await node.start(['printenv', 'node.role'], {
    command: '',
    args: [],
    env: { 'node.role': 'data' },
  });
  expect(await exited.promise).toMatchObject({ log: ['data'] });
});

test('a program that keeps running after SIGTERM gets SIGINT before it is killed', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const node = new NodeProcess('n1', join(dir, 'n1.log'), () => {});
  const script = `trap 'echo TERM' TERM; trap 'echo INT; exit' INT; echo ready; while :; do sleep 9 & wait; done`;
  await node.start(['sh', '-c', script], { command: '', args: [] });
  await expect.poll(() => lastLines(node.logFile), { timeout: 20_000 }).toEqual(['ready']);
  await node.stop(1500);
  expect(lastLines(node.logFile)).toEqual(['ready', 'TERM', 'INT']);
});

test.runIf(process.platform === 'linux').each([
  ['sh', 'is stopped'],
  ['bash', 'exits'],
])('a daemon without the environment gets SIGTERM when %s %s', async (shell, ending) => {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const exited = Promise.withResolvers();
  const node = new NodeProcess('n1', join(dir, 'n1.log'), exited.resolve);
  const daemon = `trap 'kill $!; echo TERM; exit' TERM; sleep 60 & echo ready; wait`;
  const script = '(setsid env -i /bin/sh -c "$0" &); exec sleep 60';
  const env = { [MARKER_VARIABLE]: `${dir}/n1` };
  await node.start([shell, '-c', script, daemon], { command: '', args: [], env });
  await expect.poll(() => lastLines(node.logFile), { timeout: 20_000 }).toEqual(['ready']);
  if (ending === 'exits') {
    process.kill(node.pid as number);
    await exited.promise;
  }
  await node.stop(500);
  expect(lastLines(node.logFile)).toEqual(['ready', 'TERM']);
});

test.each(['', 'exec'])(
  'a worker gets SIGTERM only once its parent has exited (%s)',
  async (prefix) => {
    const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const node = new NodeProcess('n1', join(dir, 'n1.log'), () => {});
    const worker = `trap 'echo worker; exit' TERM; sleep 60 & echo ready; wait`;
    const parent = `trap 'sleep 0.2; echo parent; exit' TERM; sh -c "$0" & wait`;
    const argv = ['/bin/sh', '-c', `trap exit TERM; ${prefix} sh -c "$0" "$1"`, parent, worker];
    await node.start(argv, { command: '', args: [], env: { [MARKER_VARIABLE]: `${dir}/n1` } });
    await expect.poll(() => lastLines(node.logFile), { timeout: 20_000 }).toEqual(['ready']);
    await node.stop(10_000);
    expect(lastLines(node.logFile)).toEqual(['ready', 'parent', 'worker']);
  },
);

test.each(['inherited/n1', 'constant'])(
  'a kill spares another node that was given the same marker (%s)',
  async (marker) => {
    const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const program = { command: '', args: [], env: { [MARKER_VARIABLE]: marker } };
    const createNode = (): NodeProcess => new NodeProcess('n1', join(dir, 'n1.log'), () => {});
    const victim = createNode();
    const other = createNode();
    process.env[MARKER_VARIABLE] = 'inherited/n1';
    const started = [victim, other].map((node) => node.start(['sleep', '60'], program));
    delete process.env[MARKER_VARIABLE];
    await Promise.all(started);
    onTestFinished(async () => {
      await other.kill();
    });
    await victim.kill();
    expect(await other.hold(true)).toBe(true);
  },
);

test('the end of a log keeps the error that precedes a long stack trace', () => {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const error = 'Exception in thread "main" java.lang.StackOverflowError';
  const frame = '\tat com.example.raft.Log.append(Log.java:120)';
  writeFileSync(join(dir, 'log'), `started\n${error}\n${`${frame}\n`.repeat(1024)}`);
  expect(lastLines(join(dir, 'log'))).toEqual(['started', error, frame, frame, frame, frame]);
});

function formatGoroutines(count: number, frames: number): string {
  return `\ngoroutine 1 [select]:\n${'main.f()\n\t/a.go:1 +0x1\n'.repeat(frames)}`.repeat(count);
}

test.each([
  [
    'Python',
    `Traceback (most recent call last):\r\n  File \u001B[35m"a.py"\u001B[0m, line 9, in <module>\r\n${'  File "a.py", line 2, in close\r\n    return reconnect()\r\n'.repeat(999)}\u001B[1;35mRecursionError\u001B[0m: too deep\r\n`,
  ],
  [
    'Ruby',
    `a.rb:1:in 'f': undefined method (NoMethodError)\n${"\tfrom a.rb:1:in 'g'\n".repeat(280)}`,
  ],
  [
    'Node',
    `  ^\nTypeError: x {\n  client: {\n${'    key: 1,\n'.repeat(300)}  }\n}\nNode.js v24.0.0\n`,
  ],
  ['Go', `SIGSEGV: segmentation violation\n${formatGoroutines(50, 9)}\n${'rax 0x0\n'.repeat(21)}`],
  [
    'Go after a dump',
    `${formatGoroutines(3, 1)}panic: runtime error: x\n${formatGoroutines(1, 100)}`,
  ],
])('a long trace of %s still shows its programming error', (_, text) => {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-node-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'log'), text);
  expect(classifyExit({ code: 1, signal: null, ...readExitLog(join(dir, 'log')) })).toBe('bug');
});
