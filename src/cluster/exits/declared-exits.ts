/** Matches exits against the `mayExit` of a target. */
import { UserError } from '../../base/user-error.ts';
import { type ExitStatus, findExitError } from './classify-exit.ts';

/** An exit code or a regular expression, in a form that can be sent to the supervisor. */
export type DeclaredExit = number | Pick<RegExp, 'source' | 'flags'>;

/** An earlier line may have nothing to do with the exit, and would then hide a crash. */
const LAST_LINES = 5;
/** A program may abort by design, but no line of its log explains these signals, or a shell's codes for them. */
const INVOLUNTARY: readonly unknown[] = [
  'SIGILL',
  132,
  'SIGBUS',
  135,
  'SIGFPE',
  136,
  'SIGSEGV',
  139,
];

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

export function isDeclared(exit: ExitStatus, declared: readonly DeclaredExit[] = []): boolean {
  const error = findExitError(exit);
  const last = INVOLUNTARY.includes(exit.signal ?? exit.code)
    ? []
    : (exit.output ?? exit.log).slice(-LAST_LINES);
  const lines = error === undefined ? last : [error];
  return declared.some((entry) =>
    typeof entry === 'number'
      ? entry === exit.code
      : lines.some((line) => new RegExp(entry.source, entry.flags).test(line)),
  );
}
