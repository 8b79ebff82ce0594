/** Measures how often conditional updates actually raced, as opposed to how often the clients tried. */
import type { Value } from '../../base/operation.ts';
import { backsOff, NOT_CONNECTED } from '../../base/outcomes.ts';
import type { HistoryEvent } from '../../history/event.ts';

/**
 * Counts the groups of overlapping compare-and-sets that expected the same value of a key. A group counts only if one of
 * them succeeded, which proves that the value was current. Returns undefined if no compare-and-set completed.
 */
export function countRaces(events: readonly HistoryEvent[]): number | undefined {
  const invocations = new Map<HistoryEvent['process'], HistoryEvent>();
  const groups = new Map<string, { size: number; endIndex: number; hasWinner: boolean }>();
  const races = new Set<object>();
  for (const event of events) {
    if (event.f !== 'cas' || isUnserved(event)) continue;
    if (event.type === 'invoke') {
      invocations.set(event.process, event);
      continue;
    }
    const { key, value, index } = invocations.get(event.process) as HistoryEvent;
    const state = JSON.stringify([key, (value as readonly Value[] | null)?.[0]]);
    let group = groups.get(state);
    if (group === undefined || group.endIndex < index)
      groups.set(state, (group = { size: 0, endIndex: 0, hasWinner: false }));
    group.size += 1;
    group.endIndex = event.index;
    group.hasWinner ||= event.type === 'ok';
    if (group.size > 1 && group.hasWinner) races.add(group);
  }
  return groups.size === 0 ? undefined : races.size;
}

/** Returns whether the request failed before it could compete with another one. */
export function isUnserved(event: HistoryEvent): boolean {
  return event.type === 'fail' && (event.error === NOT_CONNECTED.error || backsOff(event));
}
