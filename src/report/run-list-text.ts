/** Formats the table of `hermes runs`. */
import { truncate } from '../base/truncate.ts';
import { formatBytes, plural } from '../base/format.ts';
import type { StoredRunSummary } from '../kv/replay/stored-runs.ts';
import { aligned } from './text.ts';
import { verdictSign } from './verdict-sign.ts';

/** Returns the state of a run as every list shows it. */
export function labelRun({ valid, weak, goesOn, broken }: StoredRunSummary): {
  tone: string;
  word: string;
} {
  if (broken !== undefined) return { tone: 'bad', word: '! broken' };
  if (goesOn) return { tone: 'going', word: '… running' };
  const { tone, word } = verdictSign(valid);
  return weak ? { tone: 'doubt', word: `${word} (weak)` } : { tone, word };
}

/** Returns a line per run, truncated to `columns` if that is given. */
export function formatRunRows(
  runs: readonly StoredRunSummary[],
  columns: number | undefined,
): string[] {
  const rows = runs.map((run) => [
    labelRun(run).word,
    dayAndTime(run.startedAt),
    run.workload,
    `seed ${run.seed ?? '?'}`,
    formatBytes(run.bytes),
    run.broken ?? run.what,
  ]);
  return aligned(rows, [4]).map((line) => truncate(line, columns || Infinity));
}

/** Formats a total such as `12 runs in histories, 48 MB`. */
export function formatRunTotal(runs: readonly StoredRunSummary[], store: string): string {
  const bytes = runs.reduce((sum, run) => sum + run.bytes, 0);
  return `${plural(runs.length, 'run')} in ${store}, ${formatBytes(bytes)}`;
}

/** Formats a time as `22 Dec 20:13`, in UTC like the directory names. For another year, the year replaces the time. */
export function dayAndTime(iso: string): string {
  const date = new Date(iso);
  const day = `${date.getUTCDate()}`.padStart(2);
  const time =
    date.getUTCFullYear() === new Date().getUTCFullYear()
      ? iso.slice(11, 16)
      : ` ${date.getUTCFullYear()}`;
  return `${day} ${MONTHS[date.getUTCMonth()]} ${time}`;
}

const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');
