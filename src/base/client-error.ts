/** Describes and classifies the errors that a target's code throws. */
import { redact } from './secrets.ts';
import { UserError } from './user-error.ts';

/**
 * The maximum length of an error message. It is limited because the history stores it with every affected operation.
 */
const MAX_LENGTH = 300;
const MAX_FRAMES = 10;
/** Matches the files from which hermes calls a target. The stack trace is truncated there. */
const CALLERS = /\/(?:session|until-ready|target-hooks|node-commands)\.[jt]s:/;

/** `fetch` reports network errors as a `TypeError` with one of these messages. */
const FETCH_FAILURE = /^(?:fetch failed|terminated|failed to fetch|network)/i;
const NETWORK_CODE = /^(?:E[A-Z]+|UND_ERR_\w+)$/;

/** A mistake in a user's workload. It ends the run, also if a client finds it during a fault. */
export class WorkloadError extends UserError {}

/** Returns the message of the error and of its cause on one line, without secrets. */
export function describeError(thrown: unknown): string {
  return formatError(thrown, redact);
}

/** Returns the text of `describeError` with its secrets, for the user's own code. */
export function describeErrorUnmasked(thrown: unknown): string {
  return formatError(thrown, (text) => text);
}

function formatError(thrown: unknown, mask: (text: string) => string): string {
  const cause = thrown instanceof Error ? thrown.cause : undefined;
  const parts = [thrown, ...(cause instanceof Error ? [cause] : [])].map(message);
  const name = isProgrammingError(thrown) ? `${thrown.name}: ` : '';
  const text = mask(name + [...new Set(parts)].join(': ')).replaceAll(/\s+/g, ' ');
  return text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH - 1)}…` : text;
}

/** Returns whether the error is a bug in the client's code, which says nothing about the system under test. */
export function isProgrammingError(thrown: unknown): thrown is Error {
  if (thrown instanceof ReferenceError) return true;
  if (!(thrown instanceof TypeError) || FETCH_FAILURE.test(thrown.message)) return false;
  return ![thrown, thrown.cause].some((error) => NETWORK_CODE.test(code(error)));
}

/** Builds the error for a target hook that threw, including the stack frames in the target's code. */
export function targetError(hook: string, thrown: unknown): UserError {
  if (thrown instanceof UserError) return thrown;
  const frames = (thrown instanceof Error ? (thrown.stack ?? '') : '')
    .split('\n')
    .filter((line) => /^\s+at /.test(line) && !line.includes('node:internal'))
    .slice(0, MAX_FRAMES);
  const firstInternalFrame = frames.findIndex((line) => CALLERS.test(line));
  return new UserError(
    `the target's ${hook}() threw ${isProgrammingError(thrown) ? '' : 'an error: '}${describeError(thrown)}`,
    frames
      .slice(0, firstInternalFrame === -1 ? undefined : firstInternalFrame)
      .map((line) => line.trim())
      .join('\n') || undefined,
  );
}

/** Returns an error's message, or else its code: the `AggregateError` for a refused connection has no message. */
function message(thrown: unknown): string {
  if (thrown instanceof Error) return thrown.message || code(thrown) || thrown.name;
  const property = (thrown as { readonly message?: unknown } | null | undefined)?.message;
  return typeof property === 'string' ? property : String(thrown);
}

function code(error: unknown): string {
  const property = (error as { readonly code?: unknown } | null | undefined)?.code;
  return typeof property === 'string' ? property : '';
}
