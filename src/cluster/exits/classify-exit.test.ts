import { expect, test } from 'vitest';
import { getEffect } from './assess-exit.ts';
import { classifyExit, findExitError, quoteError } from './classify-exit.ts';
import { matchDeclared, parseDeclaredExits } from './declared-exits.ts';
import { STACK_TRACES } from './stack-traces.case.ts';

const TYPE_ERROR = [
  '  ^',
  'TypeError: x is not a function',
  '    at f (a.js:1:1)',
  'Node.js v24.0.0',
];
const exit = (log: string[], code = 1) => ({ code, signal: null, log });

test.each(STACK_TRACES)('$name', ({ severity, error, code, log }) => {
  const sample = exit(log.split('\n'), code);
  expect(classifyExit(sample)).toBe(severity);
  expect(findExitError(sample)).toEqual(error && expect.stringContaining(error));
  expect(getEffect('restart', sample)).not.toBe('note');
});

test('a stack trace does not explain a clean exit, a kill or a much later exit', () => {
  expect(classifyExit(exit(TYPE_ERROR, 0))).toBe('clean');
  expect(classifyExit(exit(TYPE_ERROR, 137))).toBe('abnormal');
  expect(classifyExit(exit([...TYPE_ERROR, ...Array<string>(20).fill('GET /')]))).toBe('error');
});

test('the output of an earlier incarnation is ignored', () => {
  const sample = { ...exit([...TYPE_ERROR, 'removed']), output: ['removed'] };
  expect([classifyExit(sample), quoteError(sample)]).toEqual(['error', ': "removed"']);
});

test('an error in a bundle has no caret, and a long report may displace the error', () => {
  expect(classifyExit(exit(TYPE_ERROR.slice(1)))).toBe('bug');
  expect(getEffect('damage', exit(['  socket: null', '}', 'Node.js v24.0.0']))).toBe('weak');
});

test('a target declares an exit by its code, its uncaught error or its last lines', () => {
  const declared = parseDeclaredExits([3, /LOST the quorum/i, /not a function/]);
  const matches = (log: string[], code?: number): boolean =>
    Object.values(matchDeclared(exit(log, code), declared)).some(Boolean);
  expect([matches([], 3), matches(['lost the quorum', 'bye']), matches(TYPE_ERROR)]).toEqual([
    true,
    true,
    true,
  ]);
  expect(matches(['lost the quorum', ...Array<string>(5).fill('elected')])).toBe(false);
  expect(matches(['lost the quorum', ...TYPE_ERROR.with(1, 'TypeError: y')])).toBe(false);
  expect(() => parseDeclaredExits(['n*'])).toThrow('expected an exit code or a regular expression');
});

test('a failed assertion is suspect, whatever its class', () => {
  const classify = (line: string) => classifyExit(exit(TYPE_ERROR.with(1, line)));
  expect(classify('Error: assertion failed: the leader is not a member')).toBe('suspect');
  expect(classify('Error: the SAML assertion has expired')).toBe('exception');
});

test('an unknown option is no programming error', () => {
  const line = "TypeError [ERR_PARSE_ARGS_UNKNOWN_OPTION]: Unknown option '--snapshots'";
  expect(classifyExit(exit(TYPE_ERROR.with(1, line)))).toBe('exception');
});

test('a declared line explains an abort, but not a segmentation fault', () => {
  const matches = (signal: string, isPid1 = false): boolean =>
    Boolean(
      matchDeclared(
        { code: null, signal, log: ['lost the quorum'], isPid1 },
        parseDeclaredExits([/quorum/]),
      ).declared,
    );
  expect([matches('SIGABRT'), matches('SIGSEGV'), matches('SIGSEGV', true)]).toEqual([
    true,
    false,
    true,
  ]);
});

test('a code declares less than a pattern does', () => {
  expect(matchDeclared(exit(TYPE_ERROR), [1])).toEqual({
    declared: false,
    listed: 'as its target declares',
  });
});

test('the report of .NET explains the segmentation fault only of PID 1', () => {
  const sample = exit(['Unhandled exception. System.IO.IOException: timed out'], 139);
  expect([classifyExit(sample), classifyExit({ ...sample, isPid1: true })]).toEqual([
    'bug',
    'exception',
  ]);
});

test('a class counts only as the error itself', () => {
  const classify = (line: string) => classifyExit(exit(TYPE_ERROR.with(1, line)));
  expect(['Error: the peer sent TypeError', 'DuplicateKeyError: 1'].map(classify)).toEqual([
    'exception',
    'exception',
  ]);
});

test.each([
  ['etcdmain/etcd.go:271', 'note'],
  ['runtime/panic.go:860', 'weak'],
])('a stack through %s in a JSON line of Go gives a %s', (frame, effect) => {
  const line = JSON.stringify({ level: 'fatal', error: 'failed', stacktrace: `f\n\t${frame}` });
  expect(getEffect('membership', exit([line]))).toBe(effect);
});

test.each([
  [
    101,
    "thread 'main' panicked at a.rs:3:1:\nrange end index 7 out of range for slice of length 2",
    'crash',
  ],
  [101, "thread 'main' panicked at a.rs:3:1:\nchecksum mismatch", 'note'],
  [2, 'panic: send on closed channel\n\ngoroutine 1 [running]:', 'crash'],
  [2, 'SIGBUS: bus error\n\ngoroutine 1 [running]:\nmain.f()\n\t/a.go:1 +0x1', 'weak'],
  [
    134,
    "terminate called after throwing an instance of 'std::out_of_range'\n  what():  vector::_M_range_check: 3",
    'crash',
  ],
  [1, 'java.io.EOFException\n\tat Log.load(Log.java:3)', 'note'],
  [1, 'Traceback (most recent call last):\n  File "a.py", line 3, in load\nEOFError', 'note'],
  [1, "undefined method `x' for nil:NilClass\na.rb:1:in `load'", 'weak'],
  [1, '╭─ Traceback (most recent call last) ─╮\n│ in load:3 │\n╰─╯\nTypeError: x', 'weak'],
  [255, 'IOError: retrying\nCan\'t call method "x" on an undefined value at a.pl line 1.', 'weak'],
  [1, `[ERROR] mysqld got signal 11 ;${'\nMax open files 1024'.repeat(30)}`, 'weak'],
])('after file damage, code %i with the log %j gives a %s', (code, text, effect) => {
  const output = text.split('\n');
  expect(getEffect('damage', { ...exit(output.slice(-20), code), output })).toBe(effect);
});

test('a panic is quoted instead of the advice that follows it', () => {
  const log = [
    "thread 'main' panicked at a.rs:3:1:",
    'no quorum',
    'note: run with RUST_BACKTRACE=1',
  ];
  expect(quoteError(exit(log, 101))).toContain('a.rs:3:1');
});
