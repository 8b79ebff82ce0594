/** A history that was read, with keys and values in the one form in which they are judged and converted. */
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
  /** Default: no where a header of ours stands, else auto. */
  readonly independent?: Independent | undefined;
  /** The model that was named. */
  readonly model?: string | undefined;
  /** The initial values that were named, in any form. */
  readonly initial?: unknown;
  /** Code of the user's judges it: a model, which knows where answers stand, or a checker. Both know their values. */
  readonly own?: 'model' | 'checker' | undefined;
}

export interface Meant {
  readonly history: History;
  /** Were there keys in the values? */
  readonly split: boolean;
  /** What a read of nil says. */
  readonly nilRead: 'any' | 'unset';
  readonly notes: readonly string[];
}

/** What a step made of a history, and a sentence on it. */
interface Changed {
  readonly history: History;
  readonly note?: string;
}

/** Throws a `UserError` where keys are asked for that are not there. */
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
  take(plain && { history: plain, note: 'values are [version value]: versions are not judged' });
  const absent = isOpen ? withoutAbsenceWords(history, JSON.stringify(initial)) : undefined;
  take(absent);
  if (absent?.isOnlyWay === true) nilRead = 'unset';
  const alike = inOneForm(history, headed);
  return { history: alike.history, split: keyed.split, nilRead, notes: [...notes, ...alike.notes] };
}

const PAIRS =
  'values of two parts are judged as one each; --independent yes if they are [key value]';
