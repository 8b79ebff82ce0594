/** Describes a hunt as a whole, in the words that the terminal, the HTML page and the JUnit file share. */
import { capitalize, count, formatElapsed, plural } from '../../base/format.ts';
import type { GroupStatus, HuntResult } from '../../search/hunt/hunt-result.ts';
import { countUseful } from '../../search/hunt/hunt-tally.ts';
import { type Line, withText } from '../text.ts';
import { STATUSES } from './group-lines.ts';

/** Summarizes the outcome, such as `3 distinct failures (2 new, 1 known) in 96 runs`. */
export function huntHeadline(result: HuntResult): string {
  const { groups } = result;
  const runs = `${plural(totalRuns(result), 'run')}${result.weak ? ' (weak)' : ''}`;
  if (groups.length === 0) return `no failures in ${runs}`;
  // A diagnosis counts failed runs as failures, so the groups then need another name.
  const noun = result.diagnosis === undefined ? 'failure' : 'signature';
  const statuses = [...Map.groupBy(groups, ({ status }) => status)];
  const counts = statuses.map(([status, { length }]) => `${count(length)} ${status}`);
  return statuses.length === 1
    ? `${counts[0]} ${noun}${groups.length === 1 ? '' : 's'} in ${runs}`
    : `${count(groups.length)} distinct ${noun}s (${counts.join(', ')}) in ${runs}`;
}

/** Returns the sentence that says why the verdict is unknown or the pass is weak, if it is. */
export function explainHunt({ why, weakReason }: HuntResult): string | undefined {
  return why ?? (weakReason && `${capitalize(weakReason)}.`);
}

function totalRuns({ runs }: HuntResult): number {
  return countUseful(runs) + runs.wasted;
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
