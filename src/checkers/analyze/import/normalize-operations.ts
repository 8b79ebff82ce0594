/** Gives the operations of a history from another tool their standard names, and only then chooses their checker. */
import { withEmptyDequeues } from '../../../history/conventions/empty-dequeues.ts';
import { isOperation } from '../../../history/conventions/vocabulary.ts';
import type { History } from '../../../history/event.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { KNOWN_OPERATIONS, OPERATIONS } from '../../models/models.ts';
import type { CheckJob } from '../check-types.ts';
import type { Reading } from '../reading.ts';
import { withDefaultChecker, withMaelstromSet } from './default-checkers.ts';
import { chooseBatches } from './dequeued-batches.ts';
import { withAdditions, withKnownNames } from './known-names.ts';
import { AppliedSteps, type Step } from './recorded-operations.ts';

const STRING_OPERATIONS = new Set(OPERATIONS.text);

export function normalizeOperations(
  recorded: History,
  job: CheckJob,
  reading: Reading,
): { readonly history: History; readonly notes: readonly string[] } {
  const steps = new AppliedSteps(recorded);
  steps.apply(standardizeNames(steps.history, job.model));
  steps.apply(withAdditions(steps.history, job.model));
  steps.apply(withDefaultChecker(steps.history, job));
  steps.apply(withMaelstromSet(steps.history, job));
  steps.history = chooseBatches(steps.history, job, reading);
  // The choice of the checker depends on how the empty dequeues were recorded, so they are converted last.
  steps.apply(withEmptyDequeues(steps.history));
  return steps;
}

/** Returns whether the operations already have the names and forms that the models use. */
export function hasStandardOperations(history: History): boolean {
  return [standardizeNames, withAdditions, withEmptyDequeues].every(
    (step) => (step(history)?.history ?? history) === history,
  );
}

/**
 * Renames operations to the standard names that the models use. Returns undefined if all names are already standard or
 * if some name is unrecognized.
 */
function standardizeNames(history: History, model = 'append-kv'): Step | undefined {
  const { names, hasOtherValue } = surveyEvents(history.events);
  const isKnown = (f: string): boolean => KNOWN_OPERATIONS.has(f) || isOperation(f);
  // A history that only puts, gets and appends strings uses the `append-kv` model, which keeps those names.
  const usesStringOperations =
    model === 'append-kv' && !hasOtherValue && [...names].every((f) => STRING_OPERATIONS.has(f));
  const areNamesStandard = [...names].every(
    (f) => isKnown(f) && (usesStringOperations || (f !== 'get' && f !== 'put')),
  );
  return areNamesStandard ? undefined : withKnownNames(history, isKnown);
}
