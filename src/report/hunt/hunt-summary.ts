/** Describes a hunt as a whole, in the words that the terminal, the HTML page and the JUnit file share. */
import { count, plural } from '../../base/format.ts';
import type { GroupStatus, HuntResult } from '../../harness/hunt/hunt-result.ts';
import { type Line, withText } from '../text.ts';
import { STATUSES } from './group-lines.ts';
import { formatElapsed } from './elapsed.ts';

/** Summarizes the outcome, such as `2 new failures and 1 known failure in 96 runs`. */
export function huntHeadline(result: HuntResult): string {
  const found = Object.entries(STATUSES).flatMap(([status, { noun }]) => {
    const n = result.groups.filter((group) => group.status === status).length;
    return n === 0 ? [] : [plural(n, noun)];
  });
  return `${found.join(', ') || 'no failures'} in ${plural(totalRuns(result), 'run')}`;
}

function totalRuns({ runs }: HuntResult): number {
  return runs.passed + runs.failed + runs.suspect + runs.wasted;
}

/** Lists the number of runs in each class. Empty classes other than `passed` are omitted. */
export function describeRuns({ runs: { passed, failed, suspect, wasted } }: HuntResult): string {
  const others = Object.entries({ failed, suspect, wasted }).filter(([, n]) => n > 0);
  return [`${count(passed)} passed`, ...others.map(([name, n]) => `${count(n)} ${name}`)].join(
    ', ',
  );
}

/** Formats the time used, with the budget if some of it is left. */
export function describeTime({ durationMs, budgetMs, interrupted }: HuntResult): string {
  const budget = durationMs < budgetMs ? ` of ${formatElapsed(budgetMs)}` : '';
  return `${formatElapsed(durationMs)}${budget}${interrupted ? ' (interrupted)' : ''}`;
}

export function huntCommand({ command, seed, shard }: HuntResult): string {
  return `${command} --seed ${seed}${shard === undefined ? '' : ` --shard ${shard.part}/${shard.of}`}`;
}

/** Explains the statuses that occur, and how to change them. */
export function adviceLines({ groups, knownNotSeen }: HuntResult): Line[] {
  const occurs = (status: GroupStatus): boolean => groups.some((group) => group.status === status);
  return withText([
    ['unpromised', occurs('unpromised') ? STATUSES.unpromised.meaning : undefined],
    ['suspect', occurs('suspect') ? STATUSES.suspect.meaning : undefined],
    ['to accept', groups.some(({ status }) => status !== 'known') ? HOW_TO_ACCEPT : undefined],
    ...knownNotSeen.map((signature): Line => ['not seen', `${signature} (listed in --known)`]),
  ]);
}

const HOW_TO_ACCEPT =
  "A failure's heading is its signature. Add it as a line to a file and pass --known FILE, so that it no longer affects the verdict.";
