/** Gives the operations of a history from another tool the names and forms that the models use. */
import { isOperation } from '../../../history/conventions/vocabulary.ts';
import type { History } from '../../../history/event.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { KNOWN_OPERATIONS, OPERATIONS } from '../../models/models.ts';
import { withAdditions, withKnownNames } from './known-names.ts';

const STRING_OPERATIONS = new Set(OPERATIONS.text);

/** Renames operations to the names that the models and the checkers use, and returns notes about the changes. */
export function normalizeOperations(
  history: History,
  model?: string,
): { readonly history: History; readonly notes: readonly string[] } {
  const renamed = standardizeNames(history, model);
  const added = withAdditions(renamed?.history ?? history, model);
  const notes = [renamed, added].flatMap((step) => step?.note ?? []);
  return { history: (added ?? renamed)?.history ?? history, notes };
}

/**
 * Renames operations to the standard names that the models use. Returns undefined if all names are already standard or
 * if some name is unrecognized.
 */
function standardizeNames(
  history: History,
  model = 'append-kv',
): ReturnType<typeof withKnownNames> {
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
