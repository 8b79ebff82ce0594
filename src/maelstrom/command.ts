/** The functions that the Maelstrom commands use, including their progress line and final output. */
import { stripVTControlCharacters } from 'node:util';
import { printable } from '../base/printable.ts';
import { trackMessages } from './explain/relevant-messages.ts';
import { type RunFacts, listCaveats, explainProblems } from './explain/summary.ts';
import { readJournal, countTraffic } from './network/journal.ts';
import type { Progress } from './run-test.ts';
import { prettyEdn } from '../history/formats/write-edn.ts';
import { type Analysis, type StoredTest, checkTest } from './store/stored-test.ts';

export {
  findChallenge as challengeNamed,
  challengeArguments as flagsBeside,
  checkLimits as measured,
} from './challenges.ts';
export { formatChallenge, closingLine } from './explain/summary.ts';
export { InitFailed } from './nodes/nodes.ts';
export { replayTest, formatReplay } from './replay/replay-test.ts';
export { QUIET_MS, runTest } from './run-test.ts';
export { shrinkTest, formatPlanSize } from './shrink/shrink-test.ts';
export { findTest } from './store/find-test.ts';
export { readTest, writeResults } from './store/stored-test.ts';
export { testOptions } from './test-flags.ts';

/** Checks the history of a stored test again, without running its nodes. */
export async function analyze(stored: StoredTest): Promise<Analysis> {
  const record = await readJournal(stored.dir);
  return checkTest({ ...stored, traffic: countTraffic(record) });
}

/** Formats the results as Maelstrom prints them, followed by an explanation. */
export async function formatResults(
  analysis: Analysis,
  { dir, facts, again: rerunHint }: { dir: string; facts?: RunFacts; again?: string },
): Promise<string> {
  const messages = analysis.problems.length === 0 ? [] : trackMessages(await readJournal(dir));
  const remarks = [
    ...analysis.remarks,
    ...(facts === undefined ? [] : listCaveats(analysis, facts)),
  ];
  return [
    prettyEdn(analysis.document),
    '',
    explainProblems(analysis, messages),
    ...remarks.map((remark) => `Note: ${remark}`),
    `Results: ${dir}   Open play.html there to watch the messages.`,
    ...(rerunHint === undefined ? [] : [rerunHint]),
    '',
  ]
    .filter((line, i, all) => line !== '' || all[i - 1] !== '')
    .join('\n');
}

export interface LiveLine {
  show(at: Progress): void;
  /** Replaces the progress line with the given text. */
  update(text: string): void;
  /** Prints a permanent message above the progress line. */
  note(text: string): void;
  close(): void;
}

/** The interval between progress lines when the output is not a terminal, in ms. */
const PROGRESS_INTERVAL_MS = 5000;

/** Returns a progress line that is redrawn on a terminal and printed every few seconds elsewhere. */
export function liveLine(out: {
  readonly isTTY: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}): LiveLine {
  let last = -Infinity;
  let phase = '';
  const clear = out.isTTY ? '\r\u001b[K' : '';
  const update = (text: string, now = ''): void => {
    const due = out.isTTY || now !== phase || performance.now() - last >= PROGRESS_INTERVAL_MS;
    if (!due) return;
    last = performance.now();
    phase = now;
    out.write(out.isTTY ? `${clear}${text.slice(0, (out.columns || 80) - 1)}` : `${text}\n`);
  };
  return {
    update: (text) => update(sanitize(text)),
    show: (at) => update(formatProgress(at), at.phase),
    note: (text) => void out.write(`${clear}${sanitize(text)}\n`),
    close: () => void out.write(clear),
  };
}

/** Makes the output of a node safe to print. Color codes are common in logs, so they are removed instead of replaced. */
function sanitize(text: string): string {
  return printable(stripVTControlCharacters(text));
}

function formatProgress({ phase, seconds, of, ok, fail, info }: Progress): string {
  const time = of > 0 ? `${Math.min(of, Math.floor(seconds))} of ${of} s` : '';
  const counts = ok + fail + info === 0 ? '' : `ok ${ok}  fail ${fail}  unknown ${info}`;
  return [phase.padEnd(11), time.padEnd(12), counts].join(' ').trimEnd();
}
