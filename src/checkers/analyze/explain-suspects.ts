/**
 * Explains why a history that was judged as columns is invalid. The operations that the verdict names (all of a wrong
 * key's, or, if there are very many, those that matter) are read again as objects and judged with full evidence.
 */
import { type CheckRequest, checkHistory } from '../check.ts';
import type { Anomaly, Invalid } from '../verdict.ts';
import type { History } from '../../history/event.ts';
import { showsLists, withKnownNames } from '../../history/normalize/known-names.ts';
import { splitKeys, withoutVersions } from '../../history/independent.ts';
import { withoutAbsenceWords } from '../../history/normalize/not-found.ts';
import type { PackedHistory } from '../../history/columnar/packed-history.ts';
import { readOperations } from '../../history/read-operations.ts';
import { asIn, hasOtherForm, inOneForm } from '../../history/normalize/same-text.ts';
import { evidenceOf } from './verdict-document.ts';
import { isOfRegister } from './as-registers.ts';
import type { CheckJob } from './checked.ts';
import { explainable } from './explainable.ts';
import { withStates } from './possible-states.ts';

/**
 * The verdict, with explanations for the anomalies that this second check finds too, and the events to show.
 * Undefined: the second check saw all operations of a blamed key and found nothing wrong, so the general check has to
 * judge the history.
 */
export async function explainSuspects(
  { path, map, timedOut }: Pick<CheckJob, 'path' | 'map' | 'timedOut'>,
  packed: Pick<PackedHistory, 'header' | 'headed' | 'nemesis' | 'split' | 'n'>,
  verdict: Invalid,
  request: CheckRequest,
): Promise<{ readonly verdict: Invalid; readonly shown: History } | undefined> {
  const { header, headed, nemesis } = packed;
  const suspects = explainable(verdict.anomalies);
  const named = suspects.map(({ operations, optional = [] }) => [operations, optional]);
  const events = await readOperations(path, new Set(named.flat(2)), packed.n, { map, timedOut });
  const read = { header, events, nemesis };
  const keyed = splitKeys(read, packed.split ? 'yes' : 'no').history;
  const history = headed ? keyed : asJudged(keyed, request);
  const { initial } = request;
  const ask =
    headed || initial === undefined ? request : { ...request, initial: asIn(history)(initial) };
  // These are no registers as they stand there, or may be none.
  if (showsLists(history.events) || withoutVersions(history) !== undefined) return undefined;
  const judged = checkHistory(history, { ...ask, checkers: ['linearizable'] });
  const again = withStates(judged, history, ask);
  const explained = Map.groupBy(again.valid === false ? again.anomalies : [], ({ key }) => key);
  const whyOf = ({ key }: Anomaly): Anomaly | undefined => explained.get(key)?.[0];
  if (suspects.some((a) => a.detail?.['whole'] === true && whyOf(a) === undefined))
    return undefined;
  const anomalies = verdict.anomalies.map((anomaly) => {
    const found = whyOf(anomaly);
    if (found === undefined) return { ...anomaly, optional: [] };
    return { ...found, detail: { ...found.detail, of: anomaly.detail?.['of'] } };
  });
  const shown = { ...history, events: evidenceOf(anomalies, history.events) };
  // Another form of the same text may stand elsewhere, and a word may stand for nil.
  if (shown.events.some(({ value }) => hasOtherForm(value))) return undefined;
  if (!headed && withoutAbsenceWords(history) !== undefined) return undefined;
  return { verdict: { ...verdict, anomalies }, shown };
}

/** Events of another tool, with the values and names that they had as columns. */
function asJudged(given: History, { model }: CheckRequest): History {
  const { history } = inOneForm(given, false);
  return model === 'append-kv'
    ? history
    : (withKnownNames(history, isOfRegister)?.history ?? history);
}
