/** Finds the faults that were active around an anomaly. */
import type { Interval } from '../base/interval-index.ts';
import { type Call, isDefinite, isOk } from '../checkers/calls.ts';
import { isRead } from '../checkers/linearizable-updates.ts';
import type { Anomaly } from '../checkers/verdict.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import type { FaultInterval } from '../history/fault-intervals.ts';
import { callsByKey } from '../checkers/pair-calls.ts';
import { findStandingFaults } from '../nemesis/standing-faults.ts';
import { describeFaults, type FaultHistory, listFaults } from './fault-lines.ts';

type Events = Pick<History, 'events'>;

/** A fault is reported with an anomaly if it was active during its evidence, or within this many nanoseconds of it. */
const NEAR_NS = 500e6;
/** A node may take long to recover, so the faults of the node that responded wrongly count as this many times nearer. */
const SAME_NODE_FACTOR = 20;
const MAX_FAULTS = 3;
const NETWORK_KINDS: ReadonlySet<string> = new Set(['link', 'messages']);

/** The period in which an anomaly probably arose. */
interface Onset extends Interval {
  /** Whether data was lost. Any later response then reveals it, so the time of that response means nothing. */
  readonly isLoss: boolean;
}

/** Returns the operations that an anomaly cites, in invocation order. */
export function listEvidence(
  { events }: Events,
  { key, operations, optional = [] }: Anomaly,
): Call[] {
  if (operations.length === 0) return [];
  const cited = new Set([...operations, ...optional]);
  return callsByKey(events.filter((event) => key === undefined || event.key === key))
    .flatMap(({ calls }) => calls)
    .filter(({ invoke }) => cited.has(invoke.index));
}

/** Describes the faults near an anomaly. */
export function faultsNearAnomaly(
  history: FaultHistory & Events,
  anomaly: Anomaly,
  evidence: readonly Call[] = listEvidence(history, anomaly),
): string[] {
  if (anomaly.type === 'divergent') {
    // The replicas differ in the value of the last update.
    const update = history.events.findLast(
      (event) => event.key === anomaly.key && event.type === 'ok' && !isRead(event),
    );
    return update === undefined ? [] : faultsNear(history, [update.time], update);
  }
  const { node, timeNs } = anomaly.detail ?? {};
  if (typeof timeNs === 'number')
    return faultsNear(history, [timeNs], { time: timeNs, node: String(node) });
  const times = evidence.flatMap(({ invoke, end = invoke }) => [invoke.time, end.time]);
  const culprit = evidence.find(({ invoke }) => invoke.index === anomaly.operations.at(-1));
  if (culprit === undefined) return faultsNear(history, times);
  const response = { ...culprit.invoke, ...culprit.end };
  const onset = findOnset(history, anomaly, evidence, culprit);
  const conflicting = evidence.filter(
    (call) => isDefinite(call) && anomaly.operations.includes(call.invoke.index),
  );
  return faultsNear(history, times, response, onset, conflicting);
}

/** Describes the last fault that began on a node before a time, provided that it is near, or else the last on any node. */
export function describeLastFault(
  history: FaultHistory,
  timeNs: number,
  node: string,
): string | undefined {
  const before = listFaults(history).filter(({ fromNs }) => fromNs <= timeNs);
  const isOwn = (span: FaultInterval): boolean =>
    affects(span, node) &&
    measureGap(span, { fromNs: timeNs, toNs: timeNs }) <= NEAR_NS * SAME_NODE_FACTOR;
  const last = before.findLast(isOwn) ?? before.at(-1);
  return last && describeFaults(history, [last])[0];
}

/**
 * Describes up to three faults near the times of an anomaly's evidence (in nanoseconds). The wrong `response` may come long
 * after its cause, so the list alternates between the faults that are nearest to the `onset` and to the response. The last
 * place goes to a fault under which the evidence began, because its first update may already have been wrong. Standing faults
 * are near everything, and come last. The other faults that were active on the node of a `conflicting` operation are
 * added, and all are listed in the order of time.
 */
export function faultsNear(
  history: FaultHistory,
  times: readonly number[],
  response?: Pick<HistoryEvent, 'time' | 'node'>,
  onset?: Onset,
  conflicting: readonly Call[] = [],
): string[] {
  // Without timestamps, the distance between a fault and an operation is unknown.
  if (times.every((time) => time === 0)) return [];
  const firstNs = Math.min(...times);
  const lastNs = Math.max(...times);
  const { time = lastNs, node = '' } = response ?? {};
  const factor = (span: FaultInterval): number => (affects(span, node) ? SAME_NODE_FACTOR : 1);
  const isNear = (span: FaultInterval): boolean =>
    span.fromNs <= lastNs + NEAR_NS &&
    (span.healedNs ?? Infinity) >= firstNs - NEAR_NS * factor(span);
  const spans = listFaults(history);
  const standing = findStanding(spans);
  const near = spans.filter(isNear);
  const candidates = near.filter((span) => span.fromNs <= time && !standing.has(span));
  const byResponse = sortBy(
    candidates,
    (span) => (NEAR_NS + measureGap(span, { fromNs: time, toNs: time })) / factor(span),
  );
  const byOnset = onset ? sortByOnset(candidates, onset) : byResponse;
  const alternating = byOnset.flatMap((span, i) => [span, byResponse[i] as FaultInterval]);
  const nearest = [...new Set(onset?.isLoss ? byOnset : alternating)];
  const atStart = candidates.filter(
    ({ fromNs, healedNs }) => fromNs <= firstNs && firstNs < (healedNs ?? Infinity),
  );
  const later = near.filter((span) => !standing.has(span));
  const ranked = new Set([...nearest.toSpliced(MAX_FAULTS - 1, 0, ...atStart), ...later, ...near]);
  const active = spans.filter((span) => conflicting.some((call) => isActiveOn(span, call)));
  // A standing fault of the network is active on nearly every operation, so one suffices, and only if there is no other.
  const specific = active.filter((span) => !standing.has(span) || !NETWORK_KINDS.has(span.kind));
  const required = specific.length > 0 ? specific : active.slice(0, 1);
  const shown = new Set([...[...ranked].slice(0, MAX_FAULTS), ...required]);
  return describeFaults(
    history,
    sortBy([...shown], ({ fromNs }) => fromNs),
  );
}

export function affects({ value: { nodes, links } }: FaultInterval, node: string): boolean {
  return (nodes.length > 0 ? nodes : links.flat()).includes(node);
}

function isActiveOn(span: FaultInterval, { invoke, end = invoke }: Call): boolean {
  const period = { fromNs: invoke.time, toNs: end.time };
  const node = invoke.node ?? '';
  // A partition names only the nodes that it cuts off, but one that begins during an operation may end it on the other side too.
  const interrupts = span.fromNs > invoke.time && span.value.links.flat().includes(node);
  return (interrupts || affects(span, node)) && measureGap(span, period) === 0;
}

function findStanding(spans: readonly FaultInterval[]): Set<FaultInterval> {
  const closed = spans.map((span) => ({ ...span, toNs: span.toNs ?? Infinity, span }));
  return new Set(Array.from(findStandingFaults(closed), ({ span }) => span));
}

/** A fault that was healed well before the data was last seen is unlikely to have caused its loss. */
function sortByOnset(spans: readonly FaultInterval[], onset: Onset): FaultInterval[] {
  const isTooEarly = ({ healedNs }: FaultInterval): boolean =>
    onset.isLoss && (healedNs ?? Infinity) < onset.fromNs - NEAR_NS;
  const byGap = sortBy(spans, (span) => measureGap(span, onset));
  return sortBy(byGap, (span) => Number(isTooEarly(span)));
}

function sortBy<T>(items: readonly T[], rank: (item: T) => number): T[] {
  return items.toSorted((x, y) => rank(x) - rank(y));
}

/** Returns the time between a fault and a period, or 0 if they overlap. */
function measureGap({ fromNs, healedNs }: FaultInterval, period: Interval): number {
  return Math.max(0, fromNs - period.toNs, period.fromNs - (healedNs ?? Infinity));
}

/** Returns the time at which lost data was last seen, or else the period of the last operation that the culprit missed. */
function findOnset(
  history: Events,
  anomaly: Anomaly,
  evidence: readonly Call[],
  culprit: Call,
): Onset | undefined {
  const seenNs =
    anomaly.type === 'lost'
      ? findLastSeenNs(history, anomaly, evidence[0] as Call, culprit)
      : anomaly.detail?.['lastSeenNs'];
  if (typeof seenNs === 'number') return { fromNs: seenNs, toNs: seenNs, isLoss: true };
  const earlier = evidence.filter((call) => isOk(call) && call.ret < culprit.call);
  const missed = sortBy(earlier, ({ ret }) => ret).at(-1);
  return missed?.end && { fromNs: missed.invoke.time, toNs: missed.end.time, isLoss: false };
}

/** Returns the time of a lost element's last read on the node that lacks it, or else that of its acknowledgment. */
function findLastSeenNs(
  { events }: Events,
  { key, detail }: Anomaly,
  known: Call,
  culprit: Call,
): number | undefined {
  const lastRead = events.findLast(
    (event) =>
      event.type === 'ok' &&
      event.key === key &&
      event.node === culprit.invoke.node &&
      Array.isArray(event.value) &&
      event.value.includes(detail?.['element']),
  );
  return known.end && Math.max(known.end.time, lastRead?.time ?? 0);
}
