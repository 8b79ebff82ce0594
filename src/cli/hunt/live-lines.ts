/** Lays out the live view of a hunt for the size of the terminal. */
import { count, formatElapsed } from '../../base/format.ts';
import type { HuntProgress } from '../../search/hunt/hunt-result.ts';
import { STATUSES } from '../../report/hunt/group-lines.ts';
import { describeRuns } from '../../report/hunt/hunt-summary.ts';
import { singleLine } from '../../report/hunt/safe-lines.ts';
import { aligned } from '../../report/text.ts';
import { describeJobs, describeTimeLeft } from './plain-view.ts';

const BAR_WIDTH = 20;

/** Returns fewer lines than the terminal has rows, because Ink would otherwise clear the screen for every frame. */
export function liveLines(
  { result, jobs, active }: HuntProgress,
  columns: number,
  rows: number,
): string[] {
  const { system, seed, durationMs, budgetMs, groups } = result;
  const filled = Math.min(BAR_WIDTH, Math.floor((BAR_WIDTH * durationMs) / budgetMs));
  const bar = columns < 64 ? '' : `${'█'.repeat(filled).padEnd(BAR_WIDTH, '░')}  `;
  const header = [
    `hunting in ${system}, seed ${seed}`,
    `  time    ${bar}${formatWholeSeconds(durationMs)}, ${describeTimeLeft(result)}`,
    `  runs    ${describeRuns(result)}`,
    `  jobs    ${describeJobs(jobs)}`,
  ];
  const tasks = active.map(
    ({ kind, text, elapsedMs }) =>
      `  ${kind.padEnd(6)}  ${formatWholeSeconds(elapsedMs).padStart(4)}  ${text}`,
  );
  const failures = aligned(
    groups.map((group) => [
      STATUSES[group.status].label,
      `${count(group.count)} ×`,
      singleLine(group.signature),
    ]),
    [1],
  );
  const available = rows - 1 - header.length;
  // The failures take precedence over the tasks, which keep a third of the space.
  const shownTasks = fit(tasks, Math.max(available - failures.length, Math.floor(available / 3)));
  return [...header, ...shownTasks, ...fit(failures, available - shownTasks.length)]
    .slice(0, Math.max(1, rows - 1))
    .map(singleLine);
}

function formatWholeSeconds(ms: number): string {
  return formatElapsed(Math.floor(ms / 1000) * 1000);
}

function fit(lines: readonly string[], rows: number): readonly string[] {
  if (lines.length <= rows) return lines;
  if (rows <= 1) return lines.slice(0, Math.max(0, rows));
  return [...lines.slice(0, rows - 1), `  and ${count(lines.length - rows + 1)} more`];
}
