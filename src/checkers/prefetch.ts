/**
 * Hides the memory latency of a pass over a long history. The reader allocates each event next to its values, in the
 * order of the file. A pass in invocation order reaches the completions slightly out of that order, which defeats the
 * processor's prefetcher, so that every nested list costs a cache miss. Scanning the events of the next block in order
 * first loads their values too, and makes such a pass several times faster. It has no effect on any result.
 */
import type { HistoryEvent } from '../history/event.ts';
import type { Call } from './calls.ts';

/** The number of events in a block. Two blocks and their values fit in a second-level cache. */
const BLOCK_EVENTS = 512;

/** With more events than this for each call of a list, scanning them costs more than it saves. */
const EVENTS_PER_CALL_MAX = 8;

const sources = new WeakMap<readonly Call[], readonly HistoryEvent[]>();

/** Records the events from which a list of calls was paired, so that passes over the list can prefetch them. */
export function registerSource(calls: readonly Call[], events: readonly HistoryEvent[]): void {
  if (events.length > BLOCK_EVENTS && events.length <= EVENTS_PER_CALL_MAX * calls.length)
    sources.set(calls, events);
}

/** Follows one pass through a list of events. */
export class Prefetcher {
  readonly #events: readonly HistoryEvent[];
  #next = 0;
  /** The event index from which the next block is needed. */
  #horizon = 0;

  constructor(events: readonly HistoryEvent[]) {
    this.#events = events;
  }

  /** Returns a prefetcher for a pass over the calls, which does nothing unless their source is registered. */
  static of(calls: readonly Call[]): Prefetcher {
    return new Prefetcher(sources.get(calls) ?? NO_EVENTS);
  }

  /** Loads the events up to one block after the invocation of a call. */
  reach({ invoke: { index } }: Call): void {
    if (index >= this.#horizon && this.#next < this.#events.length) this.#scan(index);
  }

  #scan(index: number): void {
    const events = this.#events;
    let next = this.#next;
    this.#horizon = index + BLOCK_EVENTS;
    const end = index + 2 * BLOCK_EVENTS;
    while (next < events.length && (events[next] as HistoryEvent).index < end) next++;
    this.#next = next;
  }
}

const NO_EVENTS: readonly HistoryEvent[] = [];

/** Like `calls.forEach`, for a pass that reads the nested values of the calls. */
export function forEachCall(
  calls: readonly Call[],
  visit: (call: Call, position: number) => void,
): void {
  const prefetcher = Prefetcher.of(calls);
  for (let position = 0; position < calls.length; position++) {
    const call = calls[position] as Call;
    prefetcher.reach(call);
    visit(call, position);
  }
}

/** Like `calls.filter`, for a test that reads the nested values of the calls. */
export function filterCalls(calls: readonly Call[], test: (call: Call) => boolean): Call[] {
  const selected: Call[] = [];
  forEachCall(calls, (call) => test(call) && selected.push(call));
  return selected;
}
