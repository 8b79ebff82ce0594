/** Finds the faults that were active around an anomaly. */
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
 * distance from the wrong `response`, and those that started after it come last.
 */
export function faultsNear(
  history: History,
  times: readonly number[],
  response?: Pick<HistoryEvent, 'time' | 'node'>,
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
  const nemesis = asFaults(history.nemesis);
  const nodes = listNodes({ ...history, nemesis });
  return listFaultIntervals(nemesis)
    .filter(isNear)
    .toSorted((x, y) => distance(x) - distance(y))
    .slice(0, MAX_FAULTS)
    .map((span) => describeSpan(span, nodes));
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
