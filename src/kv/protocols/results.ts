/** Results that all protocols share. */
import type { ErrorCode, Result } from '../../base/operation.ts';
import { retainResult } from '../codec/borrowed-command.ts';

/** The result of a blind write or a membership command. */
export const DONE: Result = { type: 'done' };

/**
 * Builds an error result. The message is part of a step's effects, which traces record and hash, so rewording the
 * message of a protocol requires a new protocol revision.
 */
export function failure(code: ErrorCode, message: string): Result {
  return { type: 'error', code, message };
}

/** A result, or a number that stands for an `integer` result and need not be allocated. */
export type CompactResult = Result | number;

export function expandResult(result: CompactResult): Result {
  return typeof result === 'number' ? retainResult(result) : result;
}

/** The result of a membership command that its client has abandoned. A request may still be in flight. */
export const CANCELLED: Result = failure(
  'UNKNOWN',
  'the client closed its connection, so the change is cancelled unless it was already proposed',
);
