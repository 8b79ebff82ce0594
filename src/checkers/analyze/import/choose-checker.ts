/** Runs the steps that follow the normalization of names and values, in the order that they depend on. */
import { withEmptyDequeues } from '../../../history/conventions/empty-dequeues.ts';
import type { History } from '../../../history/event.ts';
import { requestedCheckers } from '../../check-names.ts';
import type { CheckJob } from '../check-types.ts';
import { isOverridden } from '../logged-options.ts';
import type { Reading } from '../reading.ts';
import { type CheckerChoice, withDefaultChecker } from './default-checkers.ts';
import { chooseBatches } from './dequeued-batches.ts';

export function chooseChecker(normalized: History, job: CheckJob, reading: Reading): CheckerChoice {
  const chosen = withDefaultChecker(normalized, job.jepsenRun?.workload, isOverridden(job));
  const checkers = job.request.checkers ?? requestedCheckers(chosen.history.header);
  const isFifo =
    job.model === undefined ? (checkers?.includes('linearizable') ?? true) : job.model === 'queue';
  const history = job.customCheckers?.length
    ? chosen.history
    : chooseBatches(chosen.history, reading, isFifo);
  // The choice of the checker depends on how the empty dequeues were recorded, so they are converted last.
  const emptied = withEmptyDequeues(history);
  return emptied === undefined
    ? { history, notes: chosen.notes }
    : { history: emptied.history, notes: [...chosen.notes, emptied.note] };
}
