/** The single place that decides whether an error is a definite failure (`fail`) or indeterminate (`info`). */
import type { ErrorCode, Op, Outcome } from './operation.ts';

/** The error prefixes which guarantee that the operation did not take effect. */
export const DEFINITE: ReadonlySet<string> = new Set<ErrorCode>([
  'ERR',
  'WRONGTYPE',
  'NOAUTH',
  'NOTSERVING',
  'NOTMEMBER',
  'OVERLOAD',
  'OOM',
  'ABORTED',
  'LOST',
  // EXPIRED means that the request's deadline passed before the coordinator sent any INV.
  'EXPIRED',
]);

/** The error prefixes after which a client backs off, starting at 50 ms and doubling up to 500 ms. */
export const BACK_OFF: ReadonlySet<string> = new Set<ErrorCode>([
  'NOTSERVING',
  'NOTMEMBER',
  'OVERLOAD',
  'LOST',
]);

/**
 * Returns the outcome for an error reply. An unlisted prefix is indeterminate, except for a read, which has no effect
 * and simply fails.
 */
export function outcomeOfError(op: Op, code: string, message: string): Outcome {
  const error = message === '' ? code : `${code} ${message}`;
  return DEFINITE.has(code) || op.f === 'read' ? { type: 'fail', error } : { type: 'info', error };
}

/** Returns the outcome for a timeout, or for a connection that was lost after the request was sent. */
export function outcomeOfNoResponse(op: Op, error: 'timeout' | 'connection lost'): Outcome {
  return isHarmless(op) ? { type: 'fail', error } : { type: 'info', error };
}

/** Returns whether an operation cannot have an effect. The action of a test file can, whatever its name. */
export function isHarmless({ f, id }: Op): boolean {
  return f === 'read' && id === undefined;
}

/** The outcome of an operation that was submitted while the session was disconnected. */
export const NOT_CONNECTED = {
  type: 'fail',
  error: 'not connected',
} as const satisfies Outcome;

/** Matches the errors with which clients report a compare-and-set mismatch or a lock held by another client. */
const CONDITION_FAILED = /mismatch|precondition.failed|key-does-not-exist|\bheld\b|not mine/i;
const CONDITIONAL: ReadonlySet<string> = new Set(['cas', 'acquire', 'release']);

/**
 * Returns whether the outcome reveals the state of the data. A success, a compare-and-set mismatch or a denied lock
 * does; other errors do not.
 */
export function isResponse(f: string, outcome: OutcomeFields): boolean {
  if (outcome.type !== 'fail') return outcome.type === 'ok';
  return (
    outcome.observed !== undefined ||
    (CONDITIONAL.has(f) && CONDITION_FAILED.test(outcome.error ?? ''))
  );
}

/** Returns whether the operation definitely failed for a reason other than an unavailable node. */
export function isRejection(outcome: OutcomeFields): boolean {
  if (outcome.type !== 'fail' || outcome.error === NOT_CONNECTED.error) return false;
  return !backsOff(outcome);
}

/** Matches the errors with which Node and the common client libraries report a failed connection. */
export const CONNECTION_ERROR =
  /\bE(?:CONN\w+|PIPE|TIMEDOUT|HOSTUNREACH|NETUNREACH|NOTFOUND|AI_AGAIN)\b|UND_ERR_SOCKET|socket (?:hang up|closed)|connection (?:is |was )?(?:closed|lost|refused|reset|terminated)/i;

/** Returns whether an application has received the call and refused it. */
export function isRefusal(outcome: OutcomeFields): boolean {
  const { error = '' } = outcome;
  return isRejection(outcome) && !CONNECTION_ERROR.test(error) && !/timeout|timed out/i.test(error);
}

/** Returns whether the error says only that the node was not reached or did not answer. */
export function isSilence(error: string | undefined): boolean {
  return error === NOT_CONNECTED.error || error === 'timeout';
}

/** Returns whether a client should wait before its next operation. */
export function backsOff({ type, error = '', unavailable }: OutcomeFields): boolean {
  return type === 'fail' && (unavailable ?? BACK_OFF.has(error.split(' ', 1)[0] as string));
}

/** The fields that an outcome and its event in a history share. */
interface OutcomeFields {
  readonly type: string;
  readonly error?: string | undefined;
  readonly observed?: unknown;
  readonly unavailable?: true;
}
