/**
 * Measures availability during faults: the longest outage (gap) overall, the outage during each fault, and the time to
 * recover from it. It uses the history and, because no client is connected to a killed node, the nodes' reported
 * states.
 */
import { firstWhere } from '../../../base/first-where.ts';
import { type Interval, IntervalIndex } from '../../../base/interval-index.ts';
import type { NodeName } from '../../../base/operation.ts';
import { isResponse } from '../../../base/outcomes.ts';
import { nameKind } from '../../../nemesis/fault.ts';
import { KINDS, getShapeSpec } from '../../../nemesis/kinds.ts';
import { findStandingFaults } from '../../../nemesis/standing-faults.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { type FaultRecord, isSkipped } from '../faults/fault-record.ts';
import type { TimedChange } from '../monitor/node-changes.ts';

export interface Availability {
  /** The longest time for which the clients of a running node got no response. */
  readonly longestGapMs: number;
  readonly longestGapNode: NodeName | undefined;
  /** The measurements by fault id. */
  readonly faults: Readonly<Record<number, FaultAvailability>>;
}

/** The availability during one fault. Overlapping faults share their measurements, except with a standing fault. */
export interface FaultAvailability {
  /** The longest time during the fault for which the clients of a running node got no response. */
  readonly gapMs: number;
  /**
   * The time from the end of the fault until every node served again, or null if that was not observed. A node serves
   * when it responds to its clients; an affected node must also report that it is serving.
   */
  readonly recoveryMs: number | null;
}

/** The measurements of all faults of one kind. */
export interface KindAvailability {
  /** For a custom fault, this is its name. */
  readonly kind: string;
  readonly begun: number;
  readonly bitten: number;
  /** The longest availability gap. */
  readonly gapMs: number;
  /** The median and the worst recovery time. Both are null if no recovery was observed. */
  readonly recoveryMedianMs: number | null;
  readonly recoveryWorstMs: number | null;
  /** The number of faults after which some node had not responded by the end of the history. */
  readonly unrecovered: number;
}

/** An interval in which a node's clients sent requests and got no response. */
interface Gap extends Interval {
  readonly node: NodeName;
  /** Whether the history ended before a response arrived. */
  readonly open: boolean;
}

/** A long run has too many gaps and states to visit for each fault. */
interface Timeline {
  readonly closedGaps: IntervalIndex<Gap>;
  readonly openGaps: readonly Gap[];
  /** The gaps of the nodes that were running. */
  readonly liveGaps: IntervalIndex<Gap>;
  /** The states of each node that has ever reported that it is serving. */
  readonly states: ReadonlyMap<NodeName, readonly TimedChange[]>;
}

/** Measures the availability of a run. `events` and `changes` must be in time order. */
export function measureAvailability(
  events: readonly HistoryEvent[],
  faults: readonly FaultRecord[],
  changes: readonly TimedChange[],
): Availability {
  const gaps = findGaps(events);
  const silences = new IntervalIndex(faults.flatMap(findSilence));
  const isStopped = (gap: Gap): boolean =>
    silences
      .findOverlapping(gap)
      .some(
        ({ nodes, fromNs, toNs }) =>
          nodes.includes(gap.node) && fromNs < gap.toNs && toNs > gap.fromNs,
      );
  const liveGaps = [
    ...gaps.filter((gap) => !isStopped(gap)),
    ...faults.flatMap((fault) => totalOutage(fault, events) ?? []),
  ];
  const states = Map.groupBy(
    changes.filter(({ type }) => type === 'state'),
    ({ node }) => node,
  );
  const createTimeline = (counts: (gap: Gap) => boolean): Timeline => ({
    closedGaps: new IntervalIndex(gaps.filter((gap) => !gap.open && counts(gap))),
    openGaps: gaps.filter((gap) => gap.open && counts(gap)),
    liveGaps: new IntervalIndex(liveGaps.filter(counts)),
    states: new Map([...states].filter(([, own]) => own.some(isServing))),
  });
  const spans = faults.flatMap(toSpan);
  const standing = findStandingFaults(spans);
  const others = new IntervalIndex(spans.filter((span) => !standing.has(span)));
  const timeline = createTimeline(() => true);
  // A standing fault overlaps every outage, so it gets only those that no other fault explains.
  const unexplained = createTimeline(
    (gap) => standing.size > 0 && others.findOverlapping(gap).length === 0,
  );
  const longest = longestOf(liveGaps);
  return {
    longestGapMs: lengthMs(longest),
    longestGapNode: longest?.node,
    faults: Object.fromEntries(
      spans.map((span) => [
        span.record.fault.id,
        measureFault(span.record, standing.has(span) ? unexplained : timeline),
      ]),
    ),
  };
}

function toSpan(record: FaultRecord): (Interval & { kind: string; record: FaultRecord })[] {
  const { fault, startNs, stopNs = Infinity } = record;
  return startNs === undefined ? [] : [{ kind: fault.kind, fromNs: startNs, toNs: stopNs, record }];
}

/** Aggregates the availability measurements by kind of fault, in the order in which the kinds first started. */
export function availabilityByKind(
  faults: readonly FaultRecord[],
  service: Pick<Availability, 'faults'>,
): KindAvailability[] {
  const startedFaults = faults.filter(
    (record) => record.startNs !== undefined && !isSkipped(record),
  );
  return [...Map.groupBy(startedFaults, ({ fault }) => nameKind(fault))].map(([kind, records]) => {
    const measurements = records.flatMap(({ fault }) => service.faults[fault.id] ?? []);
    const times = measurements
      .flatMap(({ recoveryMs }) => recoveryMs ?? [])
      .toSorted((a, b) => a - b);
    return {
      kind,
      begun: records.length,
      bitten: records.filter(({ bitten }) => bitten).length,
      gapMs: measurements.reduce((longest, { gapMs }) => Math.max(longest, gapMs), 0),
      recoveryMedianMs: times[Math.floor((times.length - 1) / 2)] ?? null,
      recoveryWorstMs: times.at(-1) ?? null,
      unrecovered: measurements.length - times.length,
    };
  });
}

const length = (gap: Gap): number => gap.toNs - gap.fromNs;
const ms = (ns: number): number => Math.round(ns / 1e4) / 100;

const longestOf = (gaps: readonly Gap[]): Gap | undefined =>
  gaps.reduce((longest, gap) => (length(gap) > length(longest ?? gap) ? gap : longest), gaps[0]);
const lengthMs = (gap: Gap | undefined): number => (gap === undefined ? 0 : ms(length(gap)));

function measureFault(fault: FaultRecord, timeline: Timeline): FaultAvailability {
  const { startNs = 0, endNs, stopNs } = fault;
  const overlappingGaps = timeline.liveGaps
    .findOverlapping({ fromNs: startNs, toNs: stopNs ?? Infinity })
    .filter((gap) => gap.toNs > startNs);
  return {
    gapMs: lengthMs(longestOf(overlappingGaps)),
    recoveryMs:
      endNs === undefined || stopNs === undefined
        ? null
        : latest([
            recovery(timeline, endNs, stopNs),
            ...fault.nodes.map((node) => untilServing(timeline.states.get(node) ?? [], endNs)),
          ]),
  };
}

/**
 * Returns the outage of a fault that stops every node, which no client of a running node can measure. It is the longest
 * time without any response between the start of the fault and the first response after its end.
 */
function totalOutage(
  { fault, startNs, endNs }: FaultRecord,
  events: readonly HistoryEvent[],
): Gap | undefined {
  const stopsAll = ['kill', 'pause'].includes(fault.kind) && fault.shape === 'all';
  if (!stopsAll || startNs === undefined || endNs === undefined) return undefined;
  let longest: Gap | undefined;
  let fromNs = startNs;
  const measure = (node: NodeName, toNs: number, open: boolean): void => {
    if (longest === undefined || toNs - fromNs > length(longest))
      longest = { node, fromNs, toNs, open };
    fromNs = toNs;
  };
  const first = firstWhere(events.length, (i) => (events[i] as HistoryEvent).time > startNs);
  for (let i = first; i < events.length; i++) {
    const event = events[i] as HistoryEvent;
    if (event.node === undefined || !isResponse(event.f, event)) continue;
    measure(event.node, event.time, false);
    if (fromNs > endNs) return longest;
  }
  const { node, time = 0 } = events.findLast((event) => event.node !== undefined) ?? {};
  if (node !== undefined) measure(node, Math.max(time, endNs), true);
  return longest;
}

/** Returns the period in which a fault keeps its nodes from running, if it does. */
function findSilence({
  fault,
  nodes,
  startNs,
  stopNs = Infinity,
}: FaultRecord): (Interval & Pick<FaultRecord, 'nodes'>)[] {
  const silences = KINDS[fault.kind].silences ?? getShapeSpec(fault)?.silences;
  return silences === true && startNs !== undefined
    ? [{ nodes, fromNs: startNs, toNs: stopNs }]
    : [];
}

/**
 * Finds the availability gaps of each node. A gap starts with the first invocation after a response and ends with the
 * next response.
 */
function findGaps(events: readonly HistoryEvent[]): Gap[] {
  const waitingSince = new Map<NodeName, number>();
  const gaps: Gap[] = [];
  for (const event of events) {
    const { node, type, time } = event;
    if (node === undefined) continue;
    const from = waitingSince.get(node);
    if (type === 'invoke') {
      if (from === undefined) waitingSince.set(node, time);
    } else if (isResponse(event.f, event) && from !== undefined) {
      gaps.push({ node, fromNs: from, toNs: time, open: false });
      waitingSince.delete(node);
    }
  }
  const end = events.at(-1)?.time ?? 0;
  for (const [node, from] of waitingSince) gaps.push({ node, fromNs: from, toNs: end, open: true });
  return gaps;
}

/**
 * Returns the time from `endNs` to the end of the last gap that was open between `endNs` and `stopNs`. A node that got
 * no request in that interval delayed no client. Returns null if a gap lasted to the end of the history.
 */
function recovery(
  { closedGaps, openGaps }: Timeline,
  endNs: number,
  stopNs: number,
): number | null {
  if (openGaps.some(({ fromNs }) => fromNs <= stopNs)) return null;
  const gaps = closedGaps.findOverlapping({ fromNs: endNs, toNs: stopNs });
  return ms(gaps.reduce((lastNs, { toNs }) => Math.max(lastNs, toNs), endNs) - endNs);
}

/**
 * Returns the time from `endNs` until the node reported that it is serving, or 0 if it never stopped or never reports a
 * state.
 */
function untilServing(states: readonly TimedChange[], endNs: number): number | null {
  const next = firstWhere(states.length, (i) => (states[i] as TimedChange).timeNs > endNs);
  if (next === 0 || isServing(states[next - 1] as TimedChange)) return 0;
  for (let i = next; i < states.length; i++) {
    const change = states[i] as TimedChange;
    if (isServing(change)) return ms(change.timeNs - endNs);
  }
  return null;
}

function isServing(change: TimedChange): boolean {
  return change.type === 'state' && change.state === 'serving';
}

function latest(times: readonly (number | null)[]): number | null {
  return times.includes(null) ? null : Math.max(...(times as readonly number[]));
}
