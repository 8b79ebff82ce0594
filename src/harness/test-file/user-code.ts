/** Calls a test's functions so that they can neither block nor crash hermes. */
import { createContext, Script } from 'node:vm';
import { aborted } from '../../base/aborted.ts';
import { isProgrammingError, WorkloadError } from '../../base/client-error.ts';
import { classifyFrames, toUserError } from '../../base/modules/user-exception.ts';
import { UserError } from '../../base/user-error.ts';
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
    return await Promise.race([callBounded(subject, call), aborted(signal)]);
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

/**
 * Passes the uncaught errors of the test's code and its libraries to `listener`, until the returned function is called.
 * Later ones are dropped, because a client that the test left open may keep failing.
 */
export function catchStrayErrors(listener: Listener): () => void {
  restoreListeners ??= replaceListeners();
  strayListeners.add(listener);
  return () => void strayListeners.delete(listener);
}

/** Gives the uncaught errors back to the program that called hermes, unless another of its tests is running. */
export function releaseStrayErrors(): void {
  if (strayListeners.size > 0) return;
  restoreListeners?.();
  restoreListeners = undefined;
}

function replaceListeners(): () => void {
  const emitter: NodeJS.EventEmitter = process;
  const restorers = EVENTS.map((event) => {
    const original = emitter.rawListeners(event) as ((...args: unknown[]) => void)[];
    const dispatch = (error: unknown, ...rest: unknown[]): void => {
      if (!isFromHermes(error)) for (const listener of strayListeners) listener(error);
      else if (original.length === 0) throw error;
      else for (const listener of original) listener(error, ...rest);
    };
    emitter.removeAllListeners(event).on(event, dispatch);
    return (): void => {
      emitter.off(event, dispatch);
      for (const listener of original) emitter.on(event, listener);
    };
  });
  return () => restorers.forEach((restore) => restore());
}

function isFromHermes(error: unknown): boolean {
  const frames = classifyFrames(error);
  return !isHttpFailure(error) && frames[0] === 'hermes' && !frames.includes('user');
}
