/** Arranges the events of a history so that they show the order of one `tiedClient`, which any checker can then use. */
import type { History, HistoryEvent } from './event.ts';

/** The places of events with equal times. Those of the client come between these two, by its order. */
const OTHER_INVOCATION = -1;
const OTHER_COMPLETION = Number.MAX_SAFE_INTEGER;

interface PlacedEvent {
  readonly event: HistoryEvent;
  readonly place: number;
}

/**
 * Returns a history in which the client completes each operation before it invokes the next. The ties of the other clients
 * simply overlap, so every order in the result also held in the recorded run. The events get new indices.
 */
export function orderClient(history: History, client: number | string): History {
  const { events } = history;
  const placed = placeEvents(events, client);
  const ordered: HistoryEvent[] = [];
  // An event moves only within a series of invocations and then completions, whose operations all overlap.
  for (let from = 0, to = 0; from < events.length; from = to) {
    while (events[to]?.type === 'invoke') to++;
    while (to < events.length && events[to]?.type !== 'invoke') to++;
    const series = placed.slice(from, to);
    series.sort((a, b) => a.event.time - b.event.time || a.place - b.place);
    for (const { event } of series)
      ordered.push({ ...event, index: (events[ordered.length] as HistoryEvent).index });
  }
  return { ...history, events: ordered };
}

function placeEvents(events: readonly HistoryEvent[], client: number | string): PlacedEvent[] {
  const placed: PlacedEvent[] = [];
  /** The position of the client's open invocation in each of its processes. */
  const open = new Map<unknown, number>();
  for (const [position, event] of events.entries()) {
    const invoked = open.get(event.process);
    if (event.type === 'invoke' && event.tiedClient === client) {
      open.set(event.process, position);
      // An operation that never completes keeps a process of its own.
      placed.push({ event: { ...event, process: `${client}#${position}` }, place: 2 * position });
    } else if (invoked === undefined)
      placed.push({ event, place: event.type === 'invoke' ? OTHER_INVOCATION : OTHER_COMPLETION });
    else {
      open.delete(event.process);
      const invoke = { ...(events[invoked] as HistoryEvent), process: client };
      placed[invoked] = { event: invoke, place: 2 * invoked };
      placed.push({ event: { ...event, process: client }, place: 2 * invoked + 1 });
    }
  }
  return placed;
}
