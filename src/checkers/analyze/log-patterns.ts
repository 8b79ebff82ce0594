/** What `--log-pattern` asks of the logs of nodes. Pure. */
import { UserError } from '../../base/user-error.ts';
import { type NodeLog, judgeLogs } from '../properties/log-patterns.ts';
import type { Verdict } from '../verdict.ts';

/** The regular expressions of `--log-pattern`. Throws a `UserError` for a text that is none. */
export function patternsOf(texts: readonly string[] = [], flag = '--log-pattern'): RegExp[] {
  return texts.map((text) => {
    try {
      return new RegExp(text);
    } catch (error) {
      throw new UserError(
        `${flag} ${text} is no regular expression: ${(error as Error).message}.`,
        `Write it as in JavaScript, without slashes: ${flag} "panic|assertion".`,
      );
    }
  });
}

/** The verdict on the nodes' logs; none where no patterns are given. */
export function logVerdicts(logs: readonly NodeLog[], patterns: readonly RegExp[]): Verdict[] {
  return patterns.length === 0 ? [] : [judgeLogs(logs, patterns)];
}
