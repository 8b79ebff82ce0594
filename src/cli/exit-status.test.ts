import { Errors } from '@oclif/core';
import { describe, expect, test } from 'vitest';
import { UserError } from '../base/user-error.ts';
import { toExitStatus, formatExitStatus } from './exit-status.ts';

const errno = (code: string, syscall: string | undefined = 'open') =>
  Object.assign(new Error(`${code}: it failed`), { code, syscall });

describe('exit codes for errors', () => {
  test.each([
    ['a mistake of the user', new UserError('no such history'), 254],
    ['wrong input as seen by oclif', new Errors.CLIError('Nonexistent flag: --x'), 254],
    ['a full disk', errno('ENOSPC', 'write'), 254],
    ['a taken port', errno('EADDRINUSE', 'listen'), 254],
    ['a program that is not installed', errno('ENOENT', 'spawn iptables'), 254],
    ['an errno that nobody can mend', errno('EIO'), 255],
    [
      'an errno-like code that no system call gave',
      Object.assign(errno('EPERM'), { syscall: undefined }),
      255,
    ],
    [
      'a module of ours that is not there',
      Object.assign(new Error('gone'), { code: 'ERR_MODULE_NOT_FOUND', oclif: { exit: 1 } }),
      255,
    ],
    ['a fault of ours', new TypeError('x is not a function'), 255],
    ['no error at all', 'a string', 255],
    [
      'a signal before a verdict',
      Object.assign(new Error('terminated by SIGINT'), { name: 'EndedBySignal', exitCode: 130 }),
      130,
    ],
    [
      'a node that never began',
      Object.assign(new Error('no init_ok'), { name: 'InitFailed', exitCode: 255 }),
      255,
    ],
    ['a program of ours that failed', Object.assign(new Error('failed'), { exitCode: 137 }), 255],
    ['help was asked for', new Errors.ExitError(0), 0],
    ['a command ended by itself as the user can mend', new Errors.ExitError(254), 254],
    ['a verdict code without a verdict', new Errors.ExitError(1), 255],
    ['another verdict code without a verdict', new Errors.ExitError(2), 255],
  ])('%s: %s → %i', (_, error, code) => {
    expect(toExitStatus(error).code).toBe(code);
  });
});

test('prints the cause and the fix, and the stack only with DEBUG', () => {
  const error = new UserError('port 7101 is taken.', 'Choose another.\nOr stop it.');
  const ending = toExitStatus(error);
  expect(formatExitStatus(ending, error, false)).toBe(
    'Error: port 7101 is taken.\n  Choose another.\n  Or stop it.\n',
  );
  expect(formatExitStatus(ending, error, true)).toContain('exit-status.test.ts');
});

test("replaces oclif's help hint with one that names the command", () => {
  const error = new Errors.CLIError('Nonexistent flag: --x\nSee more help with --help');
  expect(toExitStatus(error).message).toBe('Nonexistent flag: --x');
});

test('prints nothing for an exit without a message', () => {
  expect(formatExitStatus(toExitStatus(new Errors.ExitError(0)), undefined, true)).toBe('');
});
