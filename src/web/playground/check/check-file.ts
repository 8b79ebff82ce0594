/** A request to check one file and render its report, as `hermes check` does. It is handled in the worker. */
import { capitalize } from '../../../base/format.ts';
import { shellQuote } from '../../../base/shell-quote.ts';
import type { CheckProgress } from '../../../checkers/linearizable.ts';
import { runPage } from '../../../report/html/run-page.ts';
import { loadReportHistory } from '../../../report/html/report-history.ts';
import { formatVerdictLine } from '../../../report/html/verdict-section.ts';
import {
  type CheckDocument,
  describeChoices,
  buildDocument,
  rejectInapplicableFlags,
} from '../../../checkers/analyze/check-document.ts';
import { checkJob } from '../../../checkers/analyze/check-job.ts';
import { open } from '../instead/blocks.ts';
import { buildJob } from './flags.ts';

export interface CheckRequest {
  readonly name: string;
  readonly file: Blob;
  /** The flags for `hermes check`. */
  readonly flags: string;
}

export interface VerdictSummary {
  readonly valid: CheckDocument['valid'];
  /** A one-line summary of the verdict. */
  readonly summary: string;
}

/**
 * Checks a file and returns the report's HTML, calling `onVerdict` before rendering it. Throws a `UserError` on invalid
 * input.
 */
export async function checkFile(
  { name, file, flags }: CheckRequest,
  onProgress: (progress: CheckProgress) => void,
  onVerdict: (summary: VerdictSummary) => void,
): Promise<string> {
  open(name, file);
  const job = buildJob(name, flags);
  const checked = await checkJob(job, onProgress);
  rejectInapplicableFlags(job, checked, name);
  const verdict = buildDocument(name, checked, describeChoices(job, checked), {});
  onVerdict({ valid: verdict.valid, summary: capitalize(formatVerdictLine(verdict)) });
  const again = `hermes check ${[shellQuote(name), flags.trim()].join(' ').trim()}`;
  const { notes } = verdict;
  return runPage({
    name,
    samples: [],
    verdict,
    again,
    notes,
    ...(await loadReportHistory({ job, checked }, file.size)),
  });
}
