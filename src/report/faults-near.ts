/** Finds the faults that were active around an anomaly. */
import type { Anomaly } from '../checkers/verdict.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import { type FaultInterval, listFaultIntervals } from '../history/fault-intervals.ts';
import { asFaults } from '../history/jepsen-faults.ts';
import type { NodeName } from '../base/operation.ts';
import { formatFault } from '../nemesis/fault-text.ts';

/** A fault is reported with an anomaly if it was active during its evidence, or within this many nanoseconds of it. */
const NEAR_NS = 500e6;
/** A node may take long to recover, so the faults of the node that responded wrongly count as this many times nearer. */
const SAME_NODE_FACTOR = 20;
const MAX_FAULTS = 3;

/**
 * Describes up to three faults near the times of an anomaly's evidence (in nanoseconds). They are ranked by their
 * distance from the wrong `response`, and those that started after it come last. If an element was lost, they are ranked
 * by their distance from `lastSeenNs` instead, and those that were healed before it come last.
 */
export function faultsNear(
  history: History,
  times: readonly number[],
  response?: Pick<HistoryEvent, 'time' | 'node'>,
  lastSeenNs?: number,
): string[] {
  // Without timestamps, the distance between a fault and an operation is unknown.
  if (times.every((time) => time === 0)) return [];
  const firstNs = Math.min(...times);
  const lastNs = Math.max(...times);
  const { time = lastNs, node = '' } = response ?? {};
  const factor = ({ value: { nodes, links } }: FaultInterval): number =>
    (nodes.length > 0 ? nodes : links.flat()).includes(node) ? SAME_NODE_FACTOR : 1;
  const isNear = (span: FaultInterval): boolean =>
    span.fromNs <= lastNs + NEAR_NS &&
    (span.healedNs ?? Infinity) >= firstNs - NEAR_NS * factor(span);
  const distance = (span: FaultInterval): number =>
    span.fromNs > time
      ? Number.MAX_VALUE
      : (NEAR_NS + Math.max(0, time - (span.healedNs ?? time))) / factor(span);
  const distanceFromLoss = ({ fromNs, healedNs }: FaultInterval, seenNs: number): number =>
    (healedNs ?? Infinity) < seenNs - NEAR_NS ? Number.MAX_VALUE : Math.max(0, fromNs - seenNs);
  const rank = (span: FaultInterval): number =>
    lastSeenNs === undefined ? distance(span) : distanceFromLoss(span, lastSeenNs);
  const nemesis = asFaults(history.nemesis);
  const nodes = listNodes({ ...history, nemesis });
  return listFaultIntervals(nemesis)
    .filter(isNear)
    .toSorted((x, y) => rank(x) - rank(y))
    .slice(0, MAX_FAULTS)
    .map((span) => describeSpan(span, nodes));
}

/**
 * Returns the time at which a lost element was last known to exist: its last read on the node that lacks it, or else its
 * acknowledgment. The response that proves the loss may be a final read, which comes long after the cause.
 */
export function findLastSeenNs(
  { events }: History,
  { type, key, detail }: Anomaly,
  known: HistoryEvent | undefined,
  response: HistoryEvent | undefined,
): number | undefined {
  if (type !== 'lost' || known === undefined || response === undefined) return undefined;
  const lastRead = events.findLast(
    (event) =>
      event.type === 'ok' &&
      event.key === key &&
      event.node === response.node &&
      Array.isArray(event.value) &&
      event.value.includes(detail?.['element']),
  );
  return Math.max(known.time, lastRead?.time ?? 0);
}

function listNodes({ header, nemesis }: History): readonly NodeName[] {
  const { nodes } = header as { readonly nodes?: readonly NodeName[] };
  return nodes ?? [...new Set(nemesis.flatMap(({ value }) => value.links.flat()))];
}

function describeSpan(
  { kind, value, fromNs, toNs }: FaultInterval,
  allNodes: readonly NodeName[],
): string {
  const { nodes, links, shape = '', params = {}, atStep, maintenance } = value;
  const fault = { kind, shape, params, nodes, links, atStep, maintenance } as Parameters<
    typeof formatFault
  >[0];
  const endText = toNs === null ? 'ms on' : `to ${formatMs(toNs)} ms`;
  return `${formatFault(fault, allNodes)} from ${formatMs(fromNs)} ${endText}`;
}

/** Formats a time in nanoseconds as milliseconds with three decimals, to match the timeline of an anomaly. */
function formatMs(ns: number): string {
  return (ns / 1e6).toFixed(3);
}
