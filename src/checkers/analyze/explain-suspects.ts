/**
 * Explains why a history that was checked in columnar form is invalid. The operations that the verdict refers to are
 * reread as objects and checked again with full evidence. For each invalid key, all of its operations are reread, or
 * only the relevant ones if there are very many.
 */
import { type CheckRequest, checkHistory } from '../check.ts';
import type { Anomaly, Invalid } from '../verdict.ts';
import type { History } from '../../history/event.ts';
import { readsReturnLists } from '../../history/conventions/value-forms.ts';
import { isVersioned, splitKeys } from '../../history/independent.ts';
import type { ColumnarHistory } from '../../history/columnar/columnar-history.ts';
import { readOperations } from '../../history/read-operations.ts';
import { converterFor, hasOtherForm } from '../../history/conventions/canonical-text.ts';
import { evidenceOf } from './verdict-document.ts';
import type { CheckJob } from './check-types.ts';
import { selectExplainable } from './explainable.ts';
import { addPossibleStates } from './possible-states.ts';
import { decline } from '../decline.ts';
import { findReadsWithArguments, hasNilPlaceholders, importRegisters } from './import/importer.ts';

/**
 * Returns the verdict with explanations for the anomalies that the second check reproduces, and the events to display.
 * Throws `Declined`, so that the general checker takes over, if the anomalies may be artifacts of the columnar form.
 */
export async function explainSuspects(
  { path, map, timedOut }: Pick<CheckJob, 'path' | 'map' | 'timedOut'>,
  columnar: Pick<ColumnarHistory, 'header' | 'hasHeader' | 'nemesis' | 'split' | 'n'>,
  verdict: Invalid,
  request: CheckRequest,
): Promise<{ readonly verdict: Invalid; readonly shown: History }> {
  const { header, hasHeader, nemesis } = columnar;
  const suspects = selectExplainable(verdict.anomalies);
  const eventIndices = suspects.map(({ operations, optional = [] }) => [operations, optional]);
  const events = await readOperations(path, new Set(eventIndices.flat(2)), columnar.n, {
    map,
    timedOut,
  });
  const rereadHistory = { header, events, nemesis };
  const keyedHistory = splitKeys(rereadHistory, columnar.split ? 'yes' : 'no').history;
  const history = hasHeader ? keyedHistory : importRegisters(keyedHistory, request);
  const { initial } = request;
  const checkRequest =
    hasHeader || initial === undefined
      ? request
      : { ...request, initial: converterFor(history)(initial) };
  if (readsReturnLists(history.events) || isVersioned(history.events))
    decline('the values may be lists or carry versions');
  if (!hasHeader && findReadsWithArguments(keyedHistory).length > 0)
    decline('the argument of a read may select its result');
  const secondVerdict = checkHistory(history, { ...checkRequest, checkers: ['linearizable'] });
  const isWhole = suspects.every(({ detail }) => detail?.['whole'] === true);
  const annotatedVerdict = isWhole
    ? addPossibleStates(secondVerdict, history, checkRequest)
    : secondVerdict;
  const explanationsByKey = Map.groupBy(
    annotatedVerdict.valid === false ? annotatedVerdict.anomalies : [],
    ({ key }) => key,
  );
  const findExplanation = ({ key }: Anomaly): Anomaly | undefined =>
    explanationsByKey.get(key)?.[0];
  if (suspects.some((a) => a.detail?.['whole'] === true && findExplanation(a) === undefined))
    decline('a second check did not confirm an anomaly');
  const anomalies = verdict.anomalies.map((anomaly) => {
    const explanation = findExplanation(anomaly);
    if (explanation === undefined) return { ...anomaly, optional: [] };
    return { ...explanation, detail: { ...explanation.detail, of: anomaly.detail?.['of'] } };
  });
  const shown = { ...history, events: evidenceOf(anomalies, history.events) };
  if (shown.events.some(({ value }) => hasOtherForm(value)))
    decline('a string may also occur in another Unicode normalization form');
  if (!hasHeader && hasNilPlaceholders(history)) decline('a placeholder string may stand for nil');
  return { verdict: { ...verdict, anomalies }, shown };
}
