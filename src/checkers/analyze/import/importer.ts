/**
 * The entry point of the importer's second stage, which infers what the operations in a file from another tool mean:
 * their outcomes, keys, versions and model. It is a separate stage from `history/import/`, because it needs the models.
 * No code outside `import/` may call any other module in it, and a history with a hermes header is never interpreted.
 */
import { unifyForms } from '../../../history/conventions/canonical-text.ts';
import type { History } from '../../../history/event.ts';
import type { CheckRequest } from '../../check.ts';
import { isRegisterOperation } from '../as-registers.ts';
import { withKnownNames } from './known-names.ts';
import { withoutNilPlaceholders } from './not-found.ts';

export { completeResults } from './complete-results.ts';
export { importForCheck } from './import-for-check.ts';
export { importForConversion } from './import-for-conversion.ts';
export { hasStandardOperations } from './normalize-operations.ts';
export { fitsLongFork } from './plausible-checks.ts';
export { findReadsWithArguments } from './read-arguments.ts';

/** Normalizes the values and operation names of reread events in the same way as the columnar reader. */
export function importRegisters(source: History, { model }: CheckRequest): History {
  const { history } = unifyForms(source, false);
  return model === 'append-kv'
    ? history
    : (withKnownNames(history, isRegisterOperation)?.history ?? history);
}

/** Returns whether a string such as `(nil)` may stand for an absent value. */
export function hasNilPlaceholders(history: History): boolean {
  return withoutNilPlaceholders(history) !== undefined;
}
export { accountForOuterFields } from './outer-fields.ts';
