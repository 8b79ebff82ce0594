/** Reports an exception from a user's code with its file and line. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describeError, WorkloadError } from '../client-error.ts';
import { UserError } from '../user-error.ts';

/** This module is three levels below the package, both in the source and in the bundle. */
const PACKAGE = fileURLToPath(new URL('../../../', import.meta.url));
const FRAME = /^\s+at (?:async )?(?:.*? \()?(.+?):(\d+):\d+\)?$/;

/** Returns the innermost place in the user's own code, such as `mine.ts:12`, if the stack trace has one. */
export function locateException(thrown: unknown): string | undefined {
  const lines = thrown instanceof Error ? (thrown.stack ?? '').split('\n') : [];
  for (const line of lines) {
    const [, place, number] = FRAME.exec(line) ?? [];
    const path = place?.startsWith('file:') === true ? fileURLToPath(place) : place;
    if (path !== undefined && isUserFile(path)) return `${shortenPath(path)}:${number}`;
  }
  return undefined;
}

/** Describes what a function threw. `subject` names the function, as in `the workload's next()`. */
export function describeException(subject: string, thrown: unknown): string {
  const place = locateException(thrown);
  return `${place === undefined ? '' : `${place}: `}${subject} threw ${describeError(thrown)}`;
}

/** Converts an exception from a user's function to the error that ends the command. */
export function toUserError(subject: string, thrown: unknown): UserError {
  if (thrown instanceof UserError) return thrown;
  return new WorkloadError(describeException(subject, thrown), 'Fix the file and try again.');
}

function isUserFile(path: string): boolean {
  const isOwn = ['src', 'dist'].some((name) => relative(PACKAGE, path).split(/[\\/]/)[0] === name);
  return !isOwn && !/^node:|^eval |^<|[\\/]node_modules[\\/]/.test(path);
}

function shortenPath(path: string): string {
  const short = relative('.', path);
  return short.startsWith('..') ? path : short;
}
