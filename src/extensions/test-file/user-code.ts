/** Calls a test's functions so that they can neither block nor crash hermes. */
import { createContext, Script } from 'node:vm';
import { raceAbort } from '../../base/aborted.ts';
import { isProgrammingError, WorkloadError } from '../../base/client-error.ts';
import { classifyFrames, locateAssertion, toUserError } from '../../base/modules/user-exception.ts';
import { UserError } from '../../base/user-error.ts';
import { isConnectionError } from './call-errors.ts';
import { isHttpFailure } from './http-client.ts';

const MAX_BLOCKING_MS = 10_000;
const CALL = new Script('call()');
const sandbox = createContext({ call: (): unknown => undefined });

/** Calls a function, and throws a `WorkloadError` if it loops without returning or awaiting. */
export function callBounded<T>(subject: string, call: () => T): T {
  sandbox['call'] = call;
  try {
    return CALL.runInContext(sandbox, { timeout: MAX_BLOCKING_MS, displayErrors: false }) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT')
      throw error;
    throw new WorkloadError(
      `${subject} ran for ${MAX_BLOCKING_MS / 1000} s without returning or awaiting.`,
      'Look for an endless loop.',
    );
  }
}

/** Calls an asynchronous function, and stops waiting when `signal` aborts. A mistake becomes a `WorkloadError`. */
export async function callUserCode<T>(
  subject: string,
  signal: AbortSignal,
  call: () => T | Promise<T>,
): Promise<T> {
  try {
    return await raceAbort(callBounded(subject, call), signal);
  } catch (error) {
    throw isMistake(error) ? toUserError(subject, error) : error;
  }
}

/** A library may throw a `TypeError` after it has lost its connection, which says nothing about the test. */
export function isMistake(thrown: unknown): boolean {
  if (thrown instanceof UserError || thrown instanceof ReferenceError) return true;
  return isProgrammingError(thrown) && classifyFrames(thrown)[0] !== 'library';
}

type Listener = (error: unknown) => void;
const EVENTS = ['uncaughtException', 'unhandledRejection'] as const;
const strayListeners = new Set<Listener>();
let restoreListeners: (() => void) | undefined;
/** For each call of `fuzz()` in progress, the user's errors that no test runner was there to receive. */
const libraryCalls = new Set<unknown[]>();

/**
 * Passes the uncaught errors of the test's code and its libraries to `listener`, until the returned function is called.
 * Later ones are dropped, because a client that the test left open may keep failing.
 */
export function catchStrayErrors(listener: Listener): () => void {
  restoreListeners ??= replaceListeners();
  strayListeners.add(listener);
  return () => void strayListeners.delete(listener);
}

/**
 * Runs a test for a program that calls hermes. The errors that its own code leaves uncaught still reach its listeners,
 * such as those of a test runner. Without any, the first one is thrown once the run has been cleaned up.
 */
export async function passOnUserErrors<T>(run: () => Promise<T>): Promise<T> {
  const errors: unknown[] = [];
  libraryCalls.add(errors);
  try {
    const result = await run();
    if (errors.length > 0) throw errors[0];
    return result;
  } finally {
    libraryCalls.delete(errors);
    if (strayListeners.size === 0) {
      restoreListeners?.();
      restoreListeners = undefined;
    }
  }
}

function replaceListeners(): () => void {
  const emitter: NodeJS.EventEmitter = process;
  const restorers = EVENTS.map((event) => {
    const original = emitter.rawListeners(event) as ((...args: unknown[]) => void)[];
    const dispatch = (error: unknown, ...rest: unknown[]): void => {
      const isInternal = isFromHermes(error);
      if (!isInternal) for (const listener of strayListeners) listener(error);
      if (!isInternal && (libraryCalls.size === 0 || !isFromUser(error))) return;
      for (const listener of original) listener(error, ...rest);
      if (original.length > 0) return;
      if (isInternal) throw error;
      for (const errors of libraryCalls) errors.push(error);
    };
    emitter.removeAllListeners(event).on(event, dispatch);
    return (): void => {
      emitter.off(event, dispatch);
      for (const listener of original) emitter.on(event, listener);
    };
  });
  return () => restorers.forEach((restore) => restore());
}

/** A fault makes the clients of a correct test lose their connections, so those errors do not count. */
function isFromUser(error: unknown): boolean {
  if (locateAssertion(error) !== undefined) return true;
  return classifyFrames(error)[0] === 'user' && !isConnectionError(error);
}

function isFromHermes(error: unknown): boolean {
  const frames = classifyFrames(error);
  return !isHttpFailure(error) && frames[0] === 'hermes' && !frames.includes('user');
}
