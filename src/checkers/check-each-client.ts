/**
 * Checks a history whose events cannot show the order of all clients at once (`tiedClient`). The linearizability search and
 * Elle's rules use that order directly. Properties and custom checkers see only the events, so they are repeated with the events
 * in the order of each client in turn. That also finds simpler evidence than the search, and some that is beyond its limit.
 */
import type { History } from '../history/event.ts';
import { orderClient } from '../history/order-client.ts';
import { surveyEvents } from '../history/survey.ts';
import { type CheckRequest, checkHistory } from './check.ts';
import type { Verdict } from './verdict.ts';

interface ClientVerdict {
  readonly verdict: Verdict;
  /** The history that the verdict refers to, and the client for which its events were arranged, if any. */
  readonly history: History;
  readonly orderedClient?: number | string;
}

/** The order of the operations has no bearing on these properties. */
const UNORDERED_PROPERTIES = ['bank', 'long-fork', 'unique-ids', 'echo', 'stats', 'availability'];

export function checkEachClient(history: History, request: CheckRequest): ClientVerdict {
  const verdict = checkHistory(history, request);
  if (!surveyEvents(history.events).hasTies || isSettled(verdict, request))
    return { verdict, history };
  const relaxed = { ...request, ignoresTies: true, verdictOnly: true, onProgress: undefined };
  for (const client of new Set(history.events.flatMap(({ tiedClient }) => tiedClient ?? []))) {
    const ordered = orderClient(history, client);
    if (checkHistory(ordered, relaxed).valid === false)
      return { verdict: checkHistory(ordered, request), history: ordered, orderedClient: client };
  }
  return { verdict, history };
}

function isSettled(verdict: Verdict, { customCheckers = [] }: CheckRequest): boolean {
  if (verdict.valid === false)
    return verdict.anomalies.some(({ detail }) => detail?.['algorithm'] !== 'client-order');
  if (verdict.valid === 'unknown' || customCheckers.length > 0) return false;
  return (verdict.properties ?? []).every(({ name }) => UNORDERED_PROPERTIES.includes(name));
}
