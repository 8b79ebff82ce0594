/** Answers to clients that all protocols give. */
import type { ErrorCode, Result } from '../../base/operation.ts';

/** To a blind write, and to whoever changes the members. */
export const DONE: Result = { type: 'done' };

export function failure(code: ErrorCode, message: string): Result {
  return { type: 'error', code, message };
}
