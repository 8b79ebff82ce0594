/** Reports an exception from a user's code with its file and line. */
import { isAbsolute, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describeError, WorkloadError } from '../client-error.ts';
import { UserError } from '../user-error.ts';

/** A source map attributes the frames of the bundle in `dist` to the sources beside it. */
const PACKAGE = fileURLToPath(new URL('../../../', import.meta.url)).replace(/dist[\\/]$/, '');
const FRAME = /^\s+at (?:async )?(?:.*? \()?(.+?):(\d+):\d+\)?$/;
const ASSERTION_LIBRARY =
  /\bnode:(?:internal\/)?assert|[\\/]node_modules[\\/](?:@vitest|vitest|@jest|expect|chai|should|@playwright|playwright)[\\/]/;

interface Frame {
  readonly path: string;
  readonly line: string;
  readonly owner: 'user' | 'library' | 'hermes';
}

/** Returns the innermost place in the user's own code, such as `mine.ts:12`, if the stack trace has one. */
export function locateException(thrown: unknown): string | undefined {
  const frame = listFrames(thrown).find(({ owner }) => owner === 'user');
  return frame && `${shortenPath(frame.path)}:${frame.line}`;
}

/**
 * Returns the place of the `assert` or `expect` that threw, if the user wrote it. A library's own assertion may fail
 * because it lost a connection, which says nothing about the system.
 */
export function locateAssertion(thrown: unknown): string | undefined {
  // The errors of Jest and Playwright have a `matcherResult` instead of this name.
  if (
    !(thrown instanceof Error) ||
    (thrown.name !== 'AssertionError' && !('matcherResult' in thrown))
  )
    return undefined;
  const caller = listLines(thrown).find(
    (line) => FRAME.test(line) && !ASSERTION_LIBRARY.test(line),
  );
  const [frame] = parseFrame(caller ?? '');
  return frame?.owner === 'user' ? `${shortenPath(frame.path)}:${frame.line}` : undefined;
}

/** Returns the absolute path of the innermost file in the stack trace that the user wrote. */
export function locateFile(thrown: unknown): string | undefined {
  return listFrames(thrown).find(({ owner }) => owner === 'user')?.path;
}

/** Returns who wrote each frame of the stack trace, innermost first. Node's own frames are left out. */
export function classifyFrames(thrown: unknown): Frame['owner'][] {
  return listFrames(thrown).map(({ owner }) => owner);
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

function listFrames(thrown: unknown): Frame[] {
  return listLines(thrown).flatMap(parseFrame);
}

function listLines(thrown: unknown): string[] {
  return thrown instanceof Error ? (thrown.stack ?? '').split('\n') : [];
}

function parseFrame(text: string): Frame[] {
  const [, place = '', line = ''] = FRAME.exec(text) ?? [];
  const path = place.startsWith('file:') ? fileURLToPath(place) : place;
  return isAbsolute(path) ? [{ path, line, owner: findOwner(path) }] : [];
}

function findOwner(path: string): Frame['owner'] {
  const isOwn = /^(?:dist[\\/])?src[\\/]/.test(relative(PACKAGE, path));
  if (isOwn && !path.endsWith('.test.ts')) return 'hermes';
  return /[\\/]node_modules[\\/]/.test(path) ? 'library' : 'user';
}

function shortenPath(path: string): string {
  const short = relative('.', path);
  return short.startsWith('..') ? path : short;
}
