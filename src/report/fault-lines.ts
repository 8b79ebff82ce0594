/** Formats the faults of a history, so that every report shows the same interval for each. */
import type { NodeName } from '../base/operation.ts';
import type { History } from '../history/event.ts';
import { type FaultInterval, listFaultIntervals } from '../history/fault-intervals.ts';
import { asFaults } from '../history/jepsen-faults.ts';
import { formatFault } from '../nemesis/fault-text.ts';

export type FaultHistory = Pick<History, 'header' | 'nemesis'>;

export function listFaults({ nemesis }: FaultHistory): FaultInterval[] {
  return listFaultIntervals(asFaults(nemesis));
}

/** Returns a line for each fault. Its interval lasts from the injection until the healing began. */
export function describeFaults(history: FaultHistory, faults: readonly FaultInterval[]): string[] {
  const allNodes = listNodes(history);
  return faults.map(({ kind, value, fromNs, toNs }) => {
    const { nodes, links, shape = '', params = {}, atStep, maintenance } = value;
    const fault = { kind, shape, params, nodes, links, atStep, maintenance } as Parameters<
      typeof formatFault
    >[0];
    const endText = toNs === null ? 'ms on' : `to ${formatMs(toNs)} ms`;
    return `${formatFault(fault, allNodes)} from ${formatMs(fromNs)} ${endText}`;
  });
}

/** Formats a time in nanoseconds as milliseconds with three decimals, to match the timeline of an anomaly. */
export function formatMs(ns: number): string {
  return (ns / 1e6).toFixed(3);
}

function listNodes({ header, nemesis }: FaultHistory): readonly NodeName[] {
  const { nodes } = header as { readonly nodes?: readonly NodeName[] };
  return nodes ?? [...new Set(asFaults(nemesis).flatMap(({ value }) => value.links.flat()))];
}
