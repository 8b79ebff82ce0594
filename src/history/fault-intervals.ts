/** Pairs the events of a history's faults, so that all evidence and charts show the same interval for each. */
import type { NemesisEvent } from './event.ts';

export interface FaultInterval {
  readonly kind: string;
  /** The description, with the measurements and the affected nodes if the fault has ended. */
  readonly value: NemesisEvent['value'];
  /** When the injection began. */
  readonly fromNs: number;
  /** When the healing began, and when it was complete, which may include a restart. They are null if it never did. */
  readonly toNs: number | null;
  readonly healedNs: number | null;
}

export function listFaultIntervals(events: readonly NemesisEvent[]): FaultInterval[] {
  const intervals: FaultInterval[] = [];
  const active = new Map<string, number>();
  for (const { f, value, time } of events) {
    const [, phase, kind = ''] = /^(start|stop) (.+)$/.exec(f) ?? [];
    const name = `${kind} ${value.id}`;
    if (phase === 'start') {
      active.set(name, intervals.length);
      intervals.push({ kind, value, fromNs: time, toNs: null, healedNs: null });
    }
    const index = phase === 'stop' ? active.get(name) : undefined;
    if (index === undefined) continue;
    const started = intervals[index] as FaultInterval;
    const nodes = value.nodes.length > 0 ? value.nodes : started.value.nodes;
    const links = value.links.length > 0 ? value.links : started.value.links;
    const toNs = typeof value['endedNs'] === 'number' ? value['endedNs'] : time;
    const merged = { ...started.value, ...value, nodes, links };
    intervals[index] = { ...started, value: merged, toNs, healedNs: time };
  }
  return intervals;
}
