/** The final partitions are a way to observe a failure, so a reduced plan keeps it as a whole or not at all. */
import type { NemesisEvent } from '../../history/event.ts';
import type { Plan } from '../../runner/plan/plan.ts';

/** Returns the events of the faults that precede the final partitions. */
export function listScheduledEvents(
  { final }: Plan,
  events: readonly NemesisEvent[],
): NemesisEvent[] {
  return events.filter(({ value }) => !final.tour?.some(({ id }) => id === value.id));
}

/** Removes the final partitions unless the run has made it. A run skips it once it has found a failure, so its trials do not need it. */
export function withRecordedFinalPartitions(plan: Plan, events: readonly NemesisEvent[]): Plan {
  const { tour: _, ...final } = plan.final;
  return listScheduledEvents(plan, events).length < events.length ? plan : { ...plan, final };
}
