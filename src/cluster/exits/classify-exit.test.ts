import { expect, test } from 'vitest';
import { classifyExit, findExitError, quoteError } from './classify-exit.ts';
import { isDeclared, parseDeclaredExits } from './declared-exits.ts';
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
  expect(classifyExit(exit(['  socket: null', '}', 'Node.js v24.0.0']))).toBe('exception');
});

test('a target declares an exit by its code, its uncaught error or its last lines', () => {
  const declared = parseDeclaredExits([3, /LOST the quorum/i, /not a function/]);
  const matches = (log: string[], code?: number): boolean => isDeclared(exit(log, code), declared);
  expect([matches([], 3), matches(['lost the quorum', 'bye']), matches(TYPE_ERROR)]).toEqual([
    true,
    true,
    true,
  ]);
  expect(matches(['lost the quorum', ...Array<string>(5).fill('elected')])).toBe(false);
  expect(matches(['lost the quorum', ...TYPE_ERROR.with(1, 'TypeError: y')])).toBe(false);
  expect(() => parseDeclaredExits(['n*'])).toThrow('expected an exit code or a regular expression');
});

test('a failed assertion is a programming error, whatever its class', () => {
  const classify = (line: string) => classifyExit(exit(TYPE_ERROR.with(1, line)));
  expect(classify('Error: assertion failed: the leader is not a member')).toBe('bug');
  expect(classify('Error: the SAML assertion has expired')).toBe('exception');
});

test('an unknown option is no programming error', () => {
  const line = "TypeError [ERR_PARSE_ARGS_UNKNOWN_OPTION]: Unknown option '--snapshots'";
  expect(classifyExit(exit(TYPE_ERROR.with(1, line)))).toBe('exception');
});

test('a declared line explains an abort, but not a segmentation fault', () => {
  const matches = (signal: string): boolean =>
    isDeclared({ code: null, signal, log: ['lost the quorum'] }, parseDeclaredExits([/quorum/]));
  expect([matches('SIGABRT'), matches('SIGSEGV')]).toEqual([true, false]);
});
