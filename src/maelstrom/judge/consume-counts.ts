/** Counts how often each consumer received the same message. Ideally it is exactly once. */
import { within } from '../../base/within.ts';
import type { TestEvent } from '../history.ts';
import { jsonKey } from '../../harness/wire/node-protocol/json.ts';
import { fromJson } from '../store/edn-text.ts';
import { pollsOf } from '../workloads/log-steps.ts';

/**
 * Returns Jepsen's consume counts: the distribution of deliveries per process and message, and the duplicates by key.
 * The final reads start at the first offset, but as new processes.
 */
export function consumeCounts(history: readonly TestEvent[]): object {
  const counts = new Map<string, { key: string; message: unknown; count: number }>();
  for (const event of history)
    if (event.type === 'ok')
      for (const [key, entries] of pollsOf(event))
        for (const [, message] of entries) {
          const id = `${event.process} ${jsonKey([key, message])}`;
          within(counts, id, () => ({ key, message, count: 0 })).count++;
        }
  const distribution = new Map<number, number>();
  const twice = new Map<string, Map<unknown, number>>();
  for (const { key, message, count } of counts.values()) {
    distribution.set(count, (distribution.get(count) ?? 0) + 1);
    if (count > 1)
      within(twice, key, () => new Map<unknown, number>()).set(fromJson(message), count);
  }
  return {
    distribution: new Map([...distribution].toSorted(([a], [b]) => a - b)),
    'dup-counts': twice,
  };
}
