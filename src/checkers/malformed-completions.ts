/** Checks the rest of a history in which some transactions completed with other micro-operations than they invoked. */
import type { HistoryEvent } from '../history/event.ts';
import { describeMalformedResults } from '../history/written.ts';

export interface ReadableEvents {
  readonly events: readonly HistoryEvent[];
  /** A sentence that describes the first malformed completion. */
  readonly why: string;
}

/**
 * Makes each such transaction indeterminate, because any of its writes may have taken effect and none of its results
 * can be trusted. Returns undefined if there is none.
 */
export function withoutMalformedCompletions(
  recorded: readonly HistoryEvent[],
): ReadableEvents | undefined {
  if (!recorded.some(({ f }) => f === 'txn')) return undefined;
  const open = new Map<HistoryEvent['process'], HistoryEvent>();
  let why: string | undefined;
  const events = recorded.map((event): HistoryEvent => {
    const { type, process, index } = event;
    if (type === 'invoke') open.set(process, event);
    const invoke = type === 'ok' ? open.get(process) : undefined;
    const problem = invoke && describeMalformedResults(invoke.f, invoke.value, event.value);
    if (invoke === undefined || problem === undefined) return event;
    why ??= `The transaction of process ${process} completed at event ${index} ${problem}.`;
    return { ...event, type: 'info', value: invoke.value };
  });
  return why === undefined ? undefined : { events, why };
}
