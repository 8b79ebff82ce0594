import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DEFAULT_PANIC_PATTERNS, FATAL_PATTERNS } from '../../../cluster/exits/failure-reports.ts';
import { testDirectory } from '../../../history/directory.case.ts';
import { findPanic } from './panics.ts';
import { acceptCrash } from '../verdict/review-logs.ts';

const dir = testDirectory();

const find = (log: string, hadDiskError = false) =>
  findPanic('n1', log.split('\n'), DEFAULT_PANIC_PATTERNS, { hadDiskError });

test.each([
  'panic: runtime error: invalid memory address or nil pointer dereference',
  'WARNING: DATA RACE',
  '=== REDIS BUG REPORT START: Cut & paste starting from here ===',
  "thread 'main' panicked at src/main.rs:2:5:",
  "thread 'tokio-runtime-worker' (81) panicked at src/main.rs:2:5:",
  '# A fatal error has been detected by the Java Runtime Environment:',
  'Exception in thread "main" java.lang.AssertionError: term went back',
  "store: log.c:3: append: Assertion `index > 0' failed.",
  'Assertion failed: (index > 0), function append, file log.c, line 3.',
  'Assertion failed: index > 0 (log.c: append: 3)',
  '==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x602000000010',
  'log.c:3:9: runtime error: signed integer overflow',
  'store.rb:3: [BUG] Segmentation fault at 0x0000000000000000',
  '2026-01-01 00:00:00.000 UTC [7] LOG:  server process (PID 9) was terminated by signal 11: Segmentation fault',
])('%s is a panic', async (line) => {
  expect(await find(`started\n${line}\nnext`)).toMatchObject({
    node: 'n1',
    line: 2,
    excerpt: [line, 'next'],
  });
});

test.each([
  'java.io.IOException: Connection reset by peer',
  'Exception in thread "sender" java.net.SocketException: Broken pipe',
  '{"level":"info","msg":"flags","panic-on-error":false}',
  '2026-01-01 00:00:00.000 UTC [7] FATAL:  the database system is starting up',
  'LOG:  server process (PID 9) was terminated by signal 9: Killed',
])('%s is not a panic', async (line) => {
  expect(await find(line)).toBeUndefined();
});

const REDIS_BANNER = '=== REDIS BUG REPORT START: Cut & paste starting from here ===';

test.each([
  [
    `${REDIS_BANNER}\n${'7:M # client->argv[0] = "x"\n'.repeat(9)}7:M # ==> db.c:53 'a == b' is not true\nserver(check+0x1f)[0x5a]`,
    "db.c 'a == b' is not true",
  ],
  [
    `${REDIS_BANNER}\n7:M # crashed by signal: 6\nlibc.so.6(+0x3c)[0x7f]\nlibc.so.6(abort+0xd3)[0x7f]\nserver(apply+0x2a)[0x5a]`,
    'apply',
  ],
  [
    'panic: runtime error: index out of range\n\ngoroutine 1 [running]:\npanic({0x4a, 0x5b})\n\t/go/panic.go:8 +0x2\nmain.(*Log).term(0xc0, {0x1, 0x2})',
    'main.(*Log).term',
  ],
  [
    `${REDIS_BANNER}\nEIP:\n/lib/libc.so.6(free+0x1a)[0x7f]\nserver :1(logStackTrace+0x43)[0x55]\nserver :1(sigsegvHandler+0x12)[0x55]\nmodule.so(flush+0x79)[0x7f]`,
    'flush',
  ],
  [
    `${REDIS_BANNER}\n\n12 bio_aof\nserver(waitForJobs+0x5c)[0x55]\n\n10 server *\nserver(apply+0x2a)[0x5a]`,
    'apply',
  ],
  ...['j  store.Log.get(I)V+12', 'J 731 c2 store.Log.get(I)V (9 bytes) @ 0x7f'].map(
    (frame): [string, string] => [
      `# A fatal error has been detected by the Java Runtime Environment:\n# ${frame}`,
      'store.Log.get',
    ],
  ),
  ['WARNING: DATA RACE\nWrite at 0x00c0 by goroutine 7:\n  main.apply()', 'main.apply'],
  ["thread 'main' panicked at src/main.rs:2:5:\nthe term went back", 'the term went back'],
  [
    '# A fatal error has been detected by the Java Runtime Environment:\n#\n# Problematic frame:\n# C  [libdb.so+0x12]  flush+0x3',
    '[libdb.so]  flush',
  ],
  ['java.lang.AssertionError\n\tat store.Log.append(Log.java:3)', 'store.Log.append'],
  ["terminate called after throwing an instance of 'E'\n  what():  no entry", 'no entry'],
  [
    '==7==ERROR: AddressSanitizer: heap-use-after-free\n    #0 0x4f in __asan_memcpy\n    #1 0x5a in append log.c:3',
    'append',
  ],
  ['panic: the term went back\n\ngoroutine 1 [running]:\nmain.fail()', undefined],
])('finds the message or the first frame (%#)', async (log, detail) => {
  expect((await find(log))?.detail).toBe(detail);
});

test('an injected disk error explains only the panic that names it', async () => {
  const full = "thread 'wal' panicked at wal.rs:1:1:\nNo space left on device\n\n\n\n";
  expect(await find(full)).toMatchObject({ line: 1 });
  expect(await find(full, true)).toBeUndefined();
  expect(await find(`${full}panic: nil map`, true)).toMatchObject({ line: 6 });
});

test('an injected disk error explains a panic that follows it closely', async () => {
  const cause = '{"level":"panic","error":"sync 6-e9.snap: input/output error"}\n';
  const panic = 'panic: failed to save snapshot';
  expect(await find(cause + panic, true)).toBeUndefined();
  expect(await find(cause + panic)).toMatchObject({ line: 2 });
  expect(await find(cause + 'serving\n'.repeat(30) + panic, true)).toMatchObject({ line: 32 });
});

test('a disk error explains the one abort that follows the panic of a PostgreSQL backend', async () => {
  const panic = 'PANIC:  could not write to log file 0011: No space left on device\n';
  const others = 'FATAL:  sorry, too many clients already\n'.repeat(150);
  const abort = 'LOG:  server process (PID 9) was terminated by signal 6: Aborted\n';
  expect(await find(panic + others + abort, true)).toBeUndefined();
  expect(await find(panic + others + abort + abort, true)).toMatchObject({ line: 153 });
  expect(await find(panic + others + 'TRAP: FailedAssertion\n' + abort, true)).toMatchObject({
    line: 152,
  });
  expect(await find(others + abort, true)).toMatchObject({ line: 151 });
});

test('a panic without a notice does not explain an abort after PostgreSQL has restarted', async () => {
  const panic = 'PANIC:  could not write to log file 0011: No space left on device\n';
  const abort = 'LOG:  server process (PID 9) was terminated by signal 6: Aborted\n';
  const startup = 'LOG:  database system was interrupted; last known up at 2026-01-01\n';
  const others = 'LOG:  checkpoint starting: time\n'.repeat(30);
  const log = panic + abort + panic + startup + others;
  expect(await find(log, true)).toBeUndefined();
  expect(await find(`${log}free(): invalid pointer\n${abort}`, true)).toMatchObject({ line: 36 });
});

test.each([
  'SIGSEGV: segmentation violation',
  'free(): invalid pointer',
  'double free or corruption (out)',
  'Fatal Python error: Segmentation fault',
  'Segmentation fault (core dumped)',
  './start.sh: line 3:    81 Segmentation fault      ./store',
  '260101  0:00:00 [ERROR] mysqld got signal 11 ;',
])('%s explains a crash, but is no panic by itself', async (line) => {
  const log = ['Segmentation fault handler installed', line];
  expect(await findPanic('n1', log, FATAL_PATTERNS)).toMatchObject({ line: 2 });
  expect(await find(line)).toBeUndefined();
});

test('only the stack of a goroutine makes a fatal error a panic', async () => {
  const cli = 'fatal error: Could not connect to the endpoint URL\n';
  expect(await find(`${cli}retrying`)).toBeUndefined();
  expect(await find(`${cli}panic: no leader`)).toMatchObject({ line: 2 });
  const go = 'fatal error: concurrent map writes\n\ngoroutine 7 [running]:';
  expect(await find(cli + 'serving\n'.repeat(200) + go)).toMatchObject({ line: 202 });
  expect(await findPanic('n1', [cli], [/^fatal error: /])).toMatchObject({ line: 1 });
});

test.each([
  ['panic: bad checksum', false],
  ['fatal error: fault\n[signal SIGBUS: bus error code=0x2]\n\ngoroutine 1 [running]:', false],
  ['LOG:  server process (PID 9) was terminated by signal 6: Aborted', false],
  ['LOG:  server process (PID 9) was terminated by signal 11: Segmentation fault', true],
  ['panic: runtime error: invalid memory address or nil pointer dereference', true],
  [`${REDIS_BANNER}\n7:M # Redis 7.0.15 crashed by signal: 11, si_code: 1`, true],
  ['==7==ERROR: AddressSanitizer: heap-buffer-overflow', true],
])('after damage or a disk error, %j counts: %s', async (log, counts) => {
  const lines = ['write: input/output error', ...log.split('\n')];
  for (const excuses of [{ hadDiskError: true }, { isExcused: () => true }])
    expect((await findPanic('n1', lines, DEFAULT_PANIC_PATTERNS, excuses))?.line).toBe(
      counts ? 2 : undefined,
    );
});

test.each([
  [{}, true],
  [{ kill: 'a node cannot rejoin' }, false],
])('with unable: %j, a known crash is followed by a restart: %s', async (unable, restarts) => {
  writeFileSync(join(dir, 'n1.log'), 'stopping\n');
  const run = {
    plan: { nodes: ['n1', 'n2', 'n3'] },
    setup: { context: { subject: { target: { unable } } } },
    directory: { nodes: dir },
  };
  const crashes = [{ node: 'n1', code: 1, signal: null, log: ['stopping'], timeNs: 0 }];
  const known = ['crash: exited with code 1'];
  const accepted = await acceptCrash(run as never, known, { faults: [], crashes });
  expect(accepted !== undefined).toBe(restarts);
});
