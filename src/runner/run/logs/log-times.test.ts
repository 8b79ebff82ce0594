/** Tests the timestamps of log lines, from watching the files to reading an excerpt. */
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { rememberSecrets } from '../../../base/secrets.ts';
import type { Anomaly } from '../../../checkers/verdict.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import { type RunDirectory, runDirectory } from '../../../history/store.ts';
import type { Plan } from '../../plan/plan.ts';
import { readLogExcerpt } from './log-excerpt.ts';
import { LogWatcher } from './log-times.ts';
import { DEFAULT_PANIC_PATTERNS } from '../../../cluster/exits/failure-reports.ts';
import { redactLogs } from '../../../history/log-files.ts';
import { findPanics } from './run-logs.ts';

const root = testDirectory();
let directory: RunDirectory;
let watcher: LogWatcher;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  directory = runDirectory(mkdtempSync(join(root, 'run-')));
  mkdirSync(directory.nodes);
  watcher = new LogWatcher(directory);
});
afterEach(() => void vi.useRealTimers());

const file = (node: string): string => join(directory.nodes, `${node}.log`);

/** Appends to a log and lets 10 ms pass. */
function write(node: string, text: string): void {
  appendFileSync(file(node), text);
  vi.advanceTimersByTime(10);
}

function excerpt(samples: Record<string, unknown>[] = [], anomalies: Anomaly[] = []) {
  const run = { plan: {} as Plan, history: { events: [] }, samples };
  return readLogExcerpt(directory, run, { valid: 'unknown', anomalies });
}

test('a line has the time of its first byte, which is negative during start-up', async () => {
  write('etcd.a', 'booting\nlisten');
  write('etcd.a', 'ing\n');
  watcher.begin();
  write('etcd.a', '\nno newline');
  write('clients', 'not a node\n');
  await watcher.save();
  expect(readFileSync(file('etcd.a'), 'utf8')).toBe('booting\nlistening\n\nno newline');
  expect((await excerpt())?.nodes).toEqual([
    {
      node: 'etcd.a',
      startNs: -10e6,
      total: 4,
      lines: [
        { line: 1, timeNs: -10e6, text: 'booting' },
        { line: 2, timeNs: -10e6, text: 'listening' },
        { line: 3, timeNs: 10e6, text: '' },
        { line: 4, timeNs: 10e6, text: 'no newline' },
      ],
    },
  ]);
});

test('times survive masking, and neither truncation nor colour codes reveal a secret', async () => {
  rememberSecrets({ DB_PASSWORD: 'correct-horse' });
  watcher.begin();
  write('db1', '10%\r100% correct-horse\n');
  write('db1', `${'x'.repeat(490)}correct\u001B[1m-horse${'y'.repeat(200_000)}\n`);
  write('db1', 'last \u202Eline\r\n');
  await watcher.save();
  await redactLogs(directory.nodes);
  expect((await excerpt())?.nodes[0]?.lines).toEqual([
    { line: 1, timeNs: 10e6, text: '10%\uFFFD100% ***' },
    { line: 2, timeNs: 20e6, text: `${'x'.repeat(490)}***yyyyyy…` },
    { line: 3, timeNs: 30e6, text: String.raw`last \u202eline` },
  ]);
});

test('a large log is cut around the crash or the reported line, and leaves room for other nodes', async () => {
  watcher.begin();
  for (let batch = 0; batch < 10; batch++)
    write(
      'db1',
      Array.from({ length: 8192 }, (_, i) => `${batch * 8192 + i + 1}`.padEnd(7) + '\n').join(''),
    );
  write('db2', 'quiet\n');
  await watcher.save();
  const [verbose, quiet] =
    (await excerpt([{ type: 'exit', node: 'db2', time: 50e6 }]))?.nodes ?? [];
  expect([verbose?.total, verbose?.lines.length, quiet?.lines.length]).toEqual([81_920, 1000, 1]);
  expect(verbose?.lines.slice(749, 751)).toEqual([
    { line: 40_960, timeNs: 50e6, text: '40960' },
    { line: 40_961, timeNs: 60e6, text: '40961' },
  ]);
  const panic = { type: 'panic', why: '', operations: [], detail: { node: 'db1', line: 9000 } };
  expect((await excerpt([], [panic]))?.nodes[0]?.lines[749]?.text).toBe('9000');
});

test('a log that is truncated keeps only the times of its new lines', async () => {
  watcher.begin();
  write('db1', 'first incarnation\nsecond line\n');
  writeFileSync(file('db1'), '');
  write('db1', 'again\n');
  await watcher.save();
  expect((await excerpt())?.nodes[0]?.lines).toEqual([{ line: 1, timeNs: 20e6, text: 'again' }]);
});

test('a run without timestamps has no excerpt, and a symbolic link is not followed', async () => {
  write('db1', 'old\n');
  expect(await excerpt()).toBeUndefined();
  symlinkSync(file('db1'), file('db2'));
  writeFileSync(directory.logTimes, '{"time":1,"node":"db2","lines":1}\n{"time":');
  expect(await excerpt()).toBeUndefined();
});

test('panics are found under any node name, but not in the log of the clients', async () => {
  for (const name of ['redis-master', 'clients']) write(name, 'ok\r\nWARNING: DATA RACE\r\n');
  expect(await findPanics(directory.nodes, DEFAULT_PANIC_PATTERNS)).toEqual([
    { node: 'redis-master', line: 2, excerpt: ['WARNING: DATA RACE'] },
  ]);
});

test('a fatal line counts only for a crashed node whose log has no panic', async () => {
  for (const name of ['n1', 'n2']) write(name, 'Segmentation fault\n');
  write('n3', 'Segmentation fault\npanic: later\n');
  expect(await findPanics(directory.nodes, DEFAULT_PANIC_PATTERNS, ['n2', 'n3'])).toEqual([
    { node: 'n2', line: 1, excerpt: ['Segmentation fault'], isFatalLine: true },
    { node: 'n3', line: 2, excerpt: ['panic: later'] },
  ]);
});

test('the excerpt of each crashed node has its fatal line, however long the stack trace is', async () => {
  watcher.begin();
  const fatal = { db1: 'Fatal Python error: Segmentation fault', db2: 'panic: nil map' };
  for (const [node, line] of Object.entries(fatal))
    write(node, `${'serving\n'.repeat(5000)}${line}\n${'  a frame\n'.repeat(5000)}`);
  await watcher.save();
  const panics = await findPanics(directory.nodes, DEFAULT_PANIC_PATTERNS, Object.keys(fatal));
  const crashes = panics.map(({ node, line }) => ({
    type: 'crash',
    why: '',
    operations: [],
    // The anomaly does not name the line, so it must be searched for in the log of db1.
    detail: node === 'db1' ? { node } : { node, fatalLine: line },
  }));
  const { nodes = [] } =
    (await excerpt([{ type: 'exit', node: 'db1', time: 10e6 }], crashes)) ?? {};
  const found = nodes.map(({ lines, fatalLine }) => lines.find(({ line }) => line === fatalLine));
  expect(found.map((line) => line?.text)).toEqual(Object.values(fatal));
});

test('the excerpt shows the exit instead of a panic that the verdict has ignored', async () => {
  watcher.begin();
  write('n1', `panic: no space left on device\n${'serving\n'.repeat(5000)}`);
  await watcher.save();
  const crash = { type: 'crash', why: '', operations: [], detail: { node: 'n1', fatalLine: null } };
  const shown = await excerpt([{ type: 'exit', node: 'n1', time: 1e12 }], [crash]);
  expect(shown?.nodes[0]?.lines.at(-1)?.line).toBe(5001);
});
