/** Reads from the history of a SQL workload which transactions changed rows, and whether they could race often enough. */
import { plural } from '../../base/format.ts';
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent, HistoryHeader } from '../../history/event.ts';

/** The value of the evaluation after which the set-up is repeated. */
export const END_OF_ROUND = 'end of round';

/** When each line of the file last changed rows in the current round, counted in commits and rejections. */
export interface Activity {
  commits: number;
  /** `longestGap` is the most commits in any round that did not change rows on this line before one that did. */
  readonly lines: Record<number, { last: number; longestGap: number }>;
}

const CHANGES = /(?:^|; )(?:changed no rows|changed rows on lines? ([\d, ]+))$/;
/** Errors start with their SQLSTATE. These are the states of constraints and of raised errors, and MySQL's numbers for them. */
const REJECTION =
  /^(?:rolled back$|(?:23|4[45]|P0|[9I-WYZ]\w)[\dA-Z]{3} )|\(error (?:1644|3819)\)$/;
/** This number stands for all lines together, and for an unknown one. */
const ANY_LINE = 0;
/** A line has stopped changing rows after this many commits, or this multiple of its longest gap. */
const MIN_GAP = 8;
const GAP_FACTOR = 4;
const MIN_ROUNDS = 3;

export function endsRound({ value }: { readonly value: Value }): boolean {
  return value === END_OF_ROUND;
}

/** Returns whether the file itself refused the transaction, as when a routine raises "sold out" or the script rolls back. */
export function isRejected({ type, error }: HistoryEvent): boolean {
  return type !== 'ok' && REJECTION.test(error ?? '');
}

/** Returns the `result` of a committed transaction. */
export function describeChanges(variables: string, lines: readonly number[]): string {
  const changes =
    lines.length === 0
      ? 'changed no rows'
      : `changed rows on ${lines.length === 1 ? 'line' : 'lines'} ${lines.join(', ')}`;
  return variables === '' ? changes : `${variables}; ${changes}`;
}

/** Returns the lines whose changes an invariant can see. Older histories do not say, so their commits all count. */
export function listObservedLines(
  { type, result }: HistoryEvent,
  unobserved: readonly Value[],
): number[] {
  if (type === 'fail' || type === 'info') return [];
  const match = typeof result === 'string' ? CHANGES.exec(result) : null;
  if (match === null) return [ANY_LINE];
  return (match[1]?.split(',') ?? []).map(Number).filter((line) => !unobserved.includes(line));
}

export function recordCommit(activity: Activity, changedLines: readonly number[]): void {
  const position = ++activity.commits;
  for (const line of changedLines.length === 0 ? [] : new Set([ANY_LINE, ...changedLines])) {
    const { last, longestGap } = activity.lines[line] ?? { last: 0, longestGap: 0 };
    activity.lines[line] = {
      last: position,
      longestGap: Math.max(longestGap, position - last - 1),
    };
  }
}

export function restartActivity(activity: Activity): void {
  activity.commits = 0;
  for (const line of Object.values(activity.lines)) line.last = 0;
}

/** Returns whether a line changed rows in this round, and has not done so for unusually long. */
export function hasCeased({ commits, lines }: Activity, line = ANY_LINE): boolean {
  const { last = 0, longestGap = 0 } = lines[line] ?? {};
  return last > 0 && commits - last >= Math.max(MIN_GAP, GAP_FACTOR * longestGap);
}

/**
 * Returns why these transactions could not have violated an invariant, if that is so. `commits` are their commits and
 * rejections, and the completions of the evaluations that ended a round, in the order of invocation.
 */
export function explainFewChanges(
  commits: readonly HistoryEvent[],
  { unobservedLines }: HistoryHeader,
): string | undefined {
  const unobserved = Array.isArray(unobservedLines) ? (unobservedLines as Value[]) : [];
  const transactions = commits.filter((each) => !endsRound(each));
  const countUpdates = (ignored: readonly Value[]): number =>
    transactions.filter((each) => listObservedLines(each, ignored).length > 0).length;
  const updates = countUpdates(unobserved);
  if (updates === 0 && transactions.length > 0)
    return `none of ${plural(transactions.length, 'transaction')} changed a row${countUpdates([]) > 0 ? ' in a table that an invariant reads' : ''}, so no invariant could be violated. Check that their conditions match the rows of the set-up.`;
  const { exhausted, isLastLonger } = countExhaustedRounds(commits, unobserved);
  const races = updates === 1 && transactions.length > MIN_GAP ? 1 : exhausted;
  if (races === 0 || races >= MIN_ROUNDS || (isLastLonger && updates > 1)) return undefined;
  return `the transactions stopped changing rows, so they could race for the last change only ${races === 1 ? 'once' : 'twice'}. Raise --ops, or select the rows with :key in every transaction.`;
}

/** `isLastLonger` means that the last round was much longer, which suggests that the earlier ones ended by coincidence. */
function countExhaustedRounds(
  commits: readonly HistoryEvent[],
  unobserved: readonly Value[],
): { readonly exhausted: number; readonly isLastLonger: boolean } {
  const activity: Activity = { commits: 0, lines: {} };
  const lengths: number[] = [];
  for (const commit of commits) {
    if (!endsRound(commit)) recordCommit(activity, listObservedLines(commit, unobserved));
    else {
      if (hasCeased(activity)) lengths.push(activity.commits);
      restartActivity(activity);
    }
  }
  if (hasCeased(activity)) lengths.push(activity.commits);
  const isLastLonger = lengths.every((length) => activity.commits > 2 * length);
  return { exhausted: lengths.length, isLastLonger };
}
