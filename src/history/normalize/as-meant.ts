/** Normalizes the keys and values of a parsed history to the form in which it is checked and converted. */
import type { History } from '../event.ts';
import type { ReadHistory } from '../history-parser.ts';
import { type Independent, splitKeys, withoutVersions } from '../independent.ts';
import { refuseSetsByName, withKeyPairs } from './key-forms.ts';
import { withAnswers, withShortNames } from './known-names.ts';
import { withoutAbsenceWords } from './not-found.ts';
import { isTxnKind } from '../columnar/txns.ts';
import { inOneForm } from './same-text.ts';
import { withMapsAsTransactions, withMicroNames, withoutOuterKeys } from './txn-forms.ts';
import { withStepsJoined } from './txn-steps.ts';

interface Asked {
  /** Defaults to `no` if the history has a hermes header, and to `auto` otherwise. */
  readonly independent?: Independent | undefined;
  /** The model that the user specified. */
  readonly model?: string | undefined;
  /** The initial values that the user specified, in any form. */
  readonly initial?: unknown;
  /**
   * The kind of custom code that checks the history. Custom code receives the values unchanged, and a custom model also
   * knows which field holds a result.
   */
  readonly own?: 'model' | 'checker' | undefined;
}

export interface Meant {
  readonly history: History;
  /** Whether the values contained keys. */
  readonly split: boolean;
  /** The meaning of a read that returns nil. */
  readonly nilRead: 'any' | 'unset';
  readonly notes: readonly string[];
}

/** The result of one normalization step, with a note that describes it. */
interface Changed {
  readonly history: History;
  readonly note?: string;
}

/** Normalizes a history. Throws a `UserError` if `independent` is `yes` and the values contain no keys. */
export function asMeant(
  read: ReadHistory,
  { independent, model, initial, own }: Asked = {},
): Meant {
  const { headed, foreign } = read;
  const notes: string[] = [];
  let { history, nilRead } = read;
  const take = (changed: Changed | undefined): void => {
    history = changed?.history ?? history;
    if (changed?.note !== undefined) notes.push(changed.note);
  };
  const isOpen = !headed && own === undefined;
  if (isOpen) take(withShortNames(history));
  if (!headed && own !== 'model') take(withAnswers(history));
  if (isOpen && independent !== 'no') take(withKeyPairs(history));
  const mayBeTxns =
    isOpen && (model === undefined || model === 'multi-register' || isTxnKind(model));
  if (!headed) take(withStepsJoined(history, mayBeTxns));
  if (mayBeTxns) take(withMapsAsTransactions(history) ?? withMicroNames(history));
  const outer =
    mayBeTxns && independent !== 'no'
      ? withoutOuterKeys(history, model === 'multi-register')
      : undefined;
  take(outer);
  const keyed = splitKeys(history, outer ? 'no' : (independent ?? (headed ? 'no' : 'auto')));
  take({ history: keyed.history, ...(keyed.inDoubt === true && { note: PAIRS }) });
  if (isOpen) refuseSetsByName(history);
  const plain = foreign ? withoutVersions(history) : undefined;
  take(
    plain && { history: plain, note: 'values are [version value]: the versions are not checked' },
  );
  const absent = isOpen ? withoutAbsenceWords(history, JSON.stringify(initial)) : undefined;
  take(absent);
  if (absent?.isOnlyWay === true) nilRead = 'unset';
  const alike = inOneForm(history, headed);
  return { history: alike.history, split: keyed.split, nilRead, notes: [...notes, ...alike.notes] };
}

const PAIRS =
  'each pair is checked as one value; use --independent yes if the pairs are [key value]';
