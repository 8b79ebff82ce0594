/**
 * Extracts the chart data of a run from `history.jsonl` and `events.jsonl`: total and per-node throughput, faults,
 * views and outages.
 */
import { listFaultIntervals } from '../../history/fault-intervals.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Link } from '../../nemesis/fault.ts';
import { formatFault } from '../../nemesis/fault-text.ts';
import type { History, NemesisEvent } from '../../history/event.ts';
import type { Interval } from '../../base/interval-index.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { findStandingFaults } from '../../nemesis/standing-faults.ts';
import { findAnomalySpan } from './anomaly-span.ts';
import { roundDown } from './axis.ts';

/** A line of `events.jsonl`. */
export type Sample = Readonly<Record<string, unknown>>;

export interface RunSeries {
  readonly nodes: readonly NodeName[];
  /** The time at which the workload had finished and its faults were healed. */
  readonly loadEndNs: number;
  /** The end of the chart. It includes the final phases only if they have faults or the anomaly. */
  readonly endNs: number;
  /** The length of each interval over which throughput is averaged. */
  readonly stepNs: number;
  /** The completed operations per second in each interval. */
  readonly total: readonly number[];
  readonly byNode: ReadonlyMap<NodeName, readonly number[]>;
  readonly faults: readonly FaultSpan[];
  readonly views: readonly ViewChange[];
  readonly outages: readonly Outage[];
  readonly anomaly: Interval | undefined;
}

export interface FaultSpan {
  readonly id: number;
  readonly kind: string;
  /** The kind, or the name of a custom fault. */
  readonly name: string;
  readonly shape: string;
  readonly nodes: readonly NodeName[];
  readonly isStanding: boolean;
  /** A description such as `kill one {n3}`. */
  readonly text: string;
  readonly fromNs: number;
  readonly toNs: number;
  /** The time at which the healing, which starts at `toNs`, was complete. */
  readonly healedNs: number;
  /** The counters of the fault's effects, or undefined if it never ended. */
  readonly counters: Readonly<Record<string, number>> | undefined;
  /** Whether the fault took effect, or undefined if the history does not record that. */
  readonly tookEffect: boolean | undefined;
}

/** The time at which a view was first reported by any node. */
export interface ViewChange {
  readonly atNs: number;
  readonly epoch: number;
}

/** A period in which a node reported that it was not serving, or did not respond. */
export interface Outage {
  readonly node: NodeName;
  readonly state: string;
  readonly fromNs: number;
  readonly toNs: number;
}

const STEP_NS = 100e6;
/** The maximum number of intervals, and the number to aim for in a short run. */
const MAX_STEPS = 900;
const MIN_STEPS = 30;

/** Builds the chart data. `samples` must be sorted by time. */
export function runSeries(
  history: Pick<History, 'header' | 'events' | 'nemesis'>,
  samples: readonly Sample[],
  anomalies: readonly Anomaly[] = [],
): RunSeries {
  const nodes = listNodes(history);
  const anomaly = findAnomalySpan(anomalies, history.events, samples);
  const loadEndNs = findLoadEnd(history, samples);
  const lastStart = history.nemesis.findLast(({ f }) => f.startsWith('start '));
  const partitionsEndNs = (lastStart?.time ?? 0) > loadEndNs ? history.nemesis.at(-1)?.time : 0;
  const endNs = Math.max(loadEndNs, partitionsEndNs ?? 0, anomaly?.toNs ?? 0);
  const responses = history.events.filter(
    ({ type, observed, time }) =>
      time < endNs && (type === 'ok' || (type === 'fail' && observed !== undefined)),
  );
  const stepNs = chooseStep(endNs, responses.length);
  const steps = Math.max(1, Math.ceil(endNs / stepNs));
  const rate = (node?: NodeName): number[] => {
    const counts = Array.from({ length: steps }, () => 0);
    for (const response of responses) {
      const step = Math.floor(response.time / stepNs);
      if (node === undefined || response.node === node) counts[step] = (counts[step] ?? 0) + 1;
    }
    return counts.map((count) => (count * 1e9) / stepNs);
  };
  return {
    nodes,
    loadEndNs,
    endNs,
    stepNs,
    total: rate(),
    byNode: new Map(nodes.map((node) => [node, rate(node)])),
    faults: faultSpans(history.nemesis, nodes, endNs),
    views: viewChanges(samples, endNs),
    outages: nodes.flatMap((node) => findOutages(node, samples, endNs)),
    anomaly,
  };
}

/**
 * Chooses the interval length: a multiple of 0.1 s, or for a short run a round value that gives each interval a few
 * responses.
 */
function chooseStep(endNs: number, responses: number): number {
  if (endNs >= MIN_STEPS * STEP_NS) return STEP_NS * Math.ceil(endNs / STEP_NS / MAX_STEPS);
  const steps = Math.min(MIN_STEPS, Math.max(4, responses / 8));
  return Math.max(1, roundDown(endNs / steps));
}

function listNodes({ header, events }: Pick<History, 'header' | 'events'>): readonly NodeName[] {
  const headerNodes = header['nodes'];
  if (Array.isArray(headerNodes)) return headerNodes.map(String);
  return [...new Set(events.flatMap(({ node }) => node ?? []))].toSorted();
}

function findLoadEnd({ events }: Pick<History, 'events'>, samples: readonly Sample[]): number {
  const rejoinSample = samples.find(({ type, phase }) => type === 'phase' && phase === 'rejoining');
  return Math.max(sampleTime(rejoinSample) ?? events.at(-1)?.time ?? 0, 1);
}

function sampleTime(sample: Sample | undefined): number | undefined {
  const time = sample?.['time'];
  return typeof time === 'number' ? time : undefined;
}

function faultSpans(
  nemesis: readonly NemesisEvent[],
  nodes: readonly NodeName[],
  endNs: number,
): FaultSpan[] {
  const spans = listFaultIntervals(nemesis).map(({ kind, value, fromNs, toNs, healedNs }) => ({
    id: value.id,
    kind,
    name: kind === 'custom' ? readShape(value) : kind,
    shape: readShape(value),
    nodes: value.nodes,
    text: describeFault(kind, value, nodes),
    fromNs,
    toNs: toNs ?? endNs,
    healedNs: healedNs ?? endNs,
    counters: value.counters,
    tookEffect: typeof value['bitten'] === 'boolean' ? value['bitten'] : undefined,
  }));
  const standing = findStandingFaults(spans);
  return spans.map((span) => ({ ...span, isStanding: standing.has(span) }));
}

function readShape({ shape }: NemesisEvent['value']): string {
  return typeof shape === 'string' ? shape : '';
}

function describeFault(
  kind: string,
  value: NemesisEvent['value'],
  nodes: readonly NodeName[],
): string {
  const { params } = value as { params?: Record<string, number> };
  return formatFault(
    {
      ...value,
      kind: kind as Parameters<typeof formatFault>[0]['kind'],
      shape: readShape(value),
      nodes: value.nodes,
      links: value.links as readonly Link[],
      params: params ?? {},
    },
    nodes,
  );
}

function viewChanges(samples: readonly Sample[], endNs: number): ViewChange[] {
  const seen = new Set<unknown>();
  return samples.flatMap((sample) => {
    const { type, epoch } = sample;
    const atNs = sampleTime(sample) ?? 0;
    if (type !== 'view' || typeof epoch !== 'number' || seen.has(epoch) || atNs > endNs) return [];
    // Epoch 0 means that the node has not learned of a view yet.
    if (epoch === 0) return [];
    seen.add(epoch);
    return [{ atNs, epoch }];
  });
}

function findOutages(node: NodeName, samples: readonly Sample[], endNs: number): Outage[] {
  const states = samples.filter((sample) => sample['type'] === 'state' && sample['node'] === node);
  // Some systems never report the `serving` state even though they serve requests.
  if (!states.some(({ state }) => state === 'serving')) return [];
  return states.flatMap((sample, i) => {
    const fromNs = sampleTime(sample) ?? 0;
    const toNs = Math.min(endNs, sampleTime(states[i + 1]) ?? endNs);
    const state = String(sample['state']);
    return state === 'serving' || fromNs >= toNs ? [] : [{ node, state, fromNs, toNs }];
  });
}
