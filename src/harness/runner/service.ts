/**
 * How well clients were served while things broke: the longest gap, the gap that each fault made, and how soon after
 * each fault every node answered again. Computed from the history and, for nodes that no client asked, from what they
 * said of themselves: no client is connected to a node that was killed.
 */
import type { NodeName } from '../../base/operation.ts';
import { isResponse } from '../../base/outcomes.ts';
import { type FaultKind, KINDS, shapeOf } from '../nemesis/kinds.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { FaultRecord } from './nemesis-run.ts';
import type { TimedChange } from './node-changes.ts';

export interface Service {
  /** Longest time for which clients of a node that ran asked and got nothing, in ms. */
  readonly longestGapMs: number;
  readonly longestGapNode: NodeName | undefined;
  /** By fault id. */
  readonly faults: Readonly<Record<number, FaultService>>;
}

/** What clients saw of one fault. Faults that are on together share what clients saw. */
export interface FaultService {
  /** Longest availability gap at nodes that ran, among those that overlap with the fault, in ms. */
  readonly gapMs: number;
  /**
   * Time from its end until every node served again, in ms; null: that was not seen. A node serves when it answers
   * its clients; a node that the fault struck must also say that it serves.
   */
  readonly recoveryMs: number | null;
}

/** All faults of one kind together. */
export interface KindService {
  readonly kind: FaultKind;
  readonly begun: number;
  readonly bitten: number;
  /** Longest availability gap, in ms. */
  readonly gapMs: number;
  /** Times to recovery, in ms; null: none was seen. */
  readonly recoveryMedianMs: number | null;
  readonly recoveryWorstMs: number | null;
  /** Faults after which not every node had answered when the history ended. */
  readonly unrecovered: number;
}

/** A stretch in which a node's clients asked and nothing was answered, since the run began. */
interface Gap {
  readonly node: NodeName;
  readonly fromNs: number;
  readonly toNs: number;
  /** The history ended before an answer came. */
  readonly open: boolean;
}

/** `faults` have their measured times; `events` and `changes` are in order. */
export function measureService(
  events: readonly HistoryEvent[],
  faults: readonly FaultRecord[],
  changes: readonly TimedChange[],
): Service {
  const gaps = findGaps(events);
  const live = [
    ...gaps.filter((gap) => !faults.some((fault) => strikesProcess(fault, gap))),
    ...faults.flatMap((fault) => totalOutage(fault, events)),
  ];
  const longest = longestOf(live);
  return {
    longestGapMs: lengthMs(longest),
    longestGapNode: longest?.node,
    faults: Object.fromEntries(
      faults.flatMap((fault) =>
        fault.startNs === undefined ? [] : [[fault.fault.id, ofFault(fault, gaps, live, changes)]],
      ),
    ),
  };
}

/** By kind, in the order in which kinds were first begun. */
export function serviceByKind(
  faults: readonly FaultRecord[],
  service: Pick<Service, 'faults'>,
): KindService[] {
  const begun = faults.filter(({ startNs }) => startNs !== undefined);
  return [...Map.groupBy(begun, ({ fault }) => fault.kind)].map(([kind, own]) => {
    const seen = own.flatMap(({ fault }) => service.faults[fault.id] ?? []);
    const times = seen.flatMap(({ recoveryMs }) => recoveryMs ?? []).toSorted((a, b) => a - b);
    return {
      kind,
      begun: own.length,
      bitten: own.filter(({ bitten }) => bitten).length,
      gapMs: Math.max(0, ...seen.map(({ gapMs }) => gapMs)),
      recoveryMedianMs: times[Math.floor((times.length - 1) / 2)] ?? null,
      recoveryWorstMs: times.at(-1) ?? null,
      unrecovered: seen.length - times.length,
    };
  });
}

const length = (gap: Gap): number => gap.toNs - gap.fromNs;
const ms = (ns: number): number => Math.round(ns / 1e4) / 100;

const longestOf = (gaps: readonly Gap[]): Gap | undefined =>
  gaps.toSorted((a, b) => length(b) - length(a))[0];
const lengthMs = (gap: Gap | undefined): number => (gap === undefined ? 0 : ms(length(gap)));

function ofFault(
  fault: FaultRecord,
  gaps: readonly Gap[],
  live: readonly Gap[],
  changes: readonly TimedChange[],
): FaultService {
  const { startNs = 0, endNs, stopNs } = fault;
  const during = live.filter(
    (gap) => gap.toNs > startNs && gap.fromNs <= (stopNs ?? Number.POSITIVE_INFINITY),
  );
  return {
    gapMs: lengthMs(longestOf(during)),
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
 * If a fault stops every node, no client of a running node can measure the outage. It lasts from the start of the
 * fault until the first response after its end.
 */
function totalOutage(
  { fault, startNs, endNs }: FaultRecord,
  events: readonly HistoryEvent[],
): Gap[] {
  const stopsAll = ['kill', 'pause'].includes(fault.kind) && fault.shape === 'all';
  if (!stopsAll || startNs === undefined || endNs === undefined) return [];
  const response = events.find((event) => event.time > endNs && isResponse(event.f, event));
  const { node, time = 0 } = response ?? events.findLast((event) => event.node !== undefined) ?? {};
  if (node === undefined) return [];
  return [{ node, fromNs: startNs, toNs: Math.max(time, endNs), open: response === undefined }];
}

function strikesProcess({ fault, nodes, startNs, stopNs }: FaultRecord, gap: Gap): boolean {
  const silences = KINDS[fault.kind].silences ?? shapeOf(fault)?.silences;
  if (silences !== true || startNs === undefined) return false;
  return (
    nodes.includes(gap.node) &&
    startNs < gap.toNs &&
    (stopNs ?? Number.POSITIVE_INFINITY) > gap.fromNs
  );
}

/** A gap begins with the first invocation after an answer and ends with the next answer. */
function findGaps(events: readonly HistoryEvent[]): Gap[] {
  const asked = new Map<NodeName, number>();
  const gaps: Gap[] = [];
  for (const { node, type, time, observed } of events) {
    if (node === undefined) continue;
    const from = asked.get(node);
    if (type === 'invoke') {
      if (from === undefined) asked.set(node, time);
    } else if ((type === 'ok' || observed !== undefined) && from !== undefined) {
      gaps.push({ node, fromNs: from, toNs: time, open: false });
      asked.delete(node);
    }
  }
  const end = events.at(-1)?.time ?? 0;
  for (const [node, from] of asked) gaps.push({ node, fromNs: from, toNs: end, open: true });
  return gaps;
}

/**
 * Time from `endNs`, when the fault was told to end, until each node had answered: to the latest end of all gaps that
 * were open between then and `stopNs`. A node that nobody asked in that time kept nobody waiting. Null: a gap was
 * open to the end of the history.
 */
function recovery(gaps: readonly Gap[], endNs: number, stopNs: number): number | null {
  const waited = gaps.filter((gap) => gap.fromNs <= stopNs && (gap.open || gap.toNs > endNs));
  if (waited.some(({ open }) => open)) return null;
  return waited.length === 0 ? 0 : ms(Math.max(...waited.map((gap) => gap.toNs)) - endNs);
}

/** Time from `endNs` until the node said that it serves. 0: it never stopped saying so, or never says it. */
function untilServing(
  changes: readonly TimedChange[],
  node: NodeName,
  endNs: number,
): number | null {
  const states = changes.filter((change) => change.type === 'state' && change.node === node);
  const serves = (change: TimedChange): boolean =>
    change.type === 'state' && change.state === 'serving';
  const before = states.findLast(({ timeNs }) => timeNs <= endNs);
  if (!states.some(serves) || before === undefined || serves(before)) return 0;
  const again = states.find((change) => change.timeNs > endNs && serves(change));
  return again === undefined ? null : ms(again.timeNs - endNs);
}

function latest(times: readonly (number | null)[]): number | null {
  return times.includes(null) ? null : Math.max(...(times as readonly number[]));
}
