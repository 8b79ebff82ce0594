/** Converts file system errors to messages with a suggested fix. */
import { UserError } from './user-error.ts';

/** The suggested fix for each error code that the user can resolve. */
const HINTS: Readonly<Record<string, string>> = {
  EACCES: 'Check the owner and permissions of that path.',
  EADDRINUSE: 'Choose another port, or stop the program that is using it.',
  EDQUOT: 'Free some of your disk quota.',
  EISDIR: 'Specify a file, not a directory.',
  EMFILE: 'Raise the limit on open files (ulimit -n).',
  ENFILE: 'The system has run out of file handles; stop some programs.',
  ENOENT: 'Check the spelling of that path.',
  ENOSPC: 'Free some space on that disk.',
  ENOTDIR: 'A component of that path is a file, not a directory.',
  EPERM: 'This requires additional privileges; run hermes doctor for details.',
  EROFS: 'That file system is read-only; choose another location.',
  Z_BUF_ERROR:
    'The gzip stream is truncated; copy the file again, or recover the readable part with zcat.',
};

/** Returns the suggested fix for an error code, if there is one. */
export function hintForErrno(errno: string | undefined): string | undefined {
  return HINTS[errno ?? ''];
}

/** Builds an error such as `mine.html cannot be written: no space left on device.`, with a suggested fix. */
export function fileError(path: string, action: 'read' | 'written', error: unknown): UserError {
  return new UserError(
    `${path} cannot be ${action}: ${errorReason(error)}.`,
    hintForErrno((error as { code?: string }).code),
  );
}

/** Strips the error code and system call from a Node message such as `ENOSPC: no space left on device, write`. */
export function errorReason(error: unknown): string {
  const { message } = error as Error;
  return /^[A-Z]+: (.*?), \w+/.exec(message)?.[1] ?? message;
}
