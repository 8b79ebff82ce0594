/**
 * Measures availability during faults: the longest outage (gap) overall, the outage during each fault, and the time to
 * recover from it. It uses the history and, because no client is connected to a killed node, the nodes' reported
 * states.
 */
import type { NodeName } from '../../base/operation.ts';
import { isResponse } from '../../base/outcomes.ts';
import { nameKind } from '../../nemesis/fault.ts';
import { KINDS, getShapeSpec } from '../../nemesis/kinds.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { FaultRecord } from './fault-record.ts';
import type { TimedChange } from './node-changes.ts';

export interface Availability {
  /** The longest time for which the clients of a running node got no response. */
  readonly longestGapMs: number;
  readonly longestGapNode: NodeName | undefined;
  /** The measurements by fault id. */
  readonly faults: Readonly<Record<number, FaultAvailability>>;
}

/** The availability during one fault. Overlapping faults share their measurements. */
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
interface Gap {
  readonly node: NodeName;
  readonly fromNs: number;
  readonly toNs: number;
  /** Whether the history ended before a response arrived. */
  readonly open: boolean;
}

/** Measures the availability of a run. `events` and `changes` must be in time order. */
export function measureAvailability(
  events: readonly HistoryEvent[],
  faults: readonly FaultRecord[],
  changes: readonly TimedChange[],
): Availability {
  const gaps = findGaps(events);
  const liveGaps = [
    ...gaps.filter((gap) => !faults.some((fault) => stopsProcess(fault, gap))),
    ...faults.flatMap((fault) => totalOutage(fault, events) ?? []),
  ];
  const longest = longestOf(liveGaps);
  return {
    longestGapMs: lengthMs(longest),
    longestGapNode: longest?.node,
    faults: Object.fromEntries(
      faults.flatMap((fault) =>
        fault.startNs === undefined
          ? []
          : [[fault.fault.id, measureFault(fault, gaps, liveGaps, changes)]],
      ),
    ),
  };
}

/** Aggregates the availability measurements by kind of fault, in the order in which the kinds first started. */
export function availabilityByKind(
  faults: readonly FaultRecord[],
  service: Pick<Availability, 'faults'>,
): KindAvailability[] {
  const startedFaults = faults.filter(({ startNs }) => startNs !== undefined);
  return [...Map.groupBy(startedFaults, ({ fault }) => nameKind(fault))].map(([kind, records]) => {
    const measurements = records.flatMap(({ fault }) => service.faults[fault.id] ?? []);
    const times = measurements
      .flatMap(({ recoveryMs }) => recoveryMs ?? [])
      .toSorted((a, b) => a - b);
    return {
      kind,
      begun: records.length,
      bitten: records.filter(({ bitten }) => bitten).length,
      gapMs: Math.max(0, ...measurements.map(({ gapMs }) => gapMs)),
      recoveryMedianMs: times[Math.floor((times.length - 1) / 2)] ?? null,
      recoveryWorstMs: times.at(-1) ?? null,
      unrecovered: measurements.length - times.length,
    };
  });
}

const length = (gap: Gap): number => gap.toNs - gap.fromNs;
const ms = (ns: number): number => Math.round(ns / 1e4) / 100;

const longestOf = (gaps: readonly Gap[]): Gap | undefined =>
  gaps.toSorted((a, b) => length(b) - length(a))[0];
const lengthMs = (gap: Gap | undefined): number => (gap === undefined ? 0 : ms(length(gap)));

function measureFault(
  fault: FaultRecord,
  gaps: readonly Gap[],
  liveGaps: readonly Gap[],
  changes: readonly TimedChange[],
): FaultAvailability {
  const { startNs = 0, endNs, stopNs } = fault;
  const overlappingGaps = liveGaps.filter(
    (gap) => gap.toNs > startNs && gap.fromNs <= (stopNs ?? Number.POSITIVE_INFINITY),
  );
  return {
    gapMs: lengthMs(longestOf(overlappingGaps)),
    recoveryMs:
      endNs === undefined || stopNs === undefined
        ? null
        : latest([
            recovery(gaps, endNs, stopNs),
            ...fault.nodes.map((node) => untilServing(changes, node, endNs)),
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
  for (const event of events) {
    if (event.time <= startNs || event.node === undefined || !isResponse(event.f, event)) continue;
    measure(event.node, event.time, false);
    if (fromNs > endNs) return longest;
  }
  const { node, time = 0 } = events.findLast((event) => event.node !== undefined) ?? {};
  if (node !== undefined) measure(node, Math.max(time, endNs), true);
  return longest;
}

function stopsProcess({ fault, nodes, startNs, stopNs }: FaultRecord, gap: Gap): boolean {
  const silences = KINDS[fault.kind].silences ?? getShapeSpec(fault)?.silences;
  if (silences !== true || startNs === undefined) return false;
  return (
    nodes.includes(gap.node) &&
    startNs < gap.toNs &&
    (stopNs ?? Number.POSITIVE_INFINITY) > gap.fromNs
  );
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
function recovery(gaps: readonly Gap[], endNs: number, stopNs: number): number | null {
  const recoveryGaps = gaps.filter((gap) => gap.fromNs <= stopNs && (gap.open || gap.toNs > endNs));
  if (recoveryGaps.some(({ open }) => open)) return null;
  return recoveryGaps.length === 0
    ? 0
    : ms(Math.max(...recoveryGaps.map((gap) => gap.toNs)) - endNs);
}

/**
 * Returns the time from `endNs` until the node reported that it is serving, or 0 if it never stopped or never reports a
 * state.
 */
function untilServing(
  changes: readonly TimedChange[],
  node: NodeName,
  endNs: number,
): number | null {
  const states = changes.filter((change) => change.type === 'state' && change.node === node);
  const serves = (change: TimedChange): boolean =>
    change.type === 'state' && change.state === 'serving';
  const stateAtEnd = states.findLast(({ timeNs }) => timeNs <= endNs);
  if (!states.some(serves) || stateAtEnd === undefined || serves(stateAtEnd)) return 0;
  const recovered = states.find((change) => change.timeNs > endNs && serves(change));
  return recovered === undefined ? null : ms(recovered.timeNs - endNs);
}

function latest(times: readonly (number | null)[]): number | null {
  return times.includes(null) ? null : Math.max(...(times as readonly number[]));
}
