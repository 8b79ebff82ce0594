/** Asks whether a counter ends with final reads, if its history has a form that cannot mark them. */
import type { History, HistoryEvent } from '../../../history/event.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { requestedCheckers } from '../../check-names.ts';
import type { CheckJob } from '../check-types.ts';
import { FINAL_READS } from '../interpretation.ts';
import type { Reading } from '../reading.ts';

/** In the reading with final reads, marks them and selects the checker for a counter that only has to converge. */
export function chooseFinalCounts(history: History, job: CheckJob, reading: Reading): History {
  const { header, events } = history;
  const checkers = job.request.checkers ?? requestedCheckers(header) ?? ['pn-counter'];
  if (job.model !== undefined || !checkers.includes('pn-counter') || !isCounter(events))
    return history;
  const finals = findLastReads(events);
  if (finals.size === 0 || reading.choose({ ...FINAL_READS, isUsualFirst: true }) === 'no')
    return history;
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

/** Returns the invocation of each client's last read of each key, if it follows every add. */
function findLastReads(events: readonly HistoryEvent[]): Set<HistoryEvent> {
  const last = new Map<string, HistoryEvent>();
  for (const event of events)
    if (event.f === 'add') last.clear();
    else if (event.type === 'invoke') last.set(`${event.process} ${event.key}`, event);
  return new Set(last.values());
}
