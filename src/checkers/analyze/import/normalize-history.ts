/** Normalizes the keys and values of a history from another tool to the form in which it is checked and converted. */
import type { History } from '../../../history/event.ts';
import type { ReadHistory } from '../../../history/history-parser.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { rejectMapsOfSets, withKeyPairs } from './key-forms.ts';
import { withReadResults, withShortNames } from './known-names.ts';
import { withoutNilPlaceholders } from './not-found.ts';
import { AppliedSteps } from './recorded-operations.ts';
import { choosePrefixes } from './prefixed-objects.ts';
import { isTxnKind } from '../../../history/columnar/txns.ts';
import { unifyForms } from '../../../history/conventions/canonical-text.ts';
import { withMapsAsTransactions, withMicroNames, withoutOuterKeys } from './txn-forms.ts';
import { withStatementsJoined } from './txn-statements.ts';
import { rejectUntimedRegisters } from '../../../history/conventions/untimed-order.ts';
import { type KeyOptions, separateKeys } from '../interpretation.ts';
import type { Reading } from '../reading.ts';

interface NormalizeOptions extends KeyOptions {
  /** The model that the user specified. */
  readonly model?: string | undefined;
  /** The value of `--init`, which is either one initial value for all keys or a value per key. */
  readonly initial?: unknown;
  /** Whether the recorder is known to preserve types, so that "1" differs from 1. */
  readonly keepsTypes?: boolean;
  /** Decides what the prefixes of operation names mean. Without it, they are ignored. */
  readonly reading?: Reading;
}

export interface NormalizedHistory {
  readonly history: History;
  /** Whether the values were `[key value]` tuples and have been split. */
  readonly split: boolean;
  /** The meaning of a read that returns nil: `any` matches every value, and `unset` means that the key was absent. */
  readonly nilRead: 'any' | 'unset';
  readonly notes: readonly string[];
}

/**
 * Normalizes a history, and may modify its events in place. Throws a `UserError` if `independent` is `yes` and the
 * values contain no keys.
 */
export function normalizeHistory(
  read: ReadHistory,
  {
    independent,
    model,
    initial,
    custom,
    choosePairs,
    keepsTypes = false,
    reading,
  }: NormalizeOptions = {},
): NormalizedHistory {
  const { mayBeAmbiguous, hasRareField } = surveyEvents(read.history.events);
  const steps = new AppliedSteps(read.history);
  let { nilRead } = read;
  const mayReinterpret = custom === undefined;
  if (mayReinterpret) steps.apply(withShortNames(steps.history));
  const resultStep = custom !== 'model' ? withReadResults(steps.history) : undefined;
  steps.apply(resultStep);
  if (mayReinterpret && independent !== 'no') steps.apply(withKeyPairs(steps.history));
  const mayBeTxns =
    mayReinterpret && (model === undefined || model === 'multi-register' || isTxnKind(model));
  steps.apply(withStatementsJoined(steps.history, mayBeTxns));
  if (mayBeTxns)
    steps.apply(withMapsAsTransactions(steps.history) ?? withMicroNames(steps.history));
  const outerKeyStep =
    mayBeTxns && independent !== 'no'
      ? withoutOuterKeys(steps.history, model === 'multi-register')
      : undefined;
  steps.apply(outerKeyStep);
  const split = separateKeys(steps.history, {
    independent: outerKeyStep ? 'no' : (independent ?? 'auto'),
    custom,
    choosePairs,
  });
  if (mayReinterpret) rejectMapsOfSets(steps.history);
  if (custom !== 'checker') rejectUntimedRegisters(steps.history, model);
  const placeholderStep = mayReinterpret
    ? withoutNilPlaceholders(steps.history, JSON.stringify(initial))
    : undefined;
  steps.apply(placeholderStep);
  if (placeholderStep?.nilMeansAbsent === true) nilRead = 'unset';
  // Only the steps that take values from other fields can introduce a string that the reader has not examined.
  const canonical =
    mayBeAmbiguous || hasRareField || resultStep !== undefined
      ? unifyForms(steps.history, keepsTypes)
      : { history: steps.history, notes: [] };
  return {
    history:
      mayReinterpret && reading !== undefined
        ? choosePrefixes(read.history, canonical.history, reading)
        : canonical.history,
    split,
    nilRead,
    notes: [...steps.notes, ...canonical.notes],
  };
}
