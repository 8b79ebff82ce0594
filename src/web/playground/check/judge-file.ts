/** A request to check one file and render its report, as `hermes check` does. It is handled in the worker. */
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
  /** The flags for `hermes check`. */
  readonly flags: string;
}

export interface Judged {
  readonly valid: CheckDocument['valid'];
  /** A one-line summary of the verdict. */
  readonly words: string;
}

/**
 * Checks a file and returns the report's HTML, calling `onVerdict` before rendering it. Throws a `UserError` on invalid
 * input.
 */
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
