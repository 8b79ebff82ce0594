/**
 * Completes the results that a `history.edn` omits. Maelstrom writes the final polls of its Kafka workload there without their
 * results, and the keys of their assignments as numbers. Its `history.txt` has the same events with the right values.
 */
import { basename } from 'node:path';
import { plural } from '../../../base/format.ts';
import { UserError } from '../../../base/user-error.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { ReadHistory } from '../../../history/history-parser.ts';
import { readHistory } from '../../../history/read.ts';
import { lacksPollResult } from '../../properties/kafka-operations.ts';
import type { CheckJob } from '../check-types.ts';

/** Returns the history unchanged unless it lacks results, and the text form has the same events. */
export async function completeResults(read: ReadHistory, job: CheckJob): Promise<ReadHistory> {
  const path = job.jepsenRun?.textForm;
  const { history } = read;
  if (path === undefined || !history.events.some(lacksPollResult)) return read;
  const others = await readHistory(path, { timedOut: job.timedOut }).then(
    (text) => text.history.events,
    (error: unknown) => {
      if (error instanceof UserError) return [];
      throw error;
    },
  );
  const isSameRun =
    others.length === history.events.length &&
    history.events.every((event, i) => isSameEvent(event, others[i] as HistoryEvent));
  const name = basename(path);
  if (!isSameRun)
    return { ...read, notes: [...read.notes, `${name} was not used, because its events differ`] };
  const events = history.events.map((event, i) =>
    event.f === 'assign' || lacksPollResult(event)
      ? { ...event, value: (others[i] as HistoryEvent).value }
      : event,
  );
  const count = history.events.filter(lacksPollResult).length;
  const note = `the results of ${plural(count, 'poll')} were taken from ${name}`;
  return { ...read, history: { ...history, events }, notes: [...read.notes, note] };
}

function isSameEvent(a: HistoryEvent, b: HistoryEvent): boolean {
  return a.process === b.process && a.type === b.type && a.f === b.f;
}
