/**
 * Recognizes a file of events that may have been merged from the logs of its clients by a stable sort on their times. Within a
 * clock tick, its lines then keep the order of each client, but show none between the clients.
 */
import type { HistoryEvent } from '../event.ts';
import type { ChooseTies } from '../formats/record-sink.ts';
import type { ReadHistory } from '../history-parser.ts';
import { mergeByTime } from './join-histories.ts';

/** Returns the history as it is, unless the reading is that the events of different clients within a tick overlap. */
export function chooseLineOrder(read: ReadHistory, choose: ChooseTies | undefined): ReadHistory {
  const { history, hasHeader, isOrderStated } = read;
  if (hasHeader || isOrderStated === true || !mayBeMerged(history.events)) return read;
  if (choose?.({ id: 'ties', answers: ['sequential', 'overlap'] }) !== 'overlap') return read;
  return {
    ...read,
    history: { ...history, events: mergeByTime(history.events, {}) ?? history.events },
  };
}

/** A merge lists the clients in the same order in every tick. It matters if that puts a completion before an invocation. */
function mayBeMerged(events: readonly HistoryEvent[]): boolean {
  // Equal times throughout are placeholders.
  if (events[0]?.time === events.at(-1)?.time) return false;
  const successors = new Map<unknown, Set<unknown>>();
  /** The first client that has completed an operation in the current tick. */
  let completedBy: number | string | undefined;
  let matters = false;
  for (let i = 1; i < events.length; i++) {
    const a = events[i - 1] as HistoryEvent;
    const b = events[i] as HistoryEvent;
    if (a.time !== b.time) completedBy = undefined;
    else if (a.type !== 'invoke') completedBy ??= a.process;
    matters ||= b.type === 'invoke' && (completedBy ?? b.process) !== b.process;
    if (a.time !== b.time || a.process === b.process) continue;
    if (successors.get(b.process)?.has(a.process) === true) return false;
    successors.getOrInsertComputed(a.process, () => new Set()).add(b.process);
  }
  return matters;
}
