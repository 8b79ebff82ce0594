/** Measures the outages of the whole system, as opposed to those of one node, and checks `--max-outage`. */
import { duration, formatSeconds } from '../../../base/format.ts';
import { type Interval, IntervalIndex } from '../../../base/interval-index.ts';
import type { NodeName } from '../../../base/operation.ts';
import { isResponse } from '../../../base/outcomes.ts';
import type { Anomaly } from '../../../checkers/verdict.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import { isRolling } from '../../../nemesis/constraints.ts';
import type { Classify } from '../../clients/updates.ts';
import { NOT_SERVED, type Outage } from '../../requirements/required-service.ts';
import type { Plan } from '../../plan/plan.ts';
import { type FaultRecord, formatFaultRecord } from '../faults/fault-record.ts';
import {
  findWithheldPeriods,
  listClientNodes,
  listStopped,
  type TimedFault,
} from './withheld-majority.ts';

/** A period in which a fault keeps some nodes from serving, even in a correct system. */
interface Downtime extends Interval {
  readonly nodes: readonly NodeName[];
  /** Whether one more node is down. The record of a rolling fault does not say which one at what time. */
  readonly isRolling: boolean;
}

/** The longest time for which updates were waiting and none succeeded. */
export interface UpdateStall {
  readonly startMs: number;
  readonly lengthMs: number;
  /** The id of the fault that coincides with it best, if any does. */
  readonly fault: number | null;
}

/** A client retries within two seconds, even without a connection, so a longer gap between requests means that the load is idle. */
const MAX_RETRY_GAP_NS = 2.5e9;

type OutagePlan = Pick<
  Plan,
  'maxOutageMs' | 'failoverMs' | 'ops' | 'nodes' | 'services' | 'leaderOnly' | 'fixedLeader'
>;

/**
 * Returns the outage of which the most time counts. A time in which the clients were merely idle is no outage, and a time
 * in which hermes withheld a majority does not count.
 */
function measureLongestOutage(
  plan: OutagePlan,
  events: readonly HistoryEvent[],
  faults: readonly TimedFault[],
): Record<'fromNs' | 'outageMs' | 'countedMs' | 'withheldMs', number> {
  const { failoverMs = 0 } = plan;
  const withheld = new IntervalIndex(findWithheldPeriods(plan, events, faults, failoverMs * 1e6));
  const demand = new IntervalIndex(findDemand(plan, events, faults));
  const measure = (wait: Interval): number =>
    sumLengths(intersect(demand, wait)) -
    sumLengths(intersect(demand, wait).flatMap((part) => intersect(withheld, part)));
  const classify: Classifier = (invocation, completion) => ({
    waits: true,
    isServed: completion !== undefined && isResponse(invocation.f, completion),
  });
  const longest = findLongestWait(plan, events, faults, classify, measure);
  return {
    fromNs: longest.fromNs,
    outageMs: Math.round(measureLength(longest) / 1e6),
    countedMs: Math.round(measure(longest) / 1e6),
    withheldMs: Math.round(sumLengths(intersect(withheld, longest)) / 1e6),
  };
}

/** Returns the longest outage if at least `limitMs` of it count. */
export function findOutage(
  plan: OutagePlan,
  events: readonly HistoryEvent[],
  faults: readonly FaultRecord[],
  limitMs: number,
): Outage | undefined {
  if (!hasSilence(events, limitMs * 1e6)) return undefined;
  const { fromNs, outageMs, countedMs } = measureLongestOutage(plan, events, faults);
  if (countedMs < limitMs) return undefined;
  // The first request of the outage may already have been in flight when the fault started.
  const first = events.findIndex(({ type, time }) => type === 'invoke' && time === fromNs);
  const untilNs = pairEvents(events)[first]?.time ?? fromNs;
  const distance = ({ startNs = 0 }: FaultRecord): number => Math.abs(startNs - fromNs);
  const [nearest] = faults
    .filter(({ startNs = Infinity }) => startNs <= untilNs)
    .toSorted((a, b) => distance(a) - distance(b));
  return { fromNs, lengthMs: outageMs, fault: nearest && formatFaultRecord(nearest, plan.nodes) };
}

/** Returns whether no response arrived for this long. Few runs have such a gap, and only those need the costlier measurement. */
function hasSilence(events: readonly HistoryEvent[], ns: number): boolean {
  let servedNs = 0;
  for (const event of events) {
    if (event.time - servedNs >= ns) return true;
    if (isResponse(event.f, event)) servedNs = event.time;
  }
  return false;
}

/** Returns an anomaly if an outage reached `--max-outage`. The user's limit also applies to a system without failover. */
export function findLongOutage(
  { fixedLeader: _, ...plan }: OutagePlan,
  events: readonly HistoryEvent[],
  faults: readonly TimedFault[],
): Anomaly | undefined {
  const { maxOutageMs, failoverMs = 0 } = plan;
  if (maxOutageMs === undefined) return undefined;
  const { fromNs, outageMs, countedMs, withheldMs } = measureLongestOutage(plan, events, faults);
  if (countedMs < maxOutageMs) return undefined;
  const excludedMs = outageMs - countedMs;
  const idleMs = excludedMs - withheldMs;
  const reasons = [
    withheldMs > 0 &&
      `${duration(withheldMs)} in which hermes withheld a majority or had done so within one failover (${duration(failoverMs)})`,
    // Rounding alone may leave a millisecond.
    idleMs > 1 && `${duration(idleMs)} in which the majority had no requests`,
  ].filter(Boolean);
  const exclusion =
    reasons.length > 0
      ? `Of this, ${duration(countedMs)} count, which excludes ${reasons.join(', and ')}.`
      : 'No time is excluded, because hermes left a majority running and connected.';
  const why = `${NOT_SERVED} for ${duration(outageMs)}, beginning ${formatSeconds(fromNs, 1)} into the run. ${exclusion} --max-outage is ${duration(maxOutageMs)}.`;
  return { type: 'outage', why, operations: [], detail: { outageMs, excludedMs, fromNs } };
}

/** Reads and mismatches may be served locally while every update is blocked, so they do not end a stall. */
export function findUpdateStall(
  plan: Pick<Plan, 'ops' | 'nodes' | 'leaderOnly'>,
  events: readonly HistoryEvent[],
  faults: readonly TimedFault[],
  classify: Classify,
): UpdateStall | undefined {
  const { fromNs, toNs } = findLongestWait(plan, events, faults, (invocation, completion) => {
    const isServed = completion !== undefined && classify(completion) === 'update';
    const hasResponse = completion !== undefined && isResponse(invocation.f, completion);
    return { waits: isServed || (classify(invocation) !== 'read' && !hasResponse), isServed };
  });
  if (toNs === fromNs) return undefined;
  // The overlap is relative to both periods, because a fault that lasts for the whole run overlaps every stall.
  const measureMatch = ({ startNs = Infinity, stopNs = toNs }: TimedFault): number =>
    (Math.min(toNs, stopNs) - Math.max(fromNs, startNs)) /
    (Math.max(toNs, stopNs) - Math.min(fromNs, startNs));
  const [cause] = faults
    .filter((fault) => measureMatch(fault) > 0)
    .toSorted((a, b) => measureMatch(b) - measureMatch(a));
  return {
    startMs: Math.round(fromNs / 1e6),
    lengthMs: Math.round((toNs - fromNs) / 1e6),
    fault: cause?.fault.id ?? null,
  };
}

/** Says whether an operation starts a wait when it is invoked, and whether its completion ends one. */
type Classifier = (
  invocation: HistoryEvent,
  completion: HistoryEvent | undefined,
) => { readonly waits: boolean; readonly isServed: boolean };

function measureLength({ fromNs, toNs }: Interval): number {
  return toNs - fromNs;
}

function sumLengths(intervals: readonly Interval[]): number {
  return intervals.reduce((ns, interval) => ns + measureLength(interval), 0);
}

function intersect(index: IntervalIndex<Interval>, period: Interval): Interval[] {
  return index.findOverlapping(period).map(({ fromNs, toNs }) => ({
    fromNs: Math.max(fromNs, period.fromNs),
    toNs: Math.min(toNs, period.toNs),
  }));
}

/** Returns the disjoint periods in which clients were sending requests to nodes that could be expected to serve them. */
function findDemand(
  plan: Pick<Plan, 'nodes' | 'leaderOnly'>,
  events: readonly HistoryEvent[],
  faults: readonly TimedFault[],
): Interval[] {
  const refusals = findRefusals(plan, events, faults);
  const downtimes = indexDowntimes(faults, plan.nodes);
  const partners = pairEvents(events);
  const periods: { fromNs: number; toNs: number }[] = [];
  for (const [i, event] of events.entries()) {
    const { type, time: fromNs, node = '' } = event;
    if (type !== 'invoke' || refusals.has(event)) continue;
    const request = { fromNs, toNs: partners[i]?.time ?? Infinity };
    const down = downtimes.findOverlapping(request).find(({ nodes }) => nodes.includes(node));
    const toNs = down?.fromNs ?? request.toNs;
    if (toNs < fromNs) continue;
    const last = periods.at(-1);
    if (last === undefined || fromNs - last.toNs > MAX_RETRY_GAP_NS) periods.push({ fromNs, toNs });
    else last.toNs = Math.max(last.toNs, toNs);
  }
  return periods;
}

function findLongestWait(
  plan: Pick<Plan, 'ops' | 'nodes' | 'leaderOnly'>,
  events: readonly HistoryEvent[],
  faults: readonly TimedFault[],
  classify: Classifier,
  measure: (wait: Interval) => number = measureLength,
): Interval {
  const { ops, nodes } = plan;
  const refusals = findRefusals(plan, events, faults);
  const clientNodes = listClientNodes(events);
  const downtimes = indexDowntimes(faults, nodes);
  const stopsAll = (fault: TimedFault): boolean =>
    clientNodes.length > 0 && clientNodes.every((node) => listStopped(fault).includes(node));
  const stops = new IntervalIndex(
    faults
      .filter(stopsAll)
      .map(({ startNs = -1, endNs = Infinity }) => ({ fromNs: startNs, toNs: endNs })),
  );
  const partners = pairEvents(events);
  /** For each node, the time until which the requests that it has received so far are waiting. */
  const waitsUntilNs = new Map<NodeName | undefined, number>();
  let longest: Interval = { fromNs: 0, toNs: 0 };
  let longestNs = 0;
  let invoked = 0;
  let servedNs = 0;
  let fromNs: number | undefined;
  for (const [i, event] of events.entries()) {
    const { type, time, node } = event;
    const partner = partners[i];
    const request = { fromNs: time, toNs: partner?.time ?? Infinity };
    const waits = type === 'invoke' && !refusals.has(event) && classify(event, partner).waits;
    if (waits) waitsUntilNs.set(node, Math.max(waitsUntilNs.get(node) ?? 0, request.toNs));
    if (waits && fromNs === undefined) {
      const isUnserved = (other: NodeName): boolean =>
        other === node || (waitsUntilNs.get(other) ?? 0) > servedNs;
      // A client cannot invoke anything while its node is down, so a fault that stops them all also starts a wait.
      const stop = stops
        .findOverlapping({ fromNs: servedNs, toNs: time })
        .find((each) => each.fromNs >= servedNs && each.toNs <= time);
      if (stop !== undefined && invoked < ops) fromNs = stop.fromNs;
      else if (!isLocalFailure(request, downtimes, clientNodes, isUnserved)) fromNs = time;
    }
    if (type === 'invoke') invoked++;
    const isServed = type !== 'invoke' && classify(partner ?? event, event).isServed;
    if (!isServed && i < events.length - 1) continue;
    if (fromNs !== undefined && time - fromNs > longestNs) {
      const wait = { fromNs, toNs: time };
      const lengthNs = measure(wait);
      if (lengthNs > longestNs) [longest, longestNs] = [wait, lengthNs];
    }
    fromNs = undefined;
    servedNs = time;
  }
  return longest;
}

/**
 * Returns the events of the requests that a follower did not serve, if only the leader serves. Those are no sign of an
 * outage, unless a fault has stopped or cut off the node that served last.
 */
export function findRefusals(
  { nodes, leaderOnly }: Pick<Plan, 'nodes' | 'leaderOnly'>,
  events: readonly HistoryEvent[],
  faults: readonly TimedFault[],
): Set<HistoryEvent> {
  const refusals = new Set<HistoryEvent>();
  if (leaderOnly !== true) return refusals;
  const downtimes = indexDowntimes(faults, nodes);
  const isDown = (node: NodeName, time: number): boolean =>
    downtimes
      .findOverlapping({ fromNs: time, toNs: time })
      .some((each) => each.nodes.includes(node));
  const partners = pairEvents(events);
  let leader: NodeName | undefined;
  for (const [i, event] of events.entries()) {
    const { f, type, node, time } = event;
    if (isResponse(f, event)) leader = node;
    if (type !== 'invoke' || leader === undefined || leader === node) continue;
    const completion = partners[i] ?? event;
    if (!isResponse(f, completion) && !isDown(leader, time)) refusals.add(event).add(completion);
  }
  return refusals;
}

/** Returns the completion of each invocation, and the invocation of each completion. */
function pairEvents(events: readonly HistoryEvent[]): (HistoryEvent | undefined)[] {
  const partners = Array.from<HistoryEvent | undefined>({ length: events.length });
  const open = new Map<HistoryEvent['process'], number>();
  for (const [i, event] of events.entries()) {
    const invoked = open.get(event.process);
    if (event.type === 'invoke') open.set(event.process, i);
    else if (invoked !== undefined) {
      partners[invoked] = event;
      partners[i] = events[invoked];
    }
  }
  return partners;
}

/** Requests to nodes that are down say nothing about the other nodes, whose clients may merely be idle. */
function isLocalFailure(
  request: Interval,
  downtimes: IntervalIndex<Downtime>,
  clientNodes: readonly NodeName[],
  isUnserved: (node: NodeName) => boolean,
): boolean {
  const active = downtimes.findOverlapping(request);
  const up = clientNodes.filter((node) => !active.some(({ nodes }) => nodes.includes(node)));
  const excused = active.filter((downtime) => downtime.isRolling).length;
  return up.length > excused && up.filter(isUnserved).length <= excused;
}

function indexDowntimes(
  faults: readonly TimedFault[],
  nodes: readonly NodeName[],
): IntervalIndex<Downtime> {
  return new IntervalIndex(faults.flatMap((fault) => findDowntime(fault, nodes)));
}

/** The nodes that are down are those that the fault stops, or that it cuts off from every majority. */
function findDowntime(record: TimedFault, allNodes: readonly NodeName[]): Downtime[] {
  const { fault, links, startNs, stopNs = Infinity } = record;
  if (startNs === undefined) return [];
  const isCutOff = (node: NodeName): boolean => {
    const peers = new Set(links.filter((link) => link.includes(node)).flat());
    return fault.kind === 'partition' && peers.size - 1 >= allNodes.length / 2;
  };
  const stopped = listStopped(record);
  const nodes = stopped.length > 0 ? stopped : allNodes.filter(isCutOff);
  return [{ fromNs: startNs, toNs: stopNs, nodes, isRolling: isRolling(fault) }];
}
