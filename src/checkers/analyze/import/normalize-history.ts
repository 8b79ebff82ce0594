/** Normalizes the keys and values of a parsed history to the form in which it is checked and converted. */
import type { History } from '../../../history/event.ts';
import type { ReadHistory } from '../../../history/history-parser.ts';
import { type Independent, everyInvocation, splitKeys } from '../../../history/independent.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { rejectMapsOfSets, withKeyPairs } from './key-forms.ts';
import { withReadResults, withShortNames } from './known-names.ts';
import { withoutNilPlaceholders } from './not-found.ts';
import { isTxnKind } from '../../../history/columnar/txns.ts';
import { unifyForms } from '../../../history/conventions/canonical-text.ts';
import {
  withMapsAsTransactions,
  withMicroNames,
  withoutOuterKeys,
} from './txn-forms.ts';
import { withStatementsJoined } from './txn-statements.ts';
import { rejectUntimedRegisters } from '../../../history/conventions/untimed-order.ts';

interface NormalizeOptions {
  /**
   * Whether values are `[key value]` tuples. Defaults to `no` if the history has a hermes header, and to `auto`
   * otherwise.
   */
  readonly independent?: Independent | undefined;
  /** The model that the user specified. */
  readonly model?: string | undefined;
  /** The value of `--init`, which is either one initial value for all keys or a value per key. */
  readonly initial?: unknown;
  /**
   * Whether the user supplied a custom model or a custom checker. Custom code receives the values unchanged, and a
   * custom model also decides for itself which field holds a result.
   */
  readonly custom?: 'model' | 'checker' | undefined;
  /** Decides whether pairs that may be `[key value]` are. By default, they are single values. */
  readonly choosePairs?: () => Independent;
}

export interface NormalizedHistory {
  readonly history: History;
  /** Whether the values were `[key value]` tuples and have been split. */
  readonly split: boolean;
  /** The meaning of a read that returns nil: `any` matches every value, and `unset` means that the key was absent. */
  readonly nilRead: 'any' | 'unset';
  readonly notes: readonly string[];
}

/** The result of one normalization step, with a note that describes it. */
interface StepResult {
  readonly history: History;
  readonly note?: string;
}

/**
 * Normalizes a history, and may modify its events in place. Throws a `UserError` if `independent` is `yes` and the
 * values contain no keys.
 */
export function normalizeHistory(
  read: ReadHistory,
  { independent, model, initial, custom, choosePairs }: NormalizeOptions = {},
): NormalizedHistory {
  const { hasHeader } = read;
  const { mayBeAmbiguous, hasRareField } = surveyEvents(read.history.events);
  const notes: string[] = [];
  let { history, nilRead } = read;
  const applyStep = (changed: StepResult | undefined): void => {
    history = changed?.history ?? history;
    if (changed?.note !== undefined) notes.push(changed.note);
  };
  const mayReinterpret = !hasHeader && custom === undefined;
  if (mayReinterpret) applyStep(withShortNames(history));
  const resultStep = !hasHeader && custom !== 'model' ? withReadResults(history) : undefined;
  applyStep(resultStep);
  if (mayReinterpret && independent !== 'no') applyStep(withKeyPairs(history));
  const mayBeTxns =
    mayReinterpret && (model === undefined || model === 'multi-register' || isTxnKind(model));
  if (!hasHeader) applyStep(withStatementsJoined(history, mayBeTxns));
  if (mayBeTxns) applyStep(withMapsAsTransactions(history) ?? withMicroNames(history));
  const outerKeyStep =
    mayBeTxns && independent !== 'no'
      ? withoutOuterKeys(history, model === 'multi-register')
      : undefined;
  applyStep(outerKeyStep);
  // For a custom model, `--independent yes` also applies to keys that are already in a field of their own.
  const hasKeys =
    custom === 'model' &&
    independent === 'yes' &&
    everyInvocation(history.events, ({ key }) => key !== undefined);
  const detected = splitKeys(
    history,
    outerKeyStep || hasKeys ? 'no' : (independent ?? (hasHeader ? 'no' : 'auto')),
  );
  const splitResult =
    detected.isAmbiguous === true ? splitKeys(history, choosePairs?.() ?? 'no') : detected;
  if (mayReinterpret) rejectMapsOfSets(history);
  if (custom !== 'checker') rejectUntimedRegisters(history, model);
  const placeholderStep = mayReinterpret
    ? withoutNilPlaceholders(history, JSON.stringify(initial))
    : undefined;
  applyStep(placeholderStep);
  if (placeholderStep?.nilMeansAbsent === true) nilRead = 'unset';
  // Only the steps that take values from other fields can introduce a string that the reader has not examined.
  const canonical =
    mayBeAmbiguous || hasRareField || resultStep !== undefined
      ? unifyForms(history, hasHeader)
      : { history, notes: [] };
  return {
    history: canonical.history,
    split: splitResult.split,
    nilRead,
    notes: [...notes, ...canonical.notes],
  };
}
