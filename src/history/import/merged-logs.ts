/**
 * Recognizes a file of events that may have been merged from the logs of its clients by a stable sort on their times. Within a
 * clock tick, its lines then keep the order of each client, but show none between the clients.
 */
import type { HistoryEvent } from '../event.ts';
import type { ChooseReading } from '../formats/record-sink.ts';
import type { ReadHistory } from '../history-parser.ts';
import { mergeByTime } from './join-histories.ts';

const UNIX_SECONDS_MIN = 1e9;

/** Returns the history as it is, unless the reading is that the events of different clients within a tick overlap. */
export function chooseLineOrder(read: ReadHistory, choose: ChooseReading | undefined): ReadHistory {
  const { history, hasHeader, isOrderStated } = read;
  if (hasHeader || isOrderStated === true || !mayBeMerged(read)) return read;
  if (choose?.({ id: 'ties', answers: ['sequential', 'overlap'] }) !== 'overlap') return read;
  return {
    ...read,
    history: { ...history, events: mergeByTime(history.events, {}) ?? history.events },
  };
}

/** A merge lists the clients in the same order in every tick. It matters if that puts a completion before an invocation. */
function mayBeMerged({ history: { events }, clock }: ReadHistory): boolean {
  // Equal times throughout are placeholders, unless they are a date or a Unix time, as when a run takes less than a second.
  const last = events.at(-1)?.time ?? 0;
  const isAbsolute = last >= UNIX_SECONDS_MIN || (clock?.originNs ?? 0n) !== 0n;
  if (events[0]?.time === last && !isAbsolute) return false;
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
