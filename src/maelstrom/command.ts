/** The functions that the Maelstrom commands use, including their progress line and final output. */
import { lettersOf } from './explain/matter.ts';
import { type RunFacts, remarksText, whyText } from './explain/told.ts';
import { readJournal, trafficOf } from './network/journal.ts';
import type { Progress } from './run-test.ts';
import { prettyEdn } from '../history/formats/write-edn.ts';
import { type Judged, type StoredTest, judgeTest } from './store/stored-test.ts';

export { challengeNamed, flagsBeside, measured } from './challenges.ts';
export { challengeText, closingLine } from './explain/told.ts';
export { InitFailed } from './nodes/nodes.ts';
export { replayTest, replayText } from './replay/replay-test.ts';
export { QUIET_MS, runTest } from './run-test.ts';
export { shrinkTest, sizeText } from './shrink/shrink-test.ts';
export { findTest } from './store/find-test.ts';
export { readTest, writeResults } from './store/stored-test.ts';
export { testOptions } from './test-flags.ts';

/** Checks a stored test again. */
export async function analyze(stored: StoredTest): Promise<Judged> {
  const record = await readJournal(stored.folder);
  return judgeTest({ ...stored, traffic: trafficOf(record) });
}

/** Formats the results as Maelstrom prints them, followed by an explanation. */
export async function endText(
  judged: Judged,
  { folder, facts, again }: { folder: string; facts?: RunFacts; again?: string },
): Promise<string> {
  const letters = judged.problems.length === 0 ? [] : lettersOf(await readJournal(folder));
  const remarks = [...judged.remarks, ...(facts === undefined ? [] : remarksText(judged, facts))];
  return [
    prettyEdn(judged.document),
    '',
    whyText(judged, letters),
    ...remarks.map((remark) => `Note: ${remark}`),
    `Results: ${folder}   Open play.html there to watch the messages.`,
    ...(again === undefined ? [] : [again]),
    '',
  ]
    .filter((line, i, all) => line !== '' || all[i - 1] !== '')
    .join('\n');
}

export interface LiveLine {
  show(at: Progress): void;
  /** Shows arbitrary progress text. */
  say(text: string): void;
  /** Prints a permanent message above the progress line. */
  note(text: string): void;
  close(): void;
}

/** The interval between progress lines when the output is not a terminal, in ms. */
const EVERY_MS = 5000;

/** Returns a progress line that is redrawn on a terminal and printed every few seconds elsewhere. */
export function liveLine(out: NodeJS.WriteStream): LiveLine {
  let last = -Infinity;
  let phase = '';
  const clear = out.isTTY ? '\r\u001b[K' : '';
  const say = (text: string, now = ''): void => {
    const due = out.isTTY || now !== phase || performance.now() - last >= EVERY_MS;
    if (!due) return;
    last = performance.now();
    phase = now;
    out.write(out.isTTY ? `${clear}${text.slice(0, (out.columns || 80) - 1)}` : `${text}\n`);
  };
  return {
    say: (text) => say(text),
    show: (at) => say(progressText(at), at.phase),
    note: (text) => void out.write(`${clear}${text}\n`),
    close: () => void out.write(clear),
  };
}

function progressText({ phase, seconds, of, ok, fail, info }: Progress): string {
  const time = of > 0 ? `${Math.min(of, Math.floor(seconds))} of ${of} s` : '';
  const counts = ok + fail + info === 0 ? '' : `ok ${ok}  fail ${fail}  unknown ${info}`;
  return [phase.padEnd(11), time.padEnd(12), counts].join(' ').trimEnd();
}
