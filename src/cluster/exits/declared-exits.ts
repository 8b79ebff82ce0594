/** Matches exits against the `mayExit` of a target. */
import { UserError } from '../../base/user-error.ts';
import type { Circumstances } from './assess-exit.ts';
import { type ExitStatus, findExitError, isInvoluntary } from './classify-exit.ts';

/** An exit code or a regular expression, in a form that can be sent to the supervisor. */
export type DeclaredExit = number | Pick<RegExp, 'source' | 'flags'>;

/** An earlier line may have nothing to do with the exit, and would then hide a crash. */
const LAST_LINES = 5;
const TEXT = 'as its target declares';

export function parseDeclaredExits(mayExit: readonly unknown[] = []): DeclaredExit[] {
  return mayExit.map((entry) => {
    if (typeof entry === 'number') return entry;
    if (entry instanceof RegExp) return { source: entry.source, flags: entry.flags };
    throw new UserError(
      `Invalid entry ${JSON.stringify(entry)} in the target's mayExit: expected an exit code or a regular expression.`,
      'Write, for example, mayExit: [3, /lost the quorum/].',
    );
  });
}

/** Returns the circumstances that follow from the entries, if any matches. */
export function matchDeclared(
  exit: ExitStatus,
  entries: readonly DeclaredExit[] = [],
): Circumstances {
  const error = findExitError(exit);
  const last = isInvoluntary(exit) ? [] : (exit.output ?? exit.log).slice(-LAST_LINES);
  const lines = error === undefined ? last : [error];
  const matchesLine = (entry: DeclaredExit): boolean =>
    typeof entry !== 'number' &&
    lines.some((line) => new RegExp(entry.source, entry.flags).test(line));
  return {
    declared: entries.some(matchesLine) && TEXT,
    listed: entries.some((entry) => entry === exit.code) && TEXT,
  };
}
