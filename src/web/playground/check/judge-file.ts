/** One file judged as `hermes check` does it, and its report as that command writes it. Runs in the worker. */
import { capital } from '../../../base/figures.ts';
import { shellWord } from '../../../base/shell-word.ts';
import type { CheckProgress } from '../../../checkers/linearizable.ts';
import { runPage } from '../../../report/html/run-page.ts';
import { shownHistory } from '../../../report/html/shown-history.ts';
import { verdictWords } from '../../../report/html/verdict-section.ts';
import {
  type CheckDocument,
  choicesOf,
  documentOf,
  refuseIdle,
} from '../../../checkers/analyze/check-document.ts';
import { checkJob } from '../../../checkers/analyze/check-job.ts';
import { open } from '../instead/blocks.ts';
import { jobOf } from './flags.ts';

export interface Asked {
  readonly name: string;
  readonly file: Blob;
  /** As `hermes check` takes them. */
  readonly flags: string;
}

export interface Judged {
  readonly valid: CheckDocument['valid'];
  /** One line. */
  readonly words: string;
}

/** The report as a page; `onVerdict` is told before it is drawn. Throws a `UserError`. */
export async function judgeFile(
  { name, file, flags }: Asked,
  onProgress: (progress: CheckProgress) => void,
  onVerdict: (judged: Judged) => void,
): Promise<string> {
  open(name, file);
  const job = jobOf(name, flags);
  const checked = await checkJob(job, onProgress);
  refuseIdle(job, checked, name);
  const verdict = documentOf(name, checked, choicesOf(job, checked), {});
  onVerdict({ valid: verdict.valid, words: capital(verdictWords(verdict)) });
  const again = `hermes check ${[shellWord(name), flags.trim()].join(' ').trim()}`;
  const { notes } = verdict;
  return runPage({
    name,
    samples: [],
    verdict,
    again,
    notes,
    ...(await shownHistory({ job, checked }, file.size)),
  });
}
