/** Reports the progress of a hunt as plain lines, which are few enough for the log of a CI job that runs for hours. */
import { formatElapsed, plural } from '../../base/format.ts';
import { printable } from '../../base/printable.ts';
import { describeCut, summarizeRecipe } from '../../search/diagnosis/recipe-text.ts';
import type { HuntView } from '../../search/hunt/hunt.ts';
import type { FailureGroup, HuntProgress } from '../../search/hunt/hunt-result.ts';
import { describeShrunk, STATUSES } from '../../report/hunt/group-lines.ts';
import { describeRuns, huntHeadline } from '../../report/hunt/hunt-summary.ts';
import { singleLine } from '../../report/hunt/safe-lines.ts';

const FIRST_STATUS_MS = 10_000;
const MAX_STATUS_INTERVAL_MS = 300_000;

export function plainHuntView(note: (line: string) => void): HuntView {
  const reported = new Set<string>();
  let jobLimit: number | undefined;
  let nextStatusMs = FIRST_STATUS_MS;
  return {
    update({ result, jobs }) {
      const { durationMs } = result;
      const print = (text: string): void =>
        note(`${formatElapsed(durationMs).padEnd(11)}  ${singleLine(text)}`);
      for (const [key, line] of listEvents(result)) {
        if (!reported.has(key)) print(line);
        reported.add(key);
      }
      if (jobs.limit !== (jobLimit ?? jobs.max)) print(`now running ${describeJobs(jobs)}`);
      jobLimit = jobs.limit;
      if (durationMs < nextStatusMs) return;
      nextStatusMs = durationMs + Math.min(durationMs, MAX_STATUS_INTERVAL_MS);
      print(`${huntHeadline(result)} (${describeRuns(result)}); ${describeTimeLeft(result)}`);
    },
    say: (line) => note(printable(line)),
    close: () => undefined,
  };
}

/** Returns a line for each fact in the result, with a key. A line is printed when its key first appears. */
function listEvents({ groups, diagnosis }: HuntProgress['result']): [key: string, line: string][] {
  const lines = [
    // With a diagnosis, the outcome of shrinking only repeats a recipe.
    ...groups.flatMap((group) => groupEvents(group).slice(0, diagnosis && 1)),
    ...(diagnosis?.recipes.map(summarizeRecipe) ?? []),
  ];
  const cuts = diagnosis?.unexplained.map(({ signature, faults }): [string, string] => [
    signature,
    `${signature} first occurred ${describeCut(faults)}`,
  ]);
  return [...lines.map((line): [string, string] => [line, line]), ...(cuts ?? [])];
}

function groupEvents({ status, signature, shrunk }: FailureGroup): string[] {
  const found = `${STATUSES[status].label}: ${signature}`;
  if (shrunk === undefined) return [found];
  const outcome =
    'error' in shrunk ? `could not shrink "${signature}":` : `shrank "${signature}" to`;
  return [found, `${outcome} ${describeShrunk(shrunk)}`];
}

export function describeJobs({ limit, max }: HuntProgress['jobs']): string {
  return limit < max
    ? `${limit} of ${plural(max, 'job')}, because the machine is overloaded`
    : plural(max, 'job');
}

export function describeTimeLeft({
  budgetMs,
  durationMs,
  interrupted,
}: HuntProgress['result']): string {
  return interrupted || durationMs >= budgetMs
    ? 'finishing'
    : `${formatElapsed(budgetMs - durationMs)} left`;
}
