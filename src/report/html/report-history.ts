/**
 * Chooses the history that a check's report shows: all of it, or for a large one only the operations cited by the
 * verdict.
 */
import { prepareHistory } from '../../checkers/analyze/prepare-history.ts';
import { Reading } from '../../checkers/analyze/reading.ts';
import type { FileReport } from '../../checkers/analyze/check-argument.ts';
import { orderClient } from '../../history/order-client.ts';
import type { ReportInput } from './report-input.ts';

/**
 * A history above these limits is not shown in full, because rereading it as objects would take many times longer than
 * the check.
 */
const LIMITS = { operations: 200_000, bytes: 100e6 };

/** Loads the history that the report shows. `bytes` is the size of the history file. */
export async function loadReportHistory(
  { job, checked }: Pick<FileReport, 'job' | 'checked'>,
  bytes: number,
): Promise<Pick<ReportInput, 'history' | 'checkSettings' | 'evidenceOnly'>> {
  const { verdict, answers, orderedClient, shown } = checked;
  if (verdict.operations > LIMITS.operations || bytes > LIMITS.bytes)
    return { history: shown, evidenceOnly: true };
  const { history, checkSettings } = await prepareHistory(
    job,
    new Reading(job.assumptions, answers),
  );
  const ordered = orderedClient === undefined ? history : orderClient(history, orderedClient);
  return { history: ordered, checkSettings };
}
