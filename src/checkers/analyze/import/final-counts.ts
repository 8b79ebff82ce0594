/** Asks whether a counter ends with final reads, if its history has a form that cannot mark them. */
import { clientOf, type History, type HistoryEvent } from '../../../history/event.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { requestedCheckers } from '../../check-names.ts';
import type { CheckJob } from '../check-types.ts';
import { FINAL_READS } from '../interpretation.ts';
import { isConvergent } from '../logged-options.ts';
import type { Reading } from '../reading.ts';

/**
 * In the readings with final reads, marks them and selects the checker for a counter that only has to converge. With the answer
 * `yes`, each client makes a final read, as in Maelstrom. With `last`, only those that end the history do.
 */
export function chooseFinalCounts(history: History, job: CheckJob, reading: Reading): History {
  const { header, events } = history;
  const checkers = job.request.checkers ?? requestedCheckers(header) ?? ['pn-counter'];
  if (job.model !== undefined || !checkers.includes('pn-counter') || !isCounter(events))
    return history;
  const byKey = [...Map.groupBy(events, ({ key }) => key).values()].map(findLastReads);
  const yes = new Set(byKey.flatMap(({ ofEachClient }) => ofEachClient));
  const last = new Set(byKey.flatMap(({ closing }) => closing));
  if (yes.size === 0) return history;
  const allowed = [...FINAL_READS.answers, 'last'] as const;
  const mayBeFewer = last.size < yes.size && !isConvergent(job.jepsenRun?.workload);
  const answers = mayBeFewer ? allowed : FINAL_READS.answers;
  const answer = reading.choose({ ...FINAL_READS, answers, allowed, isUsualFirst: true });
  if (answer === 'no') return history;
  const finals = { yes, last }[answer];
  return {
    ...history,
    header: { ...header, checks: ['pn-counter'] },
    events: events.map((event) => (finals.has(event) ? { ...event, final: true } : event)),
  };
}

function isCounter(events: readonly HistoryEvent[]): boolean {
  return (
    [...surveyEvents(events).names].every((f) => f === 'add' || f === 'read') &&
    events.some(({ f, type, value }) => f === 'read' && type === 'ok' && typeof value === 'number')
  );
}

/**
 * Returns the invocation of each client's last read of one key, if it follows every add. A read is also `closing` if it is concurrent
 * with the very last one, or closer in time to that than to the last add.
 */
function findLastReads(
  events: readonly HistoryEvent[],
): Record<'ofEachClient' | 'closing', HistoryEvent[]> {
  const lastAdd = events.findLastIndex(({ f }) => f === 'add');
  const reads = events.slice(lastAdd + 1);
  const invocations = reads.filter(({ type }) => type === 'invoke');
  const ofEachClient = [...new Map(invocations.map((each) => [clientOf(each), each])).values()];
  const lastRead = reads.findLastIndex(({ type }) => type === 'invoke');
  const concurrent = new Set(reads.slice(lastRead).map(({ process }) => process));
  const middleNs = ((events[lastAdd]?.time ?? 0) + (reads[lastRead]?.time ?? 0)) / 2;
  const closing = ofEachClient.filter(
    ({ process, time }) => concurrent.has(process) || time > middleNs,
  );
  return { ofEachClient, closing };
}
