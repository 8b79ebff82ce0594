/** What the page of a check draws: the whole history, read again, or of a large one only what the verdict names. */
import { readToJudge } from '../../checkers/analyze/check-events.ts';
import type { FileReport } from '../../checkers/analyze/check-argument.ts';
import type { ReportInput } from './report-input.ts';

/** Reading more than this again, as objects, takes many times as long as the check. */
const MOST = { operations: 200_000, bytes: 100e6 };

/** `bytes`: the size of the file. */
export async function shownHistory(
  { job, checked }: Pick<FileReport, 'job' | 'checked'>,
  bytes: number,
): Promise<Pick<ReportInput, 'history' | 'judgement' | 'evidenceOnly'>> {
  const { verdict, queueModel = job.model, shown } = checked;
  if (verdict.operations > MOST.operations || bytes > MOST.bytes)
    return { history: shown, evidenceOnly: true };
  const { history, judgement } = await readToJudge({ ...job, model: queueModel });
  return { history, judgement };
}
