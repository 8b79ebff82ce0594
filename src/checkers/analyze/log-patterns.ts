/** Implements `--log-pattern` for node logs. This module performs no I/O. */
import { UserError } from '../../base/user-error.ts';
import { type NodeLog, checkLogs } from '../properties/log-patterns.ts';
import type { Verdict } from '../verdict.ts';

/** Compiles the `--log-pattern` arguments. Throws a `UserError` for an invalid regular expression. */
export function compilePatterns(texts: readonly string[] = [], flag = '--log-pattern'): RegExp[] {
  return texts.map((text) => {
    try {
      return new RegExp(text);
    } catch (error) {
      throw new UserError(
        `${flag} ${text} is not a valid regular expression: ${(error as Error).message}.`,
        `Use JavaScript syntax without the slashes: ${flag} "panic|assertion".`,
      );
    }
  });
}

/** Returns the verdict on the node logs, or an empty array if there are no patterns. */
export function logVerdicts(logs: readonly NodeLog[], patterns: readonly RegExp[]): Verdict[] {
  return patterns.length === 0 ? [] : [checkLogs(logs, patterns)];
}
